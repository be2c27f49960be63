/** The shows and their free seats. A booking takes its seat at once, and returns it if the node refuses. */
import { useMutation, useQuery } from "@khonsu/react";
import type { ReactNode } from "react";
import type { TicketsApi } from "./connect.ts";

export function Shows({
  api,
  isSignedIn,
}: {
  readonly api: TicketsApi;
  readonly isSignedIn: boolean;
}): ReactNode {
  const shows = useQuery(api.shows);
  const book = useMutation(api.book, {
    optimistic: (updates, { show }) =>
      updates.update(api.shows, (all) =>
        all.map((each) => (each.name === show ? { ...each, left: each.left - 1 } : each)),
      ),
  });
  const error = shows.error ?? book.error;
  return (
    <section>
      <h2>Shows</h2>
      {!shows.connected && <p role="status">Reconnecting</p>}
      {error && <p role="alert">{error.message}</p>}
      <ul>
        {shows.data?.map(({ name, left }) => (
          <li key={name}>
            <b>{name}</b> {left > 0 ? `${left} left` : "sold out"}
            <button
              type="button"
              aria-label={`Book ${name}`}
              disabled={!isSignedIn || left <= 0}
              onClick={() => book.mutate({ show: name })}
            >
              Book
            </button>
          </li>
        ))}
      </ul>
    </section>
  );
}

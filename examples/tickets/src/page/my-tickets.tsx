/** The user's tickets, newest first, as a list that grows page by page. */
import { useMutation, usePages } from "@khonsu/react";
import type { ReactNode } from "react";
import type { TicketsApi } from "./connect.ts";

const PAGE_SIZE = 3;

export function MyTickets({ api }: { readonly api: TicketsApi }): ReactNode {
  const tickets = usePages(api.myTickets, {}, PAGE_SIZE);
  const cancel = useMutation(api.cancel, {
    optimistic: (updates, { id }) =>
      updates.updateRows(api.myTickets, (rows) => rows.filter((row) => row.id !== id)),
  });
  const pay = useMutation(api.pay);
  const error = tickets.error ?? cancel.error ?? pay.error;
  return (
    <section>
      <h2>My tickets</h2>
      {error && <p role="alert">{error.message}</p>}
      {tickets.status === "ready" && tickets.rows.length === 0 && <p>You have no tickets.</p>}
      <ul aria-label="My tickets">
        {tickets.rows.map(({ id, show, bookedAt, status }) => (
          <li key={id}>
            <b>{show}</b> booked at {bookedAt.toLocaleTimeString()}, {status}
            {(status === "held" || status === "declined") && (
              <>
                <button type="button" aria-label={`Pay ${show}`} onClick={() => pay.mutate({ id })}>
                  Pay
                </button>
                <button type="button" aria-label={`Cancel ${show}`} onClick={() => cancel.mutate({ id })}>
                  Cancel
                </button>
              </>
            )}
          </li>
        ))}
      </ul>
      {tickets.hasMore && (
        <button type="button" aria-label="Show older tickets" onClick={tickets.loadMore}>
          Older
        </button>
      )}
    </section>
  );
}

/** One page of departures. The query runs again only when a row of that page changes. */
import type { Store } from "@khonsu/core";
import { useLive } from "@khonsu/react";
import { memo, type ReactNode, useState } from "react";
import { departuresAt, type Flight, LATE_MINUTES } from "./flights.ts";

interface Props {
  readonly db: Store;
  readonly airport: string;
  readonly onPostpone: (id: number) => void;
}

export function FlightTable({ db, airport, onPostpone }: Props): ReactNode {
  // The cursors of the pages before this one.
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const after = cursors.at(-1);
  const { data, loading, error } = useLive(db, (tx) => departuresAt(tx, airport, after), [airport, after], {
    keepPrevious: true,
  });
  const next = loading ? undefined : data?.cursor;
  return (
    <section aria-busy={loading}>
      <h2>From {airport}</h2>
      {error && <p role="alert">{error.message}</p>}
      <table>
        <thead>
          <tr>
            <th>Time (UTC)</th>
            <th>Flight</th>
            <th>To</th>
            <th>Delay</th>
            <th>Postpone</th>
          </tr>
        </thead>
        <tbody>
          {data?.rows.map((flight) => (
            <FlightRow key={flight.id} flight={flight} onPostpone={onPostpone} />
          ))}
        </tbody>
      </table>
      <div className="pager">
        <button
          type="button"
          disabled={cursors.length === 0}
          onClick={() => setCursors(cursors.slice(0, -1))}
        >
          Previous
        </button>
        Page {cursors.length + 1}
        <button type="button" disabled={next === undefined} onClick={() => setCursors([...cursors, next!])}>
          Next
        </button>
      </div>
    </section>
  );
}

/** Unchanged flights keep their identity between results, so `memo` skips their rows. */
const FlightRow = memo(({ flight, onPostpone }: { readonly flight: Flight } & Pick<Props, "onPostpone">) => (
  <tr>
    <td>{flight.at.toISOString().slice(11, 16)}</td>
    <td>{flight.number}</td>
    <td>{flight.to}</td>
    <td className={flight.delay >= LATE_MINUTES ? "late" : undefined}>{flight.delay} min</td>
    <td>
      <button type="button" aria-label={`Postpone ${flight.number}`} onClick={() => onPostpone(flight.id)}>
        +{LATE_MINUTES}
      </button>
    </td>
  </tr>
));

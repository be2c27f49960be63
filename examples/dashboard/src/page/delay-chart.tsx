/** A histogram of delays. */
import type { ReactNode } from "react";
import { type DelayBucket, LATE_MINUTES } from "./flights.ts";

export function DelayChart({
  buckets = [],
}: {
  readonly buckets: readonly DelayBucket[] | undefined;
}): ReactNode {
  const highest = Math.max(1, ...buckets.map(({ count }) => count));
  const sum = (some: readonly DelayBucket[]) =>
    some.reduce((total, { count }) => total + count, 0).toLocaleString("en");
  const late = buckets.filter(({ from }) => from >= LATE_MINUTES);
  return (
    <section>
      <h2>Flights by delay in minutes</h2>
      <p className="note">{buckets.length === 0 ? "Loading" : `${sum(late)} of ${sum(buckets)} are late`}</p>
      <ol className="chart">
        {buckets.map(({ from, to, count }) => (
          <li key={from}>
            <div className="column">
              <div
                className="bar"
                data-late={from >= LATE_MINUTES}
                style={{ height: `${(100 * count) / highest}%` }}
              >
                <b>{count}</b>
              </div>
            </div>
            {to === undefined ? `${from}+` : `${from}–${to - 1}`}
          </li>
        ))}
      </ol>
    </section>
  );
}

/** The controls, and the live query of the chart. */
import type { Store, TransactionContext } from "@khonsu/core";
import { useLive } from "@khonsu/react";
import { type ReactNode, useCallback, useEffect, useState } from "react";
import { DelayChart } from "./delay-chart.tsx";
import { FlightTable } from "./flight-table.tsx";
import { AIRPORTS, changeRandomFlight, delaysAt, postpone } from "./flights.ts";

const TRAFFIC_PAUSE_MS = 100;

export function Dashboard({ db }: { readonly db: Store }): ReactNode {
  const [airport, setAirport] = useState<string>(AIRPORTS[0]);
  const [hasTraffic, setTraffic] = useState(false);
  const [writeError, setWriteError] = useState<Error>();
  const delays = useLive(db, (tx) => delaysAt(tx, airport), [airport], { keepPrevious: true, interval: 100 });

  const write = useCallback(
    (body: (tx: TransactionContext) => Promise<void>) =>
      db.transact(body).then(() => setWriteError(undefined), setWriteError),
    [db],
  );
  const onPostpone = useCallback((id: number) => write((tx) => postpone(tx, id)), [write]);
  useEffect(() => {
    let isRunning = hasTraffic;
    void (async () => {
      while (isRunning) {
        await write(changeRandomFlight);
        await new Promise((resolve) => setTimeout(resolve, TRAFFIC_PAUSE_MS));
      }
    })();
    return () => {
      isRunning = false;
    };
  }, [hasTraffic, write]);

  const error = delays.error ?? writeError;
  return (
    <>
      <div className="controls">
        <label>
          Airport{" "}
          <select value={airport} onChange={(event) => setAirport(event.target.value)}>
            {AIRPORTS.map((code) => (
              <option key={code}>{code}</option>
            ))}
          </select>
        </label>
        <label>
          <input
            type="checkbox"
            checked={hasTraffic}
            onChange={(event) => setTraffic(event.target.checked)}
          />{" "}
          Simulate
        </label>
        <p role="status" className={delays.connected ? undefined : "late"}>
          {delays.connected ? "Live" : "Reconnecting"}
        </p>
      </div>
      {error && <p role="alert">{error.message}</p>}
      <main>
        <DelayChart buckets={delays.data} />
        <FlightTable key={airport} db={db} airport={airport} onPostpone={onPostpone} />
      </main>
    </>
  );
}

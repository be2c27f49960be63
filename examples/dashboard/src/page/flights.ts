/** The table and its transactions. They await every read, so they run on an embedded store and on a node. */
import { date, type Page, type RowOf, rowType, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "apache-arrow";

const FlightType = rowType(
  { id: new Int32(), number: new Utf8(), from: new Utf8(), to: new Utf8(), at: date(), delay: new Int32() },
  { key: "id", indexes: { byTime: { on: ["from", "at"] }, byDelay: { on: ["from", "delay"] } } },
);
export type Flight = RowOf<typeof FlightType>;

export const AIRPORTS = ["AMS", "CDG", "FRA", "LHR", "MAD"] as const;
/** The delay at which a flight counts as late, in minutes. */
export const LATE_MINUTES = 15;
const DELAY_BOUNDS = [0, LATE_MINUTES, 30, 45, 60, 90];
const FLIGHTS = 5000;
const PAGE_ROWS = 10;

const flightsIn = (tx: TransactionContext) => tx.table("flights", FlightType);

/** Creates the table with made-up flights, unless it exists. */
export async function createFlights(tx: TransactionContext): Promise<void> {
  if ((await tx.describeTable("flights")) !== undefined) return;
  await tx.defineTable("flights", FlightType);
  const flights = flightsIn(tx);
  for (let id = 0; id < FLIGHTS; id++) {
    const chance = ((id + 1) * 0.618034) % 1;
    flights.upsert({
      id,
      number: `KH${1000 + id}`,
      from: AIRPORTS[id % AIRPORTS.length]!,
      to: AIRPORTS[(id + 1 + (id % 4)) % AIRPORTS.length]!,
      at: new Date(Date.UTC(2026, 5, 1, 6, id)),
      delay: Math.floor(-Math.log(1 - chance) * (18 + 3 * (id % AIRPORTS.length))),
    });
  }
}

export interface DelayBucket {
  readonly from: number;
  /** Exclusive; undefined for the last bucket. */
  readonly to: number | undefined;
  readonly count: number;
}

/** Counts ranges of an index, so it fetches no rows, and commits for other airports do not run it again. */
export function delaysAt(tx: TransactionContext, airport: string): Promise<DelayBucket[]> {
  const byDelay = flightsIn(tx).by("byDelay");
  return Promise.all(
    DELAY_BOUNDS.map(async (from, i) => {
      const to = DELAY_BOUNDS[i + 1];
      const range = { prefix: [airport], from: [airport, from], to: to === undefined ? to : [airport, to] };
      return { from, to, count: await byDelay.count(range) };
    }),
  );
}

/** Its `cursor` is undefined on the last page. */
export async function departuresAt(
  tx: TransactionContext,
  airport: string,
  after?: string,
): Promise<Page<Flight>> {
  const byTime = flightsIn(tx).by("byTime");
  const { rows, cursor } = await byTime.page({ prefix: [airport], limit: PAGE_ROWS, after });
  const hasMore =
    cursor !== undefined &&
    (await byTime.page({ prefix: [airport], limit: 1, after: cursor })).rows.length > 0;
  return { rows, cursor: hasMore ? cursor : undefined };
}

export async function postpone(tx: TransactionContext, id: number): Promise<void> {
  const flight = await flightsIn(tx).get(id);
  if (flight !== undefined) await flightsIn(tx).update(id, { delay: flight.delay + LATE_MINUTES });
}

/** Gives a random flight a random delay. It prefers the first ones, which the table shows. */
export async function changeRandomFlight(tx: TransactionContext): Promise<void> {
  const id = Math.floor(FLIGHTS * Math.random() ** 6);
  await flightsIn(tx).update(id, { delay: Math.floor(120 * Math.random() ** 3) });
}

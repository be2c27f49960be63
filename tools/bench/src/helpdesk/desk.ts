/** A help desk in one store, as the suite sees it, and the same for a store whose callers are in Node. */
import { type Caller, callFor } from "../concurrently.ts";
import type { Conditions } from "../entrants.ts";
import type { TimedRun } from "../timed.ts";
import type { Contents, Counts } from "./audit.ts";
import { type DeskRequest, KINDS, type Kind, requestsOf } from "./requests.ts";
import { type Watched, whileWatched } from "./watchers.ts";

export interface Run extends Conditions {
  readonly customers: number;
  readonly seconds: number;
  readonly callers: number;
  readonly seed: number;
}

export interface Ran extends TimedRun {
  readonly acknowledged: Counts;
  /** The results that subscriptions have got after their first. */
  readonly updates?: number;
}

export interface Desk extends AsyncDisposable {
  readonly name: string;
  /** Creates the tables and fills them. */
  load(customers: number): Promise<void>;
  drive(run: Run): Promise<Ran>;
  /** Runs the requests one after another, and returns their results. */
  execute(requests: readonly DeskRequest[]): Promise<unknown[]>;
  contents(): Promise<Contents>;
}

export interface Database extends Pick<Desk, "load" | "contents">, Watched {
  close(): Promise<void>;
}

export function countsOf(countOf: (kind: Kind) => number): Counts {
  return Object.fromEntries(KINDS.map((kind) => [kind, countOf(kind)])) as Counts;
}

/** Any error of a transaction fails the run. */
export async function drive(database: Database, run: Run): Promise<Ran> {
  const acknowledged = countsOf(() => 0);
  const send = async (request: DeskRequest) => {
    await database.call(request);
    acknowledged[request.kind]++;
  };
  const callers = Array.from(
    { length: run.callers },
    (_, caller): Caller<DeskRequest> => ({ next: requestsOf(run.customers, run.seed, caller), send }),
  );
  const calling = () => callFor(run.seconds, callers);
  return { ...(await (run.isWatched ? whileWatched(database, calling) : calling())), acknowledged };
}

export async function execute(database: Database, requests: readonly DeskRequest[]): Promise<unknown[]> {
  const results: unknown[] = [];
  for (const request of requests) results.push(await database.call(request));
  return results;
}

/** The open subscriptions of the help desk: each agent's inbox, and the tickets of the busy customers. */
import { Subscriptions, type Watch } from "../subscriptions.ts";
import type { TimedRun } from "../timed.ts";
import { assertEqual, upTo } from "../workloads/workload.ts";
import { AGENTS, agentId, customerId, TICKETS_EACH, ticketId } from "./population.ts";
import { BUSY, type DeskRequest, LIMITS } from "./requests.ts";
import type { Rows } from "./schema.ts";

export interface Watched {
  call(request: DeskRequest): Promise<unknown>;
  /** Only Khonsu has subscriptions. */
  watch?(request: DeskRequest): Watch<unknown>;
}

export const WATCHED: readonly DeskRequest[] = [
  ...upTo(AGENTS).map((n) => ({ kind: "inbox", input: { agent: agentId(n) } }) as const),
  ...upTo(BUSY.customers).flatMap((n) =>
    upTo(TICKETS_EACH).map(
      (nth) => ({ kind: "viewTicket", input: { ticket: ticketId(customerId(n), nth) } }) as const,
    ),
  ),
];

type Shown =
  | { readonly open: number; readonly tickets: readonly unknown[] }
  | { readonly ticket: Rows["tickets"]; readonly comments: readonly Rows["comments"][] };

/** @throws Error if a subscription shows no consistent state, or does not end with the latest one */
export async function whileWatched(
  database: Watched,
  run: () => Promise<TimedRun>,
): Promise<TimedRun & { readonly updates: number }> {
  const watches = WATCHED.map((request) => database.watch!(request) as Watch<Shown>);
  using subscriptions = await Subscriptions.open(watches, check);
  const ran = await run();
  const latest = await Promise.all(WATCHED.map((request) => database.call(request) as Promise<Shown>));
  await subscriptions.untilTheyShow(latest);
  return { ...ran, updates: subscriptions.updates };
}

/** Each result joins two tables, which agree only if it shows one moment. */
function check(shown: Shown, last: Shown | undefined): void {
  if ("open" in shown) {
    assertEqual("the length of a watched inbox", shown.tickets.length, Math.min(shown.open, LIMITS.inbox));
    return;
  }
  const { id, comments, revision } = shown.ticket;
  assertEqual(`the latest comment of the watched ${id}`, shown.comments[0]!.number, comments);
  if (last !== undefined && "ticket" in last) {
    const isOlder = comments < last.ticket.comments || revision < last.ticket.revision;
    if (isOlder) throw new Error(`Inconsistent: the watched ${id} has returned to an earlier state`);
  }
}

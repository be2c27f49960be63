/** A help desk, which mostly reads: embedded beside SQLite, and as functions beside PostgreSQL. */
import { ifAvailable, median } from "../compare.ts";
import { atBothLevels, type ContestPlan, caseOf, type Entrant, measureEntrants } from "../entrants.ts";
import { AuditedDesk } from "../helpdesk/audited-desk.ts";
import { childDesk, nodeDesk } from "../helpdesk/child-desk.ts";
import type { Desk, Ran } from "../helpdesk/desk.ts";
import { postgresDesk } from "../helpdesk/peers/postgres.ts";
import { WATCHED } from "../helpdesk/watchers.ts";
import { count } from "../report/count.ts";
import type { SuiteResult } from "../report/row.ts";
import type { TimedRun } from "../timed.ts";
import { combined, measureGroups } from "./groups.ts";
import type { SuiteOptions } from "./suite.ts";

export interface HelpDeskPlan extends ContestPlan {
  readonly customers: number;
}

/** pgbench runs only for whole seconds. */
const FULL = { customers: 5000, rounds: 5, seconds: 2, warmSeconds: 1, compileSeconds: 10 };
const QUICK = { customers: 1000, rounds: 2, seconds: 1, warmSeconds: 0, compileSeconds: 2 };

const GROUPS = { "in-memory": inMemory, "one-node": oneNode };

/** The values of `--only`. */
export const HELP_DESK_GROUPS: readonly string[] = Object.keys(GROUPS);

export function helpDesk({ quick, only, rows, progress }: SuiteOptions): Promise<SuiteResult> {
  const plan = quick ? QUICK : FULL;
  return measureHelpDesk({ ...plan, customers: rows ?? plan.customers, progress }, only);
}

export async function measureHelpDesk(plan: HelpDeskPlan, only?: string): Promise<SuiteResult> {
  const notes = [
    `The help desk starts with ${count(plan.customers)} customers. Of its transactions, 85% are queries.`,
    "The peers have no subscriptions, and do nothing in their place.",
    "Khonsu is always serializable. The client of PostgreSQL is pgbench.",
  ];
  return { ...(await measureGroups(GROUPS, only, plan)), notes };
}

async function inMemory(plan: HelpDeskPlan): Promise<SuiteResult> {
  await using resources = new AsyncDisposableStack();
  const khonsu = await load(resources.use(childDesk("khonsu", { kind: "embedded" })), plan);
  const sqlite = await load(resources.use(childDesk("node:sqlite in memory", { kind: "sqlite" })), plan);
  await khonsu.drive(plan.compileSeconds, 1, { isWatched: true });
  await sqlite.drive(plan.compileSeconds, 1, {});
  return await measure("in memory", 1, khonsu, [{ audited: sqlite }], plan);
}

async function oneNode(plan: HelpDeskPlan): Promise<SuiteResult> {
  await using resources = new AsyncDisposableStack();
  const khonsu = await load(resources.use(await nodeDesk(resources)), plan);
  await khonsu.drive(plan.compileSeconds, 64, { isWatched: true });
  const postgres = await ifAvailable("PostgreSQL", postgresDesk, plan.progress);
  const peers = postgres === undefined ? [] : atBothLevels(await load(resources.use(postgres), plan));
  const results: SuiteResult[] = [];
  for (const callers of [1, 8, 64]) results.push(await measure("one node", callers, khonsu, peers, plan));
  return combined(results);
}

function load(desk: Desk, { customers, progress }: HelpDeskPlan): Promise<AuditedDesk> {
  progress.plan(1);
  progress.step(`loading ${desk.name}`);
  return AuditedDesk.load(desk, customers);
}

/** The ratios of the rows are those of Khonsu without subscriptions, which does the same work as a peer. */
async function measure(
  where: string,
  callers: number,
  khonsu: AuditedDesk,
  peers: readonly Omit<Entrant, "callers">[],
  plan: HelpDeskPlan,
): Promise<SuiteResult> {
  const name = caseOf(where, callers);
  const watched = { audited: khonsu, name: `khonsu, ${WATCHED.length} subscriptions`, isWatched: true };
  const entrants = [{ audited: khonsu }, watched, ...peers].map((each) => ({ ...each, callers }));
  const { rows, runs } = await measureEntrants("helpdesk", name, entrants, plan);
  const [plainRuns, watchedRuns, ...peerRuns] = runs as [Ran[], Ran[], ...Ran[][]];
  const details = peerRuns.map((ofPeer, i) => ({
    case: name,
    peer: rows[i + 2]!.subject,
    "Khonsu × the peer": ratioOf(plainRuns, ofPeer),
    "with subscriptions": ratioOf(watchedRuns, ofPeer),
    "their updates/s": Math.round(median(watchedRuns.map(({ updates, seconds }) => updates! / seconds))),
  }));
  return { rows, details };
}

function ratioOf(runs: readonly TimedRun[], others: readonly TimedRun[]): number {
  const rateOf = ({ count, seconds }: TimedRun) => count / seconds;
  return Number(median(runs.map((run, round) => rateOf(run) / rateOf(others[round]!))).toPrecision(3));
}

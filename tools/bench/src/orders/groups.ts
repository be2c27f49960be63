/** The comparisons of the suite `orders`. */
import { builtProgram } from "../../../one-package/src/built-program.ts";
import { ifAvailable } from "../compare.ts";
import { atBothLevels, caseOf, type Entrant } from "../entrants.ts";
import type { MeasuredRow, SuiteResult } from "../report/row.ts";
import type { Contest } from "./contest.ts";
import { postgresStore } from "./postgres/postgres-store.ts";
import { ChildStore } from "./stores/child-store.ts";
import { NodeStore } from "./stores/node-store.ts";

export type Group = (contest: Contest) => Promise<SuiteResult>;

const SWEEP = [1, 2, 4, 8, 16, 32, 64, 128];

/** By their names for `--only`. */
export const GROUPS: Readonly<Record<string, Group>> = {
  "in-memory": inMemory,
  "on-disk": onDisk,
  "two-threads": twoThreads,
  "one-node": (contest) => functionsWithRestart(contest, "one node", 1, [1, 8, 64]),
  "three-nodes": (contest) => functionsWithRestart(contest, "three nodes", 3, [64]),
};

export async function sweep(contest: Contest): Promise<SuiteResult> {
  const cases = await functions(contest, "one node", 1, SWEEP);
  const points = cases.flatMap((rows, index) => rows.map((row) => ({ ...row, label: `${SWEEP[index]}` })));
  const title = "Order entry on one node: latency against throughput, by the number of callers";
  return { rows: cases.flat(), details: [], curves: { title, points }, variant: "sweep" };
}

async function inMemory(contest: Contest): Promise<SuiteResult> {
  const khonsu = await contest.start(new ChildStore("khonsu", { kind: "embedded" }), 1);
  const sqlite = await contest.start(new ChildStore("node:sqlite in memory", { kind: "sqlite" }), 1);
  const entrants = [khonsu, sqlite].map((audited) => ({ audited, callers: 1 }));
  return { rows: await contest.measure(caseOf("in memory", 1), entrants), details: [] };
}

async function onDisk(contest: Contest): Promise<SuiteResult> {
  const start = async (name: string, kind: "embedded" | "sqlite") =>
    contest.start(new ChildStore(name, { kind, directory: await contest.directory() }), 32);
  const khonsu = await start("khonsu on LevelStorage", "embedded");
  const sqlite = await start("node:sqlite, WAL, synchronous=FULL", "sqlite");
  const rows: MeasuredRow[] = [];
  for (const callers of [1, 32]) {
    const entrants = [khonsu, sqlite].map((audited) => ({ audited, callers }));
    rows.push(...(await contest.measure(caseOf("durable", callers), entrants)));
  }
  return { rows, details: await contest.restart("durable") };
}

/** Each subject has its own store, because an idle second thread would still replay every write. */
async function twoThreads(contest: Contest): Promise<SuiteResult> {
  const program = await builtProgram("tools/bench", "src/orders/khonsu/order-thread.ts");
  const entrantOf = async (name: string, callers: number): Promise<Entrant> => {
    const store = new ChildStore(`khonsu shared, ${name}`, { kind: "shared", program });
    return { audited: await contest.start(store, callers), callers };
  };
  const entrants = [await entrantOf("two threads", 2), await entrantOf("one thread", 1)];
  return { rows: await contest.measure("in memory, threads", entrants), details: [] };
}

async function functionsWithRestart(
  contest: Contest,
  where: string,
  nodes: number,
  callerCounts: readonly number[],
): Promise<SuiteResult> {
  const cases = await functions(contest, where, nodes, callerCounts);
  return { rows: cases.flat(), details: await contest.restart(where) };
}

/** @returns the rows for each number of callers */
async function functions(
  contest: Contest,
  where: string,
  nodes: number,
  callerCounts: readonly number[],
): Promise<MeasuredRow[][]> {
  const khonsu = await contest.start(await NodeStore.create("khonsu", nodes), 64);
  const subjects: Omit<Entrant, "callers">[] = [{ audited: khonsu }];
  const postgres = await ifAvailable("PostgreSQL", postgresStore, contest.plan.progress);
  if (postgres !== undefined) subjects.push(...atBothLevels(await contest.adopt(postgres)));
  const cases: MeasuredRow[][] = [];
  for (const callers of callerCounts) {
    const entrants = subjects.map((subject) => ({ ...subject, callers }));
    cases.push(await contest.measure(caseOf(where, callers), entrants));
  }
  return cases;
}

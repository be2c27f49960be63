/** What the calls that use a second shard cost: the usual mix of order entry takes turns with local calls. */
import type { NodeProcess } from "../../../../apps/node/src/launcher/node-process.ts";
import type { AuditedStore } from "../orders/stores/audited-store.ts";
import type { Detail } from "../report/row.ts";
import { type MeasuredRun, median, microsecondsEach, withCpuTime } from "./shares.ts";

export interface Subject {
  readonly audited: AuditedStore;
  readonly nodes: readonly NodeProcess[];
}

interface CountedRun extends MeasuredRun {
  readonly entries: number;
}

export interface Round {
  readonly usual: CountedRun;
  readonly local: CountedRun;
}

export async function crossingRound(
  { audited, nodes }: Subject,
  seconds: number,
  callers: number,
): Promise<Round> {
  const run = async (isLocal: boolean): Promise<CountedRun> => {
    const before = await entriesOf(nodes);
    const ran = await withCpuTime(nodes, () =>
      audited.drive(seconds, callers, { isLocal, timesLocalCalls: true }),
    );
    return { ...ran, entries: (await entriesOf(nodes)) - before };
  };
  return { usual: await run(false), local: await run(true) };
}

/** Each figure is the median of the rounds. */
export function crossingCost(rounds: readonly Round[]): Detail {
  const of = (figure: (round: Round) => number) => Number(median(rounds.map(figure)).toPrecision(3));
  return {
    "usual mix, calls a second": of(({ usual }) => usual.count / usual.seconds),
    "node µs a transaction": of(({ usual }) => microsecondsEach(usual)),
    "× local calls alone": of(({ local, usual }) => microsecondsEach(usual) / microsecondsEach(local)),
    "log entries for 100 calls": of(({ usual }) => (100 * usual.entries) / usual.count),
    "median ms of its local calls": of(({ usual }) => median(usual.latencies) / 1000),
  };
}

/** An entry counts once, however many replicas its shard has. */
async function entriesOf(nodes: readonly NodeProcess[]): Promise<number> {
  const applied = new Map<number, number>();
  for (const status of await Promise.all(nodes.map((node) => node.status()))) {
    for (const { here, shard } of status!.shards)
      applied.set(shard, Math.max(applied.get(shard) ?? 0, here?.applied ?? 0));
  }
  return [...applied.values()].reduce((sum, count) => sum + count, 0);
}

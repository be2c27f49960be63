/**
 * How the memory and the restart of a store grow with its data. Order entry is loaded in several sizes, and a
 * line through the results gives a fixed part and a factor of the data.
 */

import { Contest } from "../orders/contest.ts";
import { batchesOf } from "../orders/khonsu/embedded.ts";
import { ChildStore } from "../orders/stores/child-store.ts";
import { NodeStore } from "../orders/stores/node-store.ts";
import { type Scale, scaleOf } from "../orders/workload/distributions.ts";
import { TABLE_NAMES } from "../orders/workload/schema.ts";
import type { Progress } from "../progress.ts";
import { rounded } from "../report/count.ts";
import { lineThrough } from "../report/line.ts";
import type { Detail, SuiteResult } from "../report/row.ts";
import type { SuiteOptions } from "./suite.ts";

const FULL = { items: 100_000, warehouses: [1, 2, 4, 8], seconds: 10 };
const QUICK = { items: 10_000, warehouses: [1, 4], seconds: 1 };
const CALLERS = 32;

type NewStore = (contest: Contest) => Promise<ChildStore>;

const STORES: Readonly<Record<string, NewStore>> = {
  "embedded, on disk": async (contest) =>
    new ChildStore("khonsu on LevelStorage", { kind: "embedded", directory: await contest.directory() }),
  "one node": () => NodeStore.create("khonsu", 1),
};

const FIGURES = ["restart s", "MiB after the restart", "MiB under load"] as const;

type Figures = Readonly<Record<(typeof FIGURES)[number], number>>;

export async function memory({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const { items, warehouses, seconds } = quick ? QUICK : FULL;
  const scales = warehouses.map((count) => scaleOf(count, items));
  const sizes = scales.map(mebibytesOf);
  const [points, lines]: [Detail[], Detail[]] = [[], []];
  for (const [store, newStore] of Object.entries(STORES)) {
    const all: Figures[] = [];
    for (const scale of scales) all.push(await measure(newStore, scale, seconds, progress));
    points.push(...all.map((figures, i) => ({ store, "data MiB": Math.round(sizes[i]!), ...figures })));
    for (const figure of FIGURES) {
      const { fixed, factor } = lineThrough(all.map((figures, i) => [sizes[i]!, figures[figure]]));
      lines.push({ store, figure, fixed: rounded(fixed), "for each MiB of data": rounded(factor) });
    }
  }
  const notes = [
    "The data is the size of the loaded columns as Arrow buffers, without indexes. Memory is resident memory.",
    `The load is ${CALLERS} callers for ${seconds} s. The rows that they add count as fixed memory.`,
  ];
  return { rows: [], details: [...points, ...lines], notes };
}

/** The restart comes first, so that the garbage of loading does not count. */
async function measure(
  newStore: NewStore,
  scale: Scale,
  seconds: number,
  progress: Progress,
): Promise<Figures> {
  await using contest = new Contest({
    scale,
    progress,
    rounds: 1,
    seconds,
    warmSeconds: 0,
    compileSeconds: 0,
  });
  const audited = await contest.start(await newStore(contest), CALLERS);
  const restart = rounded(await audited.restart());
  const idle = Number(await audited.mebibytes());
  await audited.drive(seconds, CALLERS);
  const busy = Number(await audited.mebibytes());
  await audited.audit("a restart and a load");
  return { "restart s": restart, "MiB after the restart": idle, "MiB under load": busy };
}

function mebibytesOf(scale: Scale): number {
  let bytes = 0;
  for (const table of TABLE_NAMES) for (const { data } of batchesOf(table, scale)) bytes += data.byteLength;
  return bytes / 2 ** 20;
}

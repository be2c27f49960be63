/** Histories of real races between threads, some of which are terminated, checked for anomalies. */
import { setTimeout as sleep } from "node:timers/promises";
import { check, MemoryStorage } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { checkTransactions } from "@khonsu/testkit/checkers";
import type { MicroOp, Operation } from "@khonsu/testkit/history";
import { Prng } from "@khonsu/testkit/simulator";
import { Workload } from "@khonsu/testkit/workloads";
import { expect, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";
import { filled, numberAt } from "./data.ts";
import { List, now, type Report, runStep, type Shape } from "./jobs.ts";
import { Thread, ThreadDied } from "./thread.ts";

const seed = process.env.KHONSU_SEED ?? "1";

function operationsOf(reports: readonly Report[], process: number): Operation[] {
  return reports.flatMap(({ at: invoke, ops, outcome }, i): Operation[] => {
    if (outcome !== undefined) return [];
    const end = reports[i + 1];
    if (end === undefined) return [{ process, invoke, ops, outcome: "unknown" }];
    return [{ process, invoke, complete: end.at, ops: end.ops, outcome: end.outcome! }];
  });
}

function ignoreDeath(error: unknown): void {
  if (!(error instanceof ThreadDied)) throw error;
}

test.each<[Shape, boolean]>([
  ["rows", false],
  ["keys", true],
])("lists as %s are strictly serializable while threads die (storage: %s)", async (shape, hasStorage) => {
  const storage = hasStorage ? new MemoryStorage() : undefined;
  await using db = await SharedKhonsu.open({ logBytes: 8192, maxThreads: 8, storage });
  for (const key of ["a", "b"])
    await db.transact((tx) => tx.table("lists", List).upsert({ key, items: "[]" }));
  const workload = new Workload({ seed, keys: 12 });
  const random = new Prng(seed);
  const history: Operation[] = [];
  const size = 400;
  let processes = 0;
  // On a busy machine the threads of a round may not overlap, so rounds are added until one has a conflict.
  const hasConflict = () => history.some(({ outcome }) => outcome === "fail");
  for (let round = 0; round < howMany(2, 6) || (round < 40 && !hasConflict()); round++) {
    const threads = await Promise.all([0, 1, 2].map(() => Thread.joining(db.handle)));
    // The workload moves on to new keys, so the threads draw from it in turn and use the same keys.
    const all = Array.from({ length: size * threads.length }, () => workload.next());
    const share = (number: number) => all.filter((_, at) => at % threads.length === number);
    const running = threads.map((thread, number) =>
      thread.run("runWorkload", share(number), shape).catch(ignoreDeath),
    );
    const kill = async (thread: Thread) => {
      const after = random.integer(1, 2 * size - 1);
      while (thread.reports.length < after) await sleep(1);
      await thread.terminate();
    };
    await Promise.all([...running, ...threads.slice(1).map(kill)]);
    await threads[0]!.terminate();
    for (const { reports } of threads) history.push(...operationsOf(reports, ++processes));
  }
  // An acknowledged commit that was lost shows as a stale read.
  const keys = new Set(history.flatMap(({ ops }) => ops.map((op) => op[1] as string)));
  const invoke = now();
  const ops = await db.transact((tx) => Array.from(keys, (key): MicroOp => runStep(tx, shape, ["r", key])));
  history.push({ process: 0, invoke, complete: now(), outcome: "ok", ops });
  expect(checkTransactions(history, { model: "strict-serializable" }).anomalies).toEqual([]);
  expect(new Set(history.map(({ outcome }) => outcome))).toContain("fail");
  expect(history.filter(({ outcome }) => outcome === "ok").length).toBeGreaterThan(size / 4);
});

test("a thread that dies at any step of a commit leaves all or nothing, and blocks no other", async () => {
  await using db = await SharedKhonsu.open({ maxThreads: 2 });
  const outcomes: boolean[] = [];
  for (let step = 0, hasDied = true; hasDied; step++) {
    // Each thread takes the number and the entry space of the one that died.
    await using thread = await Thread.joining(db.handle);
    // The first commit of a member starts a segment, which has extra steps.
    await thread.run("write", "first", step, 1);
    const woken = db.transact((tx) => check(tx, numberAt(tx, "small") === step));
    hasDied = await thread.run("commitAndDie", step, step).then(
      () => false,
      (error) => error instanceof ThreadDied,
    );
    await thread.terminate();
    // The parked transaction must find the commit before a read here replays the log.
    const wasWoken = await Promise.race([woken.then(() => true), sleep(300, false)]);
    const [small, large] = await db.transact((tx) => [numberAt(tx, "small"), numberAt(tx, "large")]);
    expect(large).toBe(small);
    expect(wasWoken).toBe(small === step);
    outcomes.push(wasWoken);
    await db.transact((tx) => {
      for (const key of ["small", "large"]) tx.write(key, filled(step));
    });
    await woken;
  }
  expect(outcomes.join()).toMatch(/^(false,){3,}(true,){3,}true$/);
});

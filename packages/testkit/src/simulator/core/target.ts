// Simulates the embedded store. Clients interleave at every await, and the disk is slow and may fail. Their
// histories are checked from outside. After the run the disk is opened again: it must contain every
// acknowledged commit, and no partial commit.

import { Khonsu } from "@khonsu/core";
import { checkTransactions, type Model } from "../../checkers/index.ts";
import type { Operation } from "../../history/index.ts";
import { asFailure, ensure, type SimulationFailure } from "../failure.ts";
import { Prng } from "../prng.ts";
import { Scheduler } from "../scheduler.ts";
import type { RunObservation, RunResult, Target } from "../target.ts";
import { Trace } from "../trace.ts";
import { execute, observed } from "./execute.ts";
import { type CorePart, type CorePlan, PROFILES, type ProfileName, planCore } from "./plan.ts";
import { executeRowStep, observedRow } from "./row-steps.ts";
import { SlowDisk } from "./slow-disk.ts";
import { isStop, runClients, runtimeOf } from "./store-run.ts";

/**
 * In a store within one process, commits follow the order of their acknowledgements. So it is strict as well.
 */
const MODELS: Readonly<Record<ProfileName, Model>> = {
  serializable: "strict-serializable",
  contended: "strict-serializable",
  registers: "strict-serializable",
  rows: "strict-serializable",
  snapshot: "strong-snapshot-isolation",
  mixed: "read-committed",
};

const STEP_US = 40;

export const coreTarget: Target<CorePart, CorePlan> = {
  name: "core",
  description: "the embedded store: interleaved clients, a slow and failing disk, checked histories",
  profiles: PROFILES,
  plan: planCore,
  run,
  describePart: ({ process, transaction }) =>
    `client ${process}: ${transaction.isolation} ${JSON.stringify(transaction.ops)}`,
};

async function run(plan: CorePlan, observation: RunObservation): Promise<RunResult> {
  const scheduler = new Scheduler();
  const trace = new Trace({ linesMax: observation.traceLinesMax });
  const history: Operation[] = [];
  const random = new Prng(`core/${plan.seed}/run`);
  const disk = new SlowDisk(scheduler, random.split("disk"), plan.options.writeUs, plan.options.failsAtWrite);
  let failure: SimulationFailure | undefined;
  try {
    await simulate(plan, { scheduler, trace, history, random, disk });
    checkHistory(plan, history);
    await checkDisk(plan, disk, history);
  } catch (error) {
    failure = asFailure(error);
  }
  const outcomes = (outcome: string) => history.filter((operation) => operation.outcome === outcome).length;
  return {
    steps: scheduler.steps,
    simulatedUs: scheduler.nowUs,
    faults: disk.failed ? { "disk:failed": 1 } : {},
    counts: { ok: outcomes("ok"), fail: outcomes("fail"), unknown: outcomes("unknown") },
    failure,
    trace: { lines: trace.lines, droppedLines: trace.droppedLines, digest: trace.digest },
  };
}

interface World {
  readonly scheduler: Scheduler;
  readonly trace: Trace;
  readonly history: Operation[];
  readonly random: Prng;
  readonly disk: SlowDisk;
}

async function simulate(plan: CorePlan, world: World): Promise<void> {
  const { scheduler, trace, history, random, disk } = world;
  const steps = plan.profile === "rows" ? executeRowStep : plan.profile !== "registers";
  const db = await Khonsu.open({ storage: disk, runtime: runtimeOf(scheduler, random), detectLeaks: false });
  let time = 0;
  const client = async (process: number): Promise<void> => {
    const pauses = random.split(`client-${process}`);
    const pause = () => new Promise<void>((resolve) => scheduler.after(pauses.exponential(STEP_US), resolve));
    for (const part of plan.parts) {
      if (part.process !== process || disk.failed) continue;
      const invoke = time++;
      const { outcome, ops } = await execute(db, part.transaction, steps, pause).catch((error) =>
        isStop(error) ? ({ outcome: "fail", ops: part.transaction.ops } as const) : Promise.reject(error),
      );
      history.push({ process, invoke, complete: time++, outcome, ops });
      trace.add(scheduler.nowUs, undefined, () => `${process} ${outcome} ${JSON.stringify(ops)}`);
    }
  };
  const clients = Array.from({ length: plan.options.processes }, (_, process) => client(process));
  await runClients(scheduler, clients);
  const { openTransactions, trackedRanges, versions, keys } = db.stats();
  ensure(openTransactions === 0, "left-open", () => `${openTransactions} transactions are open`);
  ensure(
    trackedRanges === 0 && versions === keys,
    "collected",
    () => `${versions} versions of ${keys} keys are kept`,
  );
  const closing = db.close();
  await scheduler.runUntilAsync(scheduler.nowUs + 1_000_000);
  await closing;
}

function checkHistory(plan: CorePlan, history: readonly Operation[]): void {
  const { anomalies } = checkTransactions(history, { model: MODELS[plan.profile] });
  const found = anomalies.find(({ isProscribed }) => isProscribed);
  ensure(found === undefined, found?.kind ?? "", () => found?.explanation ?? "");
}

/** Checks that the disk contains every acknowledged commit. In lists each element shows that. */
async function checkDisk(plan: CorePlan, disk: SlowDisk, history: readonly Operation[]): Promise<void> {
  if (plan.profile === "registers") return;
  await using db = await Khonsu.open({ storage: disk.contents, detectLeaks: false });
  using tx = db.begin({ readOnly: true });
  for (const { outcome, ops } of history) {
    const appends = ops.filter((op) => op[0] === "append");
    const found: boolean[] = [];
    for (const [, key, element] of appends) {
      const isRow = plan.profile === "rows";
      const list = isRow ? await observedRow(tx, String(key)) : observed(tx.read(String(key)), true);
      found.push(Array.isArray(list) && list.includes(element));
    }
    const isThere = found.every(Boolean);
    ensure(
      outcome !== "ok" || isThere,
      "durability",
      () => `${JSON.stringify(ops)} was acknowledged but is lost`,
    );
    ensure(isThere || !found.some(Boolean), "atomicity", () => `${JSON.stringify(ops)} is there in part`);
    ensure(
      outcome !== "fail" || !found.some(Boolean),
      "aborted",
      () => `${JSON.stringify(ops)} failed and is there`,
    );
  }
}

// Executes one transaction of the workload through a session of a cluster, with at most one retry, and
// returns what the history must contain.

import type { ClusterSession, ClusterTransaction } from "@khonsu/cluster";
import { type IsolationLevel, isKhonsuError } from "@khonsu/core";
import type { MicroOp, OperationStatus } from "../../history/index.ts";
import { KEY_PREFIX } from "../../workloads/workload.ts";
import { executeStep, PLAIN_VALUES, type StepValues } from "../core/execute.ts";
import { ensure } from "../failure.ts";
import { executeRowStep } from "./row-steps.ts";
import { type ClusterStep, isReading, type Manner } from "./workload.ts";

export const UNKNOWN_OUTCOMES: readonly string[] = ["KHONSU_IN_DOUBT", "KHONSU_OUTCOME_EXPIRED"];

export interface ExecutedOnCluster {
  readonly outcome: OperationStatus;
  readonly ops: readonly MicroOp[];
  /** The timestamps of the snapshot and of the commit; undefined if there was none or it is unknown. */
  readonly snapshot?: number | undefined;
  readonly timestamp?: number | undefined;
  /** The maximum age of the data read, in milliseconds, if it was reported to the transaction. */
  readonly ageMs?: number | undefined;
  readonly ignoredKeys?: readonly string[];
}

export interface Execution {
  readonly isolation: IsolationLevel;
  readonly steps: readonly ClusterStep[];
  readonly manner: Manner;
  /** Whether keys hold lists with appended elements; otherwise they hold registers. */
  readonly isList: boolean;
  /** Whether the keys are rows of tables. */
  readonly isInTables: boolean;
  /** Default: plain numbers. */
  readonly values?: StepValues;
  readonly sleep: (milliseconds: number) => Promise<void>;
}

export async function executeOnCluster(
  session: ClusterSession,
  { isolation, isInTables, isList, manner, sleep, steps, values = PLAIN_VALUES }: Execution,
): Promise<ExecutedOnCluster> {
  const { consistency, onConflict, pausesMs } = manner;
  const pause = (index: number) => {
    const milliseconds = pausesMs[index] ?? 0;
    return milliseconds > 0 ? sleep(milliseconds) : undefined;
  };
  let last: { readonly tx: ClusterTransaction; readonly ops: MicroOp[] } | undefined;
  const ignorable = onConflict === "ignore" ? ignorableSteps(steps) : [];
  const body = async (tx: ClusterTransaction) => {
    const ops: MicroOp[] = [];
    last = { tx, ops };
    for (const [index, step] of steps.entries()) {
      await pause(index);
      if (ignorable.includes(step)) ops.push(writeOrIgnore(tx, step, values));
      else if (isInTables) ops.push(await executeRowStep(tx, step as MicroOp));
      else ops.push(...(await execute(tx, step, isList, values)));
    }
    await pause(steps.length);
  };
  const readOnly = isReading(steps);
  try {
    await session.transact(body, {
      consistency,
      readOnly,
      maxRetries: 1,
      onConflict: onConflict === "replace" ? "replace" : "fail",
      isolation: consistency === "strict" ? isolation : "serializable",
    });
  } catch (error) {
    if (!isKhonsuError(error)) throw error;
    ensure(error.code !== "KHONSU_STORAGE_CORRUPT", "corrupt", () => error.message);
    return {
      outcome: UNKNOWN_OUTCOMES.includes(error.code) ? "unknown" : "fail",
      ops: unread(steps, isList),
    };
  }
  const { ops, tx } = last!;
  const { ignoredKeys, snapshot, commitTimestamp } = tx;
  // An ignored write did not take effect. If the transaction read it back anyway, the history shows a value
  // that was never written.
  const isKept = ([kind, key]: MicroOp) =>
    (kind !== "w" && kind !== "delete") || !ignoredKeys.includes(String(key));
  return {
    outcome: "ok",
    ops: ops.filter(isKept),
    snapshot,
    timestamp: readOnly ? undefined : commitTimestamp,
    ageMs: tx.age,
    ignoredKeys,
  };
}

/** The writes of a transaction that are ignored if they conflict. */
export function ignorableSteps(steps: readonly ClusterStep[]): readonly ClusterStep[] {
  const writes = steps.filter(([kind]) => kind === "w" || kind === "delete");
  return writes.length > 1 ? writes.slice(1) : writes;
}

function writeOrIgnore(tx: ClusterTransaction, step: ClusterStep, values: StepValues): MicroOp {
  const key = String(step[1]);
  if (step[0] === "delete") {
    tx.delete(key, { onConflict: "ignore" });
    return ["delete", key];
  }
  const value = Number(step[2]);
  tx.write(key, values.rows(value, false), { onConflict: "ignore" });
  return ["w", key, value];
}

async function execute(
  tx: ClusterTransaction,
  step: ClusterStep,
  isList: boolean,
  values: StepValues,
): Promise<MicroOp[]> {
  switch (step[0]) {
    case "insert": {
      const [, key, value] = step;
      tx.write(key, values.rows(value, isList), { ifAbsent: true });
      return [["r", key, null], written(key, value, isList)];
    }
    case "page": {
      const [, limit, reverse] = step;
      const found: MicroOp[] = [];
      for await (const [key, batch] of tx.scan({ prefix: KEY_PREFIX, limit, reverse }))
        found.push(["r", key, values.observed(batch, isList)]);
      return found;
    }
    default:
      return [await executeStep(tx, step, isList, values)];
  }
}

/** The possible effects of a transaction whose reads are unknown. */
export function unread(steps: readonly ClusterStep[], isList: boolean): MicroOp[] {
  return steps.flatMap((step): MicroOp[] => {
    if (step[0] === "page") return [];
    return [step[0] === "insert" ? written(step[1], step[2], isList) : step];
  });
}

function written(key: string, value: number, isList: boolean): MicroOp {
  return [isList ? "append" : "w", key, value];
}

// Executes an abstract transaction against the embedded store. It makes one attempt and pauses before each
// step, so that the clients interleave as planned.

import { type IsolationLevel, isKhonsuError, type Khonsu, type TransactionContext } from "@khonsu/core";
import { type RecordBatch, tableFromArrays } from "@khonsu/core/apache-arrow";
import type { MicroOp, Observed, OperationStatus } from "../../history/index.ts";
import type { AbstractTransaction } from "../../workloads/index.ts";

export interface Executed {
  readonly outcome: OperationStatus;
  readonly ops: readonly MicroOp[];
}

/** Turns the numbers of a workload into the rows of a key, and back. */
export interface StepValues {
  rows(value: number, isList: boolean): RecordBatch;
  observed(batch: RecordBatch | undefined, isList: boolean): Observed;
}

/** One row with the number alone. */
export const PLAIN_VALUES: StepValues = { rows, observed };

/** Executes one step, and returns it with its result. */
export type ExecuteStep = (tx: TransactionContext, op: MicroOp) => Promise<MicroOp>;

/**
 * @param steps how to execute a step. Or whether keys hold lists with appended elements; otherwise they hold
 *   registers.
 */
export async function execute(
  db: Khonsu,
  { isolation, ops }: AbstractTransaction,
  steps: boolean | ExecuteStep,
  pause: () => Promise<void>,
): Promise<Executed> {
  const step: ExecuteStep = typeof steps === "function" ? steps : (tx, op) => executeStep(tx, op, steps);
  const readOnly = ops.every(([kind]) => kind === "r" || kind === "scan");
  const seen: MicroOp[] = [];
  using tx = db.begin({ isolation: isolation as IsolationLevel, readOnly });
  for (const op of ops) {
    await pause();
    seen.push(await step(tx, op));
  }
  await pause();
  try {
    await tx.commit();
    return { outcome: "ok", ops: seen };
  } catch (error) {
    if (!isKhonsuError(error)) throw error;
    // After a failure of the disk the commit may be durable or not. After every other error it has no effect.
    return { outcome: error.code === "KHONSU_STORAGE_FAILED" ? "unknown" : "fail", ops };
  }
}

/**
 * Executes one step in a transaction of an embedded store or of a cluster. Awaiting a value that is not a
 * promise is harmless.
 *
 * @param isList whether keys hold lists with appended elements; otherwise they hold registers.
 */
export async function executeStep(
  tx: TransactionContext,
  op: MicroOp,
  isList: boolean,
  values = PLAIN_VALUES,
): Promise<MicroOp> {
  switch (op[0]) {
    case "r":
      return ["r", op[1], values.observed(await tx.read(String(op[1])), isList)];
    case "append":
      tx.append(String(op[1]), values.rows(Number(op[2]), true));
      return op;
    case "w":
      tx.write(String(op[1]), values.rows(Number(op[2]), false));
      return op;
    case "delete":
      tx.delete(String(op[1]));
      return op;
    case "scan": {
      const found: [string, Observed][] = [];
      for await (const [key, batch] of tx.scan(op[1])) found.push([key, values.observed(batch, isList)]);
      return ["scan", op[1], found];
    }
    default:
      throw new Error(`The workload has a step that is not run here: ${op[0]}`);
  }
}

export function rows(value: number): RecordBatch {
  return tableFromArrays({ value: Int32Array.of(value) }).batches[0]!;
}

export function observed(batch: RecordBatch | undefined, isList: boolean): Observed {
  if (batch === undefined) return null;
  const values = [...(batch.getChild("value") ?? [])].map(Number);
  return isList ? values : (values[0] ?? null);
}

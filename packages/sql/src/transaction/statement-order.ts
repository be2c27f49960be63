/**
 * Runs the statements of a transaction in the order of their calls (SQ-10). A change reads rows, waits, and
 * then writes them, so it would undo what another one wrote meanwhile.
 */
import type { TransactionContext } from "@khonsu/core";
import { untilAborted } from "@khonsu/core/internal";
import { offeredInternalsOf } from "@khonsu/core/tables";
import { aborted } from "../engine/engine.ts";
import { noteShapesRead } from "../tables/table-shape.ts";
import type { RolledBack } from "./guarded-writes.ts";

interface Call {
  readonly transaction?: { readonly openTx?: TransactionContext | undefined } | undefined;
  readonly tx?: TransactionContext | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Set for the parts of a statement that has already waited for the earlier ones. */
  readonly isOrdered?: boolean;
}

/** Each is absent once it has resolved. */
interface Unfinished {
  /** Resolves after all statements so far. */
  all?: Promise<void> | undefined;
  /** Resolves after the last change, and all statements before it. */
  changes?: Promise<void> | undefined;
}

const transactions = new WeakMap<object, Unfinished>();

/** @param isQuery whether the statement is known to change nothing, so that it may overlap other queries */
export function inOrder<C extends Call, R>(
  call: C,
  statement: (call: C) => Promise<R>,
  isQuery = false,
): Promise<R> {
  const transaction = call.transaction ?? call.tx;
  if (transaction === undefined || call.isOrdered) return statement(call);
  const unfinished = transactions.getOrInsertComputed(transaction, () => ({}));
  const earlier = isQuery ? unfinished.changes : unfinished.all;
  const { promise: own, resolve } = Promise.withResolvers<void>();
  const all = unfinished.all?.then(() => own) ?? own;
  unfinished.all = all;
  if (!isQuery) unfinished.changes = all;
  void all.then(() => {
    if (unfinished.all === all) unfinished.all = undefined;
    if (unfinished.changes === all) unfinished.changes = undefined;
  });
  const run = async () => {
    const tx = isQuery ? undefined : call.tx;
    // A statement that starts at once may turn out to be a query, so only its write checks for a rollback.
    const waiting = tx && earlier && new AbortController();
    const rolledBack = tx && watchRollback(tx, own, waiting);
    const signal = either(call.signal, waiting?.signal);
    if (earlier !== undefined) await untilAborted(earlier, signal, aborted);
    try {
      return await statement({ ...call, signal, rolledBack, isOrdered: true });
    } catch (error) {
      const open = call.transaction?.openTx ?? call.tx;
      if (open !== undefined) noteShapesRead(open);
      throw error;
    }
  };
  return run().finally(resolve);
}

/** Runs a callback of a running statement. The statements that it starts do not wait for that one. */
export async function inCallback(call: Call, callback: () => Promise<void>): Promise<void> {
  const transaction = call.transaction ?? call.tx;
  if (transaction === undefined) return callback();
  const outer = transactions.get(transaction)!;
  const inner: Unfinished = {};
  transactions.set(transaction, inner);
  try {
    await callback();
  } finally {
    transactions.set(transaction, outer);
    await inner.all;
  }
}

/**
 * A rollback to an earlier savepoint also ends the statement, which would write after it otherwise.
 *
 * @param waiting aborted by the rollback too
 */
function watchRollback(tx: TransactionContext, ended: Promise<void>, waiting?: AbortController): RolledBack {
  const rolledBack: { reason: Error | undefined } = { reason: undefined };
  let hasEnded = false;
  // The rows of a statement that has ended may still be read.
  void ended.then(() => {
    hasEnded = true;
    waiting = undefined;
    offeredInternalsOf(tx).removeRollbackHook?.(hook);
  });
  const hook = () => {
    if (hasEnded) return;
    rolledBack.reason = new Error("The statement was rolled back before it ended");
    waiting?.abort(rolledBack.reason);
  };
  tx.onRollback(hook);
  return rolledBack;
}

function either(a: AbortSignal | undefined, b: AbortSignal | undefined): AbortSignal | undefined {
  return a === undefined || b === undefined ? (a ?? b) : AbortSignal.any([a, b]);
}

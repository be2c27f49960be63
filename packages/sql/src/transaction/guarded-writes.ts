/**
 * Keeps a change from undoing what the program does in the same transaction while it runs (SQ-11). Calls such
 * as those of `tx.table` do not wait for statements, so a change checks for them at the moment of its write.
 */
import { isKhonsuError, KhonsuError, type MaybePromise, type TransactionContext } from "@khonsu/core";
import { type Overwritten, offeredInternalsOf } from "@khonsu/core/tables";
import { aborted } from "../engine/engine.ts";
import type { TableRef } from "../tables/names.ts";
import type { WorkSnapshot } from "../tables/snapshot.ts";

/** A program that writes the same rows until the statement has ended would keep it running forever. */
const RUNS_MAX = 100;

/** Like the signal of a rollback to a savepoint from before the call. A real one would slow each change. */
export interface RolledBack {
  /** Undefined until the rollback. */
  readonly reason: Error | undefined;
}

export interface ChangeSnapshot extends WorkSnapshot {
  /**
   * Every write of the statement goes through this function.
   *
   * @param overwritten what `write` could undo. Empty if it only adds rows, or depends on none.
   * @param write must make its writes before its first `await`, unless the snapshot has `store`
   */
  readonly write: (
    overwritten: readonly Overwritten[],
    write: () => MaybePromise<void>,
  ) => MaybePromise<void>;
}

/**
 * Makes the calls of one write, and undoes them all if one fails (TB-7).
 *
 * @param steps must not be `async`: an embedded store has to see a failure before the program's next call
 */
export async function atomically(tx: TransactionContext, steps: readonly (() => unknown)[]): Promise<void> {
  const internals = offeredInternalsOf(tx);
  if (internals.atomically !== undefined) return internals.atomically(steps);
  const name = "khonsu:statement";
  tx.savepoint(name);
  try {
    for (const step of steps) {
      const result = step();
      if (result instanceof Promise) await result;
    }
  } catch (error) {
    tx.rollbackTo(name);
    throw error;
  } finally {
    tx.release(name);
  }
}

/**
 * Runs a body that writes several times, and undoes it all if it fails. The program could see a part of it or
 * lose a write of its own, so a nested transaction refuses its calls meanwhile.
 */
export async function inNested<R>(
  snapshot: ChangeSnapshot,
  body: (snapshot: ChangeSnapshot) => Promise<R>,
): Promise<R> {
  let result: R | undefined;
  await snapshot.write([], async () => {
    result = await snapshot.tx.nested((tx) =>
      body({ ...snapshot, tx, reads: undefined, write: writeAtOnce }),
    );
  });
  return result!;
}

/** Since the run began, the transaction has written the same rows or undone a write of a key that it read. */
class Overlapped extends Error {}

/** Runs a change, and runs it again if the program has overlapped it. */
export function guarded<R>(
  snapshot: WorkSnapshot,
  rolledBack: RolledBack | undefined,
  body: (snapshot: ChangeSnapshot) => MaybePromise<R>,
): MaybePromise<R> {
  const { tx, written, store, isImplicit } = snapshot;
  // With `store`, only SQL writes in the transaction.
  if (store !== undefined && rolledBack === undefined)
    return body({ tx, written, store, isImplicit, write: writeAtOnce });
  return watched(snapshot, rolledBack, body);
}

const writeAtOnce: ChangeSnapshot["write"] = (_, write) => write();

async function watched<R>(
  { tx, written, store, isImplicit }: WorkSnapshot,
  rolledBack: RolledBack | undefined,
  body: (snapshot: ChangeSnapshot) => MaybePromise<R>,
): Promise<R> {
  for (let runs = 0; runs < RUNS_MAX; runs++) {
    if (rolledBack?.reason !== undefined) throw aborted(rolledBack);
    const watch = store === undefined ? offeredInternalsOf(tx).watchWrites?.() : undefined;
    const reads: TableRef[] | undefined = watch && [];
    const isRead = (key: string) =>
      reads!.some((ref) => (ref.prefix === undefined ? key === ref.key : key.startsWith(ref.prefix)));
    let hasWritten = false;
    const write: ChangeSnapshot["write"] = (overwritten, apply) => {
      const checked = async (isChanged: boolean) => {
        if (rolledBack?.reason !== undefined) throw aborted(rolledBack);
        if (isChanged || watch?.hasUndone(isRead)) throw new Overlapped();
        hasWritten = true;
        await apply();
      };
      return watch?.write(overwritten, checked) ?? checked(false);
    };
    // Undone writes may also be why a run has failed or has found no rows, so it gets the checks of a write.
    const isOutdated = async (): Promise<boolean> => {
      try {
        await write([], () => {});
        return false;
      } catch (error) {
        return error instanceof Overlapped;
      }
    };
    try {
      const result = await body({ tx, written, store, isImplicit, reads, write });
      if (watch === undefined || hasWritten || !(await isOutdated())) return result;
    } catch (error) {
      if (error instanceof Overlapped) continue;
      if (hasWritten || isKhonsuError(error, "KHONSU_ABORTED") || !(await isOutdated())) throw error;
    } finally {
      watch?.close();
    }
  }
  throw new KhonsuError(
    "KHONSU_TRANSACTION_BUSY",
    "Cannot finish the statement: its transaction keeps writing the table. Await the statement first.",
  );
}

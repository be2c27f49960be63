/**
 * Keeps a change from undoing what the program does in the same transaction while it runs (SQ-11). Calls such
 * as those of `tx.table` do not wait for statements, so a change checks for them at the moment of its write.
 */
import { KhonsuError, type MaybePromise } from "@khonsu/core";
import { type Overwritten, writeWatchOf } from "@khonsu/core/tables";
import { aborted } from "../engine/engine.ts";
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
   * @param write must make its writes before its first `await`
   */
  readonly write: (overwritten: readonly Overwritten[], write: () => MaybePromise<void>) => Promise<void>;
  readonly progress: {
    readonly hasWritten: boolean;
    readonly rolledBack: RolledBack | undefined;
  };
}

/** The transaction has written the same rows between the statement's read and its write. */
class Overlapped extends Error {}

/** Runs a change, and runs it again if the program has written the same rows meanwhile. */
export async function guarded<R>(
  { tx, written, store, isImplicit }: WorkSnapshot,
  rolledBack: RolledBack | undefined,
  body: (snapshot: ChangeSnapshot) => Promise<R>,
): Promise<R> {
  const progress = { hasWritten: false, rolledBack };
  for (let runs = 0; runs < RUNS_MAX; runs++) {
    // With `store`, only SQL writes in the transaction.
    const watch = store === undefined ? writeWatchOf(tx) : undefined;
    const write: ChangeSnapshot["write"] = (overwritten, apply) => {
      const checked = async (isChanged: boolean) => {
        if (rolledBack?.reason !== undefined) throw aborted(rolledBack);
        if (isChanged) throw new Overlapped();
        progress.hasWritten = true;
        await apply();
      };
      return watch?.write(overwritten, checked) ?? checked(false);
    };
    try {
      if (rolledBack?.reason !== undefined) throw aborted(rolledBack);
      return await body({ tx, written, store, isImplicit, write, progress });
    } catch (error) {
      if (!(error instanceof Overlapped)) throw error;
    } finally {
      watch?.close();
    }
  }
  throw new KhonsuError(
    "KHONSU_TRANSACTION_BUSY",
    "Cannot finish the statement: its transaction keeps writing the table. Await the statement first.",
  );
}

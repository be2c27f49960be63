/**
 * Lets an asynchronous operation, such as a SQL statement, notice what its own transaction has written since
 * it began to read. Calls of an embedded store are synchronous, so they cannot wait for the operation.
 */
import type { KeyValue } from "../arrow/key-value.ts";
import { keysIn } from "../engine/batch-keys.ts";
import { type PendingRow, RowBuffer } from "../engine/row-buffer.ts";
import { isKhonsuError } from "../errors.ts";
import type { WriteListener, WriteSet } from "../isolation/write-set.ts";
import { tableOfKey } from "../partition-key.ts";
import { isInferredKey, isSameKeyName } from "../row-codec/composite-key.ts";
import { MergeOperation, OwnValue } from "./merge-operation.ts";
import type { ScopedState } from "./transaction-state.ts";

/** What a write replaces: the whole value of a key, or some of its rows. @internal */
export interface Overwritten {
  readonly key: string;
  /** The keys of the rows are needed only after an overlap, so they are computed on demand. */
  readonly rows?: { readonly keyColumn: string; keys(): ReadonlySet<KeyValue | null> };
}

/** An entry of an embedded store has an `operation`, and one of a cluster an `intent`. */
export interface AnyEntry {
  readonly key: string;
  readonly operation?: unknown;
  readonly intent?: { readonly rows?: MergeOperation; readonly added?: AddedBatch };
}

/** The writes of one key. */
interface Changes {
  /** Whether any row may have changed. */
  isWhole: boolean;
  readonly rows: { readonly keyColumn: string; readonly key: KeyValue | null }[];
  readonly batches: AddedBatch[];
}

type AddedBatch = NonNullable<MergeOperation["added"]>;
type Watched = Pick<WriteSet<never>, "watches">;

/** @internal */
export class WriteWatch implements WriteListener {
  readonly #state: ScopedState;
  readonly #scope: number;
  readonly #writes: Watched;
  readonly #changes = new Map<string, Changes>();
  readonly #undone = new Set<string>();
  #isWriting = false;

  constructor(state: ScopedState, scope: number, writes: Watched) {
    this.#state = state;
    this.#scope = scope;
    this.#writes = writes;
    writes.watches = [...(writes.watches ?? []), this];
  }

  /**
   * Calls `write` once all earlier calls have taken effect, and tells it whether they have changed what it
   * overwrites. No other call comes between that check and the writes that it makes synchronously.
   */
  write(overwritten: readonly Overwritten[], write: (isChanged: boolean) => Promise<void>): Promise<void> {
    return this.#state.afterOperations(async () => {
      this.#state.checkUsable(this.#scope);
      const isChanged = overwritten.some((each) => this.#isChanged(each));
      // An operation may try another write after one that has failed halfway.
      this.#isWriting = true;
      const written = write(isChanged);
      this.#isWriting = false;
      await written;
    });
  }

  /** Whether a rollback has undone a write of one of the selected keys. */
  hasUndone(isSelected: (key: string) => boolean): boolean {
    for (const key of this.#undone) if (isSelected(key)) return true;
    return false;
  }

  close(): void {
    const others = this.#writes.watches!.filter((each) => each !== this);
    this.#writes.watches = others.length === 0 ? undefined : others;
  }

  noteEntry(entry: AnyEntry, former: AnyEntry | undefined): void {
    const operation = entry.operation ?? entry.intent;
    // Under read committed each write of a row renews the entry, which changes no other row.
    if (this.#isWriting || operation === (former?.operation ?? former?.intent)) return;
    const changes = this.#changesOf(entry.key);
    const step = lastStepOf(entry);
    if (step instanceof RowBuffer) for (const row of step.rows) this.noteRow(step, row);
    else if (step !== undefined) changes.batches.push(step);
    else changes.isWhole = true;
  }

  noteRow({ table, keyColumn }: RowBuffer, { key }: PendingRow): void {
    if (!this.#isWriting) this.#changesOf(table.name).rows.push({ keyColumn, key });
  }

  noteUndone(key: string): void {
    if (!this.#isWriting) this.#undone.add(tableOfKey(key));
  }

  /** A write of a partition counts as one of its table. */
  #changesOf(stored: string): Changes {
    const key = tableOfKey(stored);
    const changes = this.#changes.get(key) ?? { isWhole: false, rows: [], batches: [] };
    this.#changes.set(key, changes);
    return changes;
  }

  #isChanged({ key, rows }: Overwritten): boolean {
    if (this.#undone.has(key)) return true;
    const changes = this.#changes.get(key);
    if (changes === undefined) return false;
    if (changes.isWhole || rows === undefined) return true;
    const [{ keyColumn }, keys] = [rows, rows.keys()];
    return (
      changes.rows.some((row) => !isSameKeyName(row.keyColumn, keyColumn) || keys.has(row.key)) ||
      changes.batches.some((batch) => keysOf(batch, keyColumn, key)?.some((each) => keys.has(each)) ?? true)
    );
  }
}

/** The rows that an entry adds to the former write of its key. Undefined if it may change any row. */
export function lastStepOf({ operation, intent }: AnyEntry): RowBuffer | AddedBatch | undefined {
  if (operation instanceof RowBuffer) return operation;
  const last = operation instanceof OwnValue ? operation.steps : (operation ?? intent?.rows ?? intent);
  if (!(last instanceof MergeOperation)) return intent?.added;
  return last.step instanceof RowBuffer ? last.step : last.added;
}

/** Undefined if the batch may affect rows with other keys. A duplicate in it would remove an inferred key. */
function keysOf(batch: AddedBatch, keyColumn: string, name: string): (KeyValue | null)[] | undefined {
  if (isInferredKey(keyColumn) || !isSameKeyName(batch.keyColumn ?? keyColumn, keyColumn)) return undefined;
  try {
    return keysIn(batch.rows, keyColumn, name);
  } catch (error) {
    if (isKhonsuError(error)) return undefined;
    throw error;
  }
}

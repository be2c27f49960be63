/** When a transaction under read committed has read the rows of one value (RW-11). */
import type { KeyValue } from "../arrow/key-value.ts";
import { ANY_COMMIT, laterRead } from "../isolation/write-set.ts";
import { plainKeyName } from "../row-codec/composite-key.ts";

/** The time of a read is the last commit at that moment. */
export class RowReadTimes {
  first: number | undefined = undefined;
  last: number | undefined = undefined;
  /** Whether the baseline of the whole value is older than its last read. */
  isRestored = false;
  readonly #byKeyColumn = new Map<string, Map<KeyValue, number>>();

  note(timestamp: number): void {
    this.first ??= timestamp;
    this.last = timestamp;
  }

  /** Records a read or write by this key column, and returns the read times of its keys. */
  useKeyColumn(keyColumn: string): Map<KeyValue, number> {
    const name = plainKeyName(keyColumn);
    if (!this.#byKeyColumn.has(name)) this.#byKeyColumn.set(name, new Map());
    return this.#byKeyColumn.get(name)!;
  }

  get hasSeveralKeyColumns(): boolean {
    return this.#byKeyColumn.size > 1;
  }

  /** @param ofAll the last read of all rows */
  ofRow(keyColumn: string, key: KeyValue, ofAll: number): number {
    const known = laterRead(this.#byKeyColumn.get(plainKeyName(keyColumn))?.get(key), ofAll);
    // Any read by another key column may have returned this row.
    return known === ANY_COMMIT && this.hasSeveralKeyColumns ? (this.first ?? known) : known;
  }
}

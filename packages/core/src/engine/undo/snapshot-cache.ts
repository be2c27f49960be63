/**
 * What the reads of one old snapshot have found in an undo log, so that each does not pass the same records
 * again (RW-22). It is filled only once such passes have cost as much, which is rare.
 */
import type { KeyValue } from "../../arrow/key-value.ts";
import type { Cells } from "../../cells/cell.ts";
import { EntryList } from "../indexes/entry-list.ts";
import type { IndexLayout } from "../indexes/index-layout.ts";
import type { UndoRecord } from "./undo-record.ts";

/** Sorting a record into the lists costs about as much as visiting so many. */
const VISITS_PER_ENTRY = 8;

/** The entries in one index of the rows that have changed since the snapshot, one for each row. */
export interface ChangedEntries {
  /** As of the snapshot, with the first record of the row. */
  readonly old: EntryList<UndoRecord>;
  readonly newest: EntryList<undefined>;
  /** The position in the log of the first record that the lists lack. */
  end: number;
}

export class SnapshotCache {
  /** How many records the long scans of the snapshot have visited. */
  visits = 0;
  /** Both maps have only rows with many records. */
  readonly firstRecords = new Map<KeyValue, UndoRecord>();
  /** The old cells of the records up to `newest`. */
  readonly oldRows = new Map<KeyValue, { readonly newest: UndoRecord; readonly cells: Cells | undefined }>();
  readonly #entries = new Map<IndexLayout, ChangedEntries>();
  readonly #snapshot: number;
  readonly #start: number;

  /** @param start the position in the log of the first record after the snapshot */
  constructor(snapshot: number, start: number) {
    this.#snapshot = snapshot;
    this.#start = start;
  }

  get hasEntries(): boolean {
    return this.#entries.size > 0;
  }

  /** Undefined while scans of the log are cheaper. @param records of the log, which has only grown */
  entriesOf(layout: IndexLayout, records: readonly UndoRecord[]): ChangedEntries | undefined {
    let entries = this.#entries.get(layout);
    if (entries === undefined) {
      if (this.visits < VISITS_PER_ENTRY * (records.length - this.#start)) return undefined;
      entries = { old: new EntryList(), newest: new EntryList(), end: this.#start };
      this.#entries.set(layout, entries);
    }
    while (entries.end < records.length) {
      const record = records[entries.end++]!;
      const { before, after } = record;
      if (before !== undefined) {
        if (record.isFirstAfter(this.#snapshot)) entries.old.add(layout.entryOf(before), record);
        else entries.newest.remove(layout.entryOf(before));
      }
      if (after !== undefined) entries.newest.add(layout.entryOf(after, before), undefined);
    }
    return entries;
  }
}

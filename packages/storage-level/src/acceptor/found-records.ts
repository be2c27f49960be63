/**
 * The records of each group that the check at open has read, kept until the group is recovered or removed.
 * They lack the commands and the checkpoint data, which together may be several times as large as the state.
 */
import type { DurableRecord, Slot } from "@khonsu/paxos";
import { withoutCommand } from "@khonsu/paxos/internal";
import type { LevelDatabase } from "../database.ts";
import { type FoundPiece, foundPiece } from "./checkpoint-pieces.ts";
import { openWhole } from "./envelope.ts";
import { groupIn, integerIn, LOG_TAG, nameInKeys, rangeOf } from "./log-keys.ts";
import { unpackRecords } from "./record-codec.ts";

export interface FoundWrite {
  readonly sequence: number;
  readonly records: readonly DurableRecord[];
  /** The checksum of the header. */
  readonly checksum: number;
  /** The size of the record's value. */
  readonly bytes: number;
}

/** In key order. */
export interface FoundGroup {
  readonly writes: FoundWrite[];
  readonly pieces: FoundPiece[];
}

export class FoundRecords {
  readonly #database: LevelDatabase;
  readonly #omitsCommands: boolean;
  readonly #groups = new Map<string, FoundGroup>();

  constructor(database: LevelDatabase, omitsCommands = true) {
    this.#omitsCommands = omitsCommands;
    this.#database = database;
  }

  /**
   * Adds the next record of a group, and returns its checksum.
   *
   * @throws KhonsuError `KHONSU_STORAGE_CORRUPT` if its header is damaged
   */
  add(key: Uint8Array, value: Uint8Array): number {
    const opened = openWhole(key, value);
    const { checksum, header, content } = opened;
    const bytes = value.byteLength;
    if (key[0] === LOG_TAG.checkpointData) this.#groupOf(key).pieces.push(foundPiece(key, opened, bytes));
    else if (key[0] === LOG_TAG.log) {
      const whole = unpackRecords(header, content);
      const records = this.#omitsCommands ? whole.map(withoutCommands) : whole;
      this.#groupOf(key).writes.push({ sequence: integerIn(key), records, checksum, bytes });
    }
    return checksum;
  }

  /** The groups whose records are still cached, as in `nameInKeys`. */
  get names(): string[] {
    return [...this.#groups.keys()];
  }

  /** The records of a group. After the first call, or with their commands, they are read again. */
  async take(group: string, omitsCommands: boolean): Promise<FoundGroup> {
    const known = this.forget(group);
    if (known !== undefined && omitsCommands) return known;
    const again = new FoundRecords(this.#database, omitsCommands);
    for (const tag of [LOG_TAG.log, LOG_TAG.checkpointData]) {
      for await (const [key, value] of this.#database.iterator(rangeOf(tag, group))) again.add(key, value);
    }
    return again.forget(group) ?? { writes: [], pieces: [] };
  }

  /** Removes and returns the cached records of the group. */
  forget(group: string): FoundGroup | undefined {
    const name = nameInKeys(group);
    const found = this.#groups.get(name);
    this.#groups.delete(name);
    return found;
  }

  #groupOf(key: Uint8Array): FoundGroup {
    const name = groupIn(key);
    return this.#groups.getOrInsertComputed(name, () => ({ writes: [], pieces: [] }));
  }
}

function withoutCommands(record: DurableRecord): DurableRecord {
  if (!("entries" in record)) return record;
  return {
    ...record,
    entries: record.entries.map((entry, i) => withoutCommand(entry, (record.first + i) as Slot)),
  };
}

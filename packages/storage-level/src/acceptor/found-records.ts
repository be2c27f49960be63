/**
 * The records of each group that the check at open has read, kept until the group is recovered or removed. A
 * replica starts from its whole log, so reading it a second time would only delay startup.
 */
import type { LevelDatabase } from "../database.ts";
import { type FoundPiece, foundPiece } from "./checkpoint-pieces.ts";
import { type Opened, openWhole } from "./envelope.ts";
import { groupIn, integerIn, LOG_TAG, nameInKeys, rangeOf } from "./log-keys.ts";

export interface FoundWrite extends Opened {
  readonly sequence: number;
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
  readonly #groups = new Map<string, FoundGroup>();

  constructor(database: LevelDatabase) {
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
      this.#groupOf(key).writes.push({ checksum, header, content, sequence: integerIn(key), bytes });
    }
    return checksum;
  }

  /** The groups whose records are still cached, as in `nameInKeys`. */
  get names(): string[] {
    return [...this.#groups.keys()];
  }

  /** The records of a group. After the first call they are read from the database. */
  async take(group: string): Promise<FoundGroup> {
    const known = this.forget(group);
    if (known !== undefined) return known;
    const again = new FoundRecords(this.#database);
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
    const found = this.#groups.get(name) ?? { writes: [], pieces: [] };
    this.#groups.set(name, found);
    return found;
  }
}

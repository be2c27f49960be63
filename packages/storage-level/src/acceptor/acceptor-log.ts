/**
 * The consensus logs of a node. The logs of all its groups are in one LevelDB, so that one synced write
 * serves several groups. `docs/internals/spec/acceptor-log-format.md` describes the layout, and the
 * invariants whose numbers begin with AL.
 */

import type { AcceptorStorage } from "@khonsu/paxos";
import { type LevelDatabase, withBinaryEncodings } from "../database.ts";
import { corrupt, quoted, readFailure } from "../failures.ts";
import { checkFormat, type Format, writeFormat } from "../format.ts";
import { FORMAT_KEY, HEAD_KEY } from "../key-codec.ts";
import { openSynced } from "../node/open-database.ts";
import { decodeHead, encodeHead, type Head, unseal } from "../record.ts";
import { Totals } from "../totals.ts";
import { type BatchOperation, WriteBatch } from "../write-batch.ts";
import { CutGroups } from "./cut-groups.ts";
import { openWhole } from "./envelope.ts";
import { FoundRecords } from "./found-records.ts";
import { addAll, GroupCommit } from "./group-commit.ts";
import { GroupLog } from "./group-log.ts";
import { LOG_FORMAT, LOG_FORMATS, withJournal } from "./log-journal.ts";
import { LOG_TAG, rangeOf } from "./log-keys.ts";
import { ValueFiles } from "./value-files.ts";

export interface AcceptorLogOptions {
  /** Called with the duration of each synced write in milliseconds, for metrics. */
  readonly onSync?: ((milliseconds: number) => void) | undefined;
  /**
   * Whether groups can be recovered although the journal was cut, so that their remaining data can be saved.
   * Their replicas must not vote. Default: false.
   */
  readonly readsCutGroups?: boolean | undefined;
}

export class LevelAcceptorLog {
  readonly #database: LevelDatabase;
  readonly #totals: Totals;
  readonly #commit: GroupCommit;
  readonly #found: FoundRecords;
  readonly #cut: CutGroups | undefined;
  readonly #readsCutGroups: boolean;
  readonly #open = new Set<string>();
  #closing: Promise<void> | undefined;

  private constructor(
    database: LevelDatabase,
    totals: Totals,
    found: FoundRecords,
    batches: number,
    cut: CutGroups | undefined,
    { onSync, readsCutGroups = false }: AcceptorLogOptions,
  ) {
    this.#cut = cut;
    this.#readsCutGroups = readsCutGroups;
    this.#database = database;
    this.#totals = totals;
    this.#found = found;
    this.#commit = new GroupCommit(database, totals, batches, onSync);
  }

  /**
   * Opens the logs in the directory `location`, or creates it. The entries of a group stay in memory,
   * without their commands, until it is recovered or removed.
   *
   * @throws KhonsuError `KHONSU_STORAGE_LOCKED`, `KHONSU_STORAGE_FORMAT`, `KHONSU_STORAGE_CORRUPT`,
   *   `KHONSU_STORAGE_FAILED`, as `LevelStorage.open`. After `KHONSU_STORAGE_CORRUPT` the node joins its
   *   groups again under a new incarnation.
   * @example
   * const log = await LevelAcceptorLog.open("./consensus");
   * const storage = log.group("shard 7");
   */
  static async open(location: string, options: AcceptorLogOptions = {}): Promise<LevelAcceptorLog> {
    return LevelAcceptorLog.#start(await openSynced(location), location, options);
  }

  /** Opens the logs in an open database, which is closed with them. They have no journal. */
  static async over(database: LevelDatabase, options: AcceptorLogOptions = {}): Promise<LevelAcceptorLog> {
    return LevelAcceptorLog.#start(withBinaryEncodings(database), undefined, options);
  }

  /** @param location the directory of the journal; undefined for none */
  static async #start(
    below: LevelDatabase,
    location: string | undefined,
    options: AcceptorLogOptions,
  ): Promise<LevelAcceptorLog> {
    let database = below;
    try {
      await createIfEmpty(below);
      const journaled = location === undefined ? undefined : await withJournal(location, below);
      const files = journaled && new ValueFiles(location!, journaled);
      database = files ?? below;
      const totals = new Totals();
      const found = new FoundRecords(database);
      const head = await verify(database, location === undefined ? [LOG_FORMAT] : LOG_FORMATS, totals, found);
      await files?.recover();
      const cut = location === undefined ? undefined : await CutGroups.open(location, found.names);
      return new LevelAcceptorLog(database, totals, found, head.timestamp, cut, options);
    } catch (error) {
      await database.close();
      throw readFailure(error);
    }
  }

  /** How long the write in progress has taken so far; 0 if there is none. A hung disk shows only here. */
  get writingMs(): number {
    return this.#commit.writingMs;
  }

  /** Whether a write has failed for lack of disk space. Later ones fail too, until the log is reopened. */
  get isOutOfSpace(): boolean {
    return this.#commit.isOutOfSpace;
  }

  /** AL-9: whether `group` may have lost acknowledged writes, because the journal was cut. */
  isCut(group: string): boolean {
    return this.#cut?.has(group) ?? false;
  }

  /**
   * The log of `group`, empty if it is new. Only one replica at a time may use it. It can be opened again
   * after it was closed.
   *
   * @throws KhonsuError `KHONSU_STORAGE_CORRUPT` if the group `isCut`, until it is removed
   */
  group(group: string): AcceptorStorage {
    this.#requireFree(group);
    if (this.isCut(group) && !this.#readsCutGroups)
      throw corrupt(`the journal was cut, so the log of ${quoted(group)} may lack acknowledged writes`);
    this.#open.add(group);
    const onClose = () => this.#open.delete(group);
    return new GroupLog(this.#database, group, this.#totals, this.#commit, this.#found, onClose);
  }

  /**
   * Deletes the log of `group`, which must not be open. For a replica that was removed from its group
   * permanently.
   */
  async remove(group: string): Promise<void> {
    this.#requireFree(group);
    this.#found.forget(group);
    const operations: BatchOperation[] = [];
    const removed: { checksum: number; bytes: number }[] = [];
    for (const tag of Object.values(LOG_TAG)) {
      for await (const [key, value] of this.#database.iterator(rangeOf(tag, group))) {
        const opened = openWhole(key, value);
        operations.push({ type: "del", key });
        removed.push({ checksum: opened.checksum, bytes: value.byteLength });
      }
    }
    // The totals must change in the same turn of the event loop in which the operations are submitted.
    for (const { checksum, bytes } of removed) this.#totals.remove(checksum, bytes);
    await this.#commit.write(addAll(operations));
    await this.#cut?.remove(group);
  }

  /** Waits for pending writes, and closes the database. A second call does nothing. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  #requireFree(group: string): void {
    if (this.#open.has(group))
      throw new TypeError(`Cannot use the log of group ${JSON.stringify(group)}: it is open`);
  }

  async #close(): Promise<void> {
    await this.#commit.idle();
    await this.#database.close();
  }
}

/** Checks the header of each record, and compares the totals of all records with the head (AL-2, AL-3). */
async function verify(
  database: LevelDatabase,
  formats: readonly Format[],
  totals: Totals,
  found: FoundRecords,
): Promise<Head> {
  let head: Head | undefined;
  let first = true;
  for await (const [key, value] of database.iterator({})) {
    if (first) checkFormat(key, value, ...formats);
    else if (Buffer.compare(key, HEAD_KEY) === 0)
      head = unseal(key, value) === undefined ? undefined : decodeHead(value);
    else totals.add(found.add(key, value), value.byteLength);
    first = false;
  }
  if (head === undefined) throw corrupt("the head record is missing or damaged");
  if (head.records !== totals.records || head.bytes !== totals.bytes || head.digest !== totals.digest) {
    throw corrupt(
      `its records do not add up to those of its last write: ${totals.records} of ${head.records} are present`,
    );
  }
  return head;
}

async function createIfEmpty(database: LevelDatabase): Promise<void> {
  if ((await database.getMany([FORMAT_KEY]))[0] !== undefined) return;
  for await (const _ of database.iterator({})) return;
  if (database.pristine === false) throw corrupt("all of its records are lost");
  const batch = new WriteBatch();
  writeFormat(LOG_FORMAT, batch);
  batch.put(HEAD_KEY, encodeHead(HEAD_KEY, { timestamp: 0, records: 0, bytes: 0, digest: 0 }));
  await database.batch(batch.operations, { sync: true });
}

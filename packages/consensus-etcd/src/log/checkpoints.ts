/**
 * A group's checkpoints in etcd. The application's data is stored in pieces, and the checkpoint record points
 * to the newest checkpoint. Entries that a checkpoint includes are deleted afterwards.
 *
 * ET-6: a piece is written only while the record is still the one its writer intends to replace, and the
 * record is updated atomically with the deletion of all other checkpoints. Two replicas that write
 * checkpoints concurrently therefore do not interfere: one of them stops and leaves nothing behind.
 *
 * ET-7: entries are deleted oldest first, after a checkpoint that includes them. The last entry that a
 * checkpoint includes is retained, because appends and reads refer to it.
 */

import { crc32 } from "node:zlib";
import { ByteQueue } from "@khonsu/cluster/wire";
import type { Runtime } from "@khonsu/core";
import { compareModified, type Etcd, put, rangeOf, readBy, remove, type Txn } from "../client/etcd.ts";
import type { KeyValue, TxnResponse } from "../gen/etcdserverpb/rpc_pb.ts";
import type { Position } from "./applier.ts";
import { type CheckpointRecord, decodeRecord, encodeRecord } from "./checkpoint-record.ts";
import { type Keys, numberIn } from "./keys.ts";
import { retrying } from "./retrying.ts";
import { StoredCheckpoint } from "./stored-checkpoint.ts";

/** The state of a replica between two entries. */
export interface SavedState {
  readonly position: Position;
  /** The index of the last command that was applied. */
  readonly applied: number;
  /** The pieces of the application's checkpoint data, which are consumed lazily. */
  readonly checkpointData: Iterable<Uint8Array>;
  /** The result of `Applier.save`. */
  readonly remainder: Uint8Array;
}

const PIECE_BYTES = 1024 * 1024;
/** How many entries are deleted at once. etcd does nothing else meanwhile. */
const DELETED_MAX = 1000;
/** How long a request is retried while etcd does not respond. */
const TIMEOUT_MS = 10_000;

export interface CheckpointsOptions {
  readonly group: number;
  readonly etcd: Etcd;
  readonly keys: Keys;
  readonly runtime: Runtime;
}

export class EtcdCheckpoints {
  readonly #options: CheckpointsOptions;
  readonly #key: Uint8Array;
  #newest: (CheckpointRecord & { readonly modRevision: bigint }) | undefined = undefined;
  /** The checkpoint that is being read. */
  #opened: StoredCheckpoint | undefined = undefined;

  constructor(options: CheckpointsOptions) {
    this.#options = options;
    this.#key = options.keys.record(options.group, "checkpoint");
  }

  /** The last entry of the newest checkpoint; 0 if there is none. */
  get entry(): number {
    return this.#newest?.entry ?? 0;
  }

  /** The size of the newest checkpoint. */
  get bytes(): number {
    return this.#newest?.bytes ?? 0;
  }

  /** The first entry that is kept. */
  get first(): number {
    return this.#newest?.first ?? 0;
  }

  /** The progress of the checkpoint that is being read. */
  get fetching(): { readonly received: number; readonly size: number } | undefined {
    return this.#opened && { received: this.#opened.received, size: this.#opened.size };
  }

  learn(record: KeyValue): void {
    if (this.#newest !== undefined && record.modRevision <= this.#newest.modRevision) return;
    this.#newest = { ...decodeRecord(record), modRevision: record.modRevision };
  }

  /**
   * Passes the newest checkpoint to `take`, which reads it. Resolves with the result of `take`, or with
   * undefined if there is no checkpoint.
   */
  async read<T>(take: (checkpointData: StoredCheckpoint) => Promise<T>): Promise<T | undefined> {
    const [record] = await this.#get(this.#key);
    if (record === undefined) return undefined;
    this.learn(record);
    const checkpoint = decodeRecord(record);
    const { group, keys } = this.#options;
    const checkpointData = new StoredCheckpoint(
      checkpoint,
      async (piece) => (await this.#get(keys.checkpointPiece(group, checkpoint.image, piece)))[0]?.value,
    );
    this.#opened = checkpointData;
    return take(checkpointData).finally(() => {
      this.#opened = undefined;
    });
  }

  /**
   * Writes a checkpoint, and deletes the data it replaces. Stops if another replica has written one
   * meanwhile.
   *
   * @param name unique among checkpoints; all names have the same length
   * @param first the first entry to retain; not above the last one that the checkpoint includes
   */
  async write(
    name: string,
    { applied, checkpointData, position, remainder }: SavedState,
    first: number,
  ): Promise<void> {
    const { group, keys } = this.#options;
    const replaced = this.#newest?.modRevision ?? 0n;
    const written = { pieces: 0, bytes: 0, crc32: 0 };
    for (const piece of inPieces(checkpointData, remainder)) {
      written.bytes += piece.length;
      written.crc32 = crc32(piece, written.crc32);
      const success = [put(keys.checkpointPiece(group, name, written.pieces++), piece)];
      if (!(await this.#change(replaced, success)).succeeded) return;
    }
    const { number: entry, revision } = position;
    const record: CheckpointRecord = {
      entry,
      revision: String(revision),
      first,
      applied,
      image: name,
      imageBytes: written.bytes - remainder.length,
      ...written,
    };
    const others = keys.otherCheckpoints(group, name).map(({ end, key }) => remove(key, end));
    await this.#change(replaced, [put(this.#key, encodeRecord(record)), ...others]);
    if (this.#newest?.image === name) await this.#trim(first);
  }

  /** Applies a change only if the record still has revision `replaced`, and refreshes the cached record. */
  async #change(replaced: bigint, success: NonNullable<Txn["success"]>): Promise<TxnResponse> {
    const read = rangeOf({ key: this.#key });
    const response = await this.#retrying((etcd) =>
      etcd.txn({
        compare: [compareModified(this.#key, replaced)],
        success: [...success, read],
        failure: [read],
      }),
    );
    const [record] = readBy(response, response.succeeded ? success.length : 0);
    if (record !== undefined) this.learn(record);
    return response;
  }

  /** Deletes the entries before `end`, oldest first. */
  async #trim(end: number): Promise<void> {
    const { group, keys } = this.#options;
    for (;;) {
      const { end: last, key } = keys.entries(group, 0, end);
      const request = { key, rangeEnd: last, limit: 1n, keysOnly: true };
      const [oldest] = (await this.#retrying((etcd) => etcd.range(request))).kvs;
      if (oldest === undefined) return;
      const some = keys.entries(group, 0, Math.min(end, numberIn(oldest.key) + DELETED_MAX));
      await this.#retrying((etcd) => etcd.txn({ success: [remove(some.key, some.end)] }));
    }
  }

  async #get(key: Uint8Array): Promise<readonly KeyValue[]> {
    return (await this.#retrying((etcd) => etcd.range({ key }))).kvs;
  }

  #retrying<T>(attempt: (etcd: Etcd) => Promise<T>): Promise<T> {
    const { etcd, runtime } = this.#options;
    return retrying(runtime, TIMEOUT_MS, () => attempt(etcd));
  }
}

/** All of `chunks` and then `last`, in pieces that fit into a request. There is at least one piece. */
function* inPieces(chunks: Iterable<Uint8Array>, last: Uint8Array): Generator<Uint8Array, void, undefined> {
  const queue = new ByteQueue();
  for (const chunk of chunks) {
    queue.push(chunk);
    while (queue.length > PIECE_BYTES) yield queue.take(PIECE_BYTES)!;
  }
  queue.push(last);
  do yield queue.take(Math.min(queue.length, PIECE_BYTES))!;
  while (queue.length > 0);
}

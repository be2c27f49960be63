/**
 * The uploads of a shard: rows that arrive in several log entries before the commit that refers to them
 * (docs/internals/spec/uploads.md). No read sees them. Like all of the state, they follow from the log alone.
 */
import { KhonsuError } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { finish, type Steps } from "@khonsu/core/tables";
import {
  assertRowsFit,
  checkRows,
  concatWidening,
  decodeBatches,
  encodeBatches,
  hasDictionaries,
  xxHash32,
} from "@khonsu/core/values";
import { hasRoomFor } from "../../values/stored-value.ts";
import type { Refusal } from "../refusal.ts";
import { RowError, wrapRowErrorsInSteps } from "../row-error.ts";
import type { ShardTransaction, UploadReference, Write } from "../transaction.ts";
import { mapPayloads } from "./payloads.ts";

/** One log entry of an upload. */
export interface UploadPiece {
  readonly upload: number;
  /** Starts at 0. Pieces may arrive in any order. */
  readonly piece: number;
  /** Results of `encodeBatches`. */
  readonly parts: readonly Uint8Array[];
}

interface StoredPiece extends UploadPiece {
  readonly hash: number;
}

interface StoredUpload {
  readonly pieces: Map<number, StoredPiece>;
  bytes: number;
}

export function hashOfPiece(parts: readonly Uint8Array[]): number {
  return parts.reduce((hash, part) => xxHash32(part, hash), parts.length) >>> 0;
}

/** @param hashes the hashes of the pieces, in order */
export function hashOfUpload(hashes: readonly number[]): number {
  const view = new DataView(new ArrayBuffer(4 * hashes.length));
  for (const [i, hash] of hashes.entries()) view.setUint32(4 * i, hash, true);
  return xxHash32(new Uint8Array(view.buffer), 0) >>> 0;
}

export class Uploads {
  readonly #uploads = new Map<number, StoredUpload>();
  /** A transaction is certified and then locked, and its rows must be combined only once. */
  readonly #resolved = new WeakMap<ShardTransaction, ShardTransaction | Refusal>();

  constructor(pieces: readonly UploadPiece[] = []) {
    for (const piece of pieces) this.add(piece);
  }

  ids(): number[] {
    return [...this.#uploads.keys()];
  }

  get byteLength(): number {
    return this.ids().reduce((sum, id) => sum + this.bytesOf(id), 0);
  }

  bytesOf(id: number): number {
    return this.#uploads.get(id)?.bytes ?? 0;
  }

  countOf(id: number): number {
    return this.#uploads.get(id)?.pieces.size ?? 0;
  }

  partsOf(id: number, piece: number): readonly Uint8Array[] | undefined {
    return this.#uploads.get(id)?.pieces.get(piece)?.parts;
  }

  /** All pieces, sorted by upload and number. */
  pieces(): UploadPiece[] {
    return this.#sorted().map(({ upload, piece, parts }) => ({ upload, piece, parts }));
  }

  /** The numbers and hashes of all pieces, for the state hash. */
  digest(): number[] {
    return this.#sorted().flatMap(({ upload, piece, hash }) => [upload, piece, hash]);
  }

  #sorted(): StoredPiece[] {
    return [...this.#uploads.values()]
      .flatMap(({ pieces }) => [...pieces.values()])
      .sort((a, b) => a.upload - b.upload || a.piece - b.piece);
  }

  /** UP-1: a piece that is resent changes nothing. */
  add({ upload: id, piece, parts }: UploadPiece): void {
    const upload: StoredUpload = this.#uploads.get(id) ?? { pieces: new Map(), bytes: 0 };
    this.#uploads.set(id, upload);
    if (upload.pieces.has(piece)) return;
    upload.pieces.set(piece, { upload: id, piece, parts, hash: hashOfPiece(parts) });
    for (const { length } of parts) upload.bytes += length;
  }

  drop(id: number): void {
    this.#uploads.delete(id);
  }

  /** UP-2: the transaction with the uploaded rows in its writes, or why it cannot commit. */
  resolve(transaction: ShardTransaction): ShardTransaction | Refusal {
    return transaction.uploads === undefined ? transaction : finish(this.resolving(transaction));
  }

  /** Like `resolve`, in steps. */
  *resolving(transaction: ShardTransaction): Steps<ShardTransaction | Refusal> {
    const { uploads } = transaction;
    if (uploads === undefined) return transaction;
    const known = this.#resolved.get(transaction);
    if (known !== undefined) return known;
    const partsAt = this.partsByPosition(uploads);
    if (partsAt === undefined) return { kind: "upload-missing" };
    const resolved = yield* withParts(transaction, partsAt);
    this.#resolved.set(transaction, resolved);
    return resolved;
  }

  /** The parts of each uploaded payload. Undefined if a piece is missing. */
  partsByPosition(uploads: readonly UploadReference[]): Map<number, readonly Uint8Array[]> | undefined {
    const partsAt = new Map<number, readonly Uint8Array[]>();
    for (const reference of uploads) {
      const parts = this.#completeParts(reference);
      if (parts === undefined) return undefined;
      let at = 0;
      for (const { position, parts: count } of reference.payloads) {
        partsAt.set(position, parts.slice(at, at + count));
        at += count;
      }
      if (at !== parts.length) return undefined;
    }
    return partsAt;
  }

  #completeParts({ id, pieces: count, hash }: UploadReference): Uint8Array[] | undefined {
    const stored = this.#uploads.get(id)?.pieces;
    if (stored === undefined || stored.size < count) return undefined;
    const pieces = Array.from({ length: count }, (_, i) => stored.get(i)).filter(
      (each) => each !== undefined,
    );
    const isComplete = pieces.length === count && hashOfUpload(pieces.map((each) => each.hash)) === hash;
    return isComplete ? pieces.flatMap(({ parts }) => parts) : undefined;
  }
}

function* withParts(
  transaction: ShardTransaction,
  partsAt: ReadonlyMap<number, readonly Uint8Array[]>,
): Steps<ShardTransaction | Refusal> {
  const owners: Write[] = [];
  mapPayloads(transaction.writes, (payload, _, write) => {
    owners.push(write);
    return payload;
  });
  const firsts = new Map<number, Uint8Array>();
  const further = new Map<string, readonly Uint8Array[]>();
  for (const [position, { key, onConflict, operation }] of owners.entries()) {
    const parts = partsAt.get(position);
    if (parts === undefined) continue;
    const isReplacing = operation.kind === "put" && onConflict !== "append";
    try {
      const [first, ...others] = yield* wrapRowErrorsInSteps(chunksOf(parts, key, isReplacing));
      firsts.set(position, first!);
      if (others.length > 0) further.set(key, others);
    } catch (error) {
      if (error instanceof RowError) return { kind: "unmergeable", key, code: error.cause.code };
      throw error;
    }
  }
  const filled = mapPayloads(transaction.writes, (payload, position) => firsts.get(position) ?? payload);
  const writes = filled.map((write) => {
    const { key, operation } = write;
    const isSplit = operation.kind === "put" && further.has(key);
    return isSplit ? { ...write, operation: { ...operation, further: further.get(key)! } } : write;
  });
  return { ...transaction, writes };
}

/**
 * UP-7: the parts of a write become the chunks of its value, so that the log, the value and its decoded rows
 * share one copy. Rows that are merged, or whose dictionaries have to be unified, become one stream.
 */
function* chunksOf(
  parts: readonly Uint8Array[],
  key: string,
  isReplacing: boolean,
): Steps<readonly Uint8Array[]> {
  // Copied, so that a small value does not retain the whole log entry.
  if (parts.length === 1) return [new Uint8Array(parts[0]!)];
  const batches: RecordBatch[] = [];
  for (const part of parts) {
    batches.push(...decodeBatches(part));
    yield;
  }
  const { schema } = batches[0]!;
  for (const batch of batches) {
    assertRowsFit(schema, batch.schema, key);
    checkRows(batch);
    yield;
  }
  if (!isReplacing || hasDictionaries(schema)) {
    const whole = concatWidening(batches);
    yield;
    return [encodeBatches([whole])];
  }
  assertFitsOneBatch(batches, key);
  return parts;
}

/** Readers combine the chunks of a value, so text and lists are limited by their offsets. */
function assertFitsOneBatch([first, ...others]: readonly RecordBatch[], key: string): void {
  if (hasRoomFor(first!, () => others)) return;
  const message = `Cannot write ${JSON.stringify(key)}: a column has more than its offsets can hold`;
  throw new KhonsuError("KHONSU_UNSUPPORTED_TYPE", message);
}

/**
 * The client side of one upload: it sends parts to a shard in pieces, and renews the upload until it is
 * committed or dropped (docs/internals/spec/uploads.md). It holds only the pieces that are not acknowledged
 * yet.
 */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { ClusterError } from "../../errors.ts";
import type { ShardRequest, ShardResponse } from "../../ports/messages.ts";
import type { ShardClient } from "../../ports/shard-access.ts";
import type { UploadReference } from "../../shard/transaction.ts";
import { hashOfPiece, hashOfUpload } from "../../shard/uploads/uploads.ts";
import { jittered, pause } from "../../time/pause.ts";
import { learnVersion } from "../reported-versions.ts";
import { encodeParts } from "./parts.ts";

type UploadRequest = Extract<ShardRequest, { kind: "upload" }>;
type Step = Pick<UploadRequest, "step"> & Partial<Pick<UploadRequest, "piece" | "parts" | "expectedBytes">>;
type UploadResponse = Extract<ShardResponse, { kind: "upload" }>;

export interface UploadHost extends ShardClient {
  randomId(): number;
}

/** Larger pieces would delay the other entries of the log. */
const PIECE_BYTES = 2 ** 20;
const PIECES_IN_FLIGHT = 4;
/** The maximum overhead of a part within a piece. */
const PART_OVERHEAD_BYTES = 8;
/** The timeout for sending one piece, in milliseconds. The shard may be applying a large commit. */
const REQUEST_TIMEOUT_MS = 10_000;
/** A complete upload that is neither committed nor dropped is renewed for this time, in milliseconds. */
const IDLE_MS = 600_000;
/** The maximum delay before a request goes to the new owner of the key, in milliseconds. */
const MOVING_MS = 20;

export class Uploader {
  readonly #host: UploadHost;
  readonly #id: number;
  readonly #key: string;
  readonly #onPiece: () => void;
  readonly #hashes: number[] = [];
  readonly #sending: Promise<void>[] = [];
  #shard: number;
  #pieceBytesMax = 0;
  #parts: Uint8Array[] = [];
  #partsBytes = 0;
  #bytes = 0;
  #acknowledged = 0;
  #finishedAt = Number.POSITIVE_INFINITY;
  #cancelRenewal: (() => void) | undefined;
  #isEnded = false;

  private constructor(host: UploadHost, key: string, onPiece: () => void) {
    this.#onPiece = onPiece;
    this.#host = host;
    this.#id = host.randomId();
    this.#key = key;
    this.#shard = this.#owner();
  }

  /**
   * @param key one of the keys that the rows are for
   * @param expectedBytes 0 if the size is not known
   * @param onPiece is called before each piece, and ends the upload by throwing
   * @throws ClusterError `KHONSU_STORAGE_FULL`, `KHONSU_UNAVAILABLE`, `KHONSU_UPLOAD_LOST`
   */
  static async begin(
    host: UploadHost,
    key: string,
    expectedBytes: number,
    onPiece: () => void = () => {},
  ): Promise<Uploader> {
    const uploader = new Uploader(host, key, onPiece);
    // UP-6: a leader of 0.5.0 refuses uploads until its shard has switched.
    await learnVersion(host, uploader.#shard);
    const { pieceBytesMax, timeoutMs } = await uploader.#callOwner({ step: "renew", expectedBytes });
    uploader.#pieceBytesMax = pieceBytesMax;
    uploader.#renewEvery(Math.min(timeoutMs / 4, 5000));
    return uploader;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the upload was committed, dropped or lost. */
  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** The size up to which a payload is sent unchanged. */
  get pieceBytes(): number {
    return Math.min(PIECE_BYTES, this.#pieceBytesMax - PART_OVERHEAD_BYTES);
  }

  /**
   * @param firstRow the position of the batch among all rows of the table, for messages, if it is known
   * @returns the number of parts
   * @throws ClusterError `KHONSU_TRANSACTION_TOO_LARGE` for a row that does not fit into a piece
   */
  async addRows(key: string, batch: RecordBatch, firstRow: number | undefined): Promise<number> {
    const bytesMax = this.#pieceBytesMax - PART_OVERHEAD_BYTES;
    let count = 0;
    for (const { bytes, start } of encodeParts(batch, 0.875 * this.pieceBytes, this.pieceBytes)) {
      if (bytes.length > bytesMax) {
        const row = firstRow === undefined ? "one row" : `row ${firstRow + start + 1}`;
        const message = `Cannot write ${JSON.stringify(key)}: ${row} alone takes ${bytes.length} bytes, and limits.messageBytes leaves ${bytesMax} for a row`;
        throw new ClusterError("KHONSU_TRANSACTION_TOO_LARGE", message);
      }
      await this.add(bytes);
      count++;
    }
    return count;
  }

  /** Resolves once more parts may be added. */
  async add(part: Uint8Array): Promise<void> {
    const bytes = part.length + PART_OVERHEAD_BYTES;
    if (this.#partsBytes + bytes > this.pieceBytes) await this.#flush();
    this.#parts.push(part);
    this.#partsBytes += bytes;
    this.#bytes += part.length;
  }

  /** Resolves once the shard has all pieces. */
  async drain(): Promise<void> {
    await this.#flush();
    await Promise.all(this.#sending.splice(0));
  }

  /** Like `drain`, after the last part. */
  async finish(): Promise<void> {
    await this.drain();
    this.#finishedAt = this.#host.runtime.now();
  }

  /**
   * The reference to the upload for a commit in `shard`. The pieces follow their keys to another shard
   * (UP-8).
   */
  async referenceIn(shard: number, payloads: UploadReference["payloads"]): Promise<UploadReference> {
    if (shard !== this.#shard) await this.#moveTo(shard);
    const hash = hashOfUpload(this.#hashes);
    return { id: this.#id, pieces: this.#hashes.length, hash, bytes: this.#bytes, payloads };
  }

  /** Stops the renewals. The shard has consumed or lost the pieces, or drops them after its timeout. */
  end(): void {
    this.#isEnded = true;
    this.#cancelRenewal?.();
  }

  /** Never rejects: the leader's timeout drops what remains. */
  async drop(): Promise<void> {
    if (this.#isEnded) return;
    this.end();
    // A piece that arrives after the drop would start the upload again.
    await Promise.allSettled(this.#sending.splice(0));
    await this.#call(this.#shard, { step: "drop" }).catch(() => {});
  }

  async #flush(): Promise<void> {
    const parts = this.#parts;
    if (parts.length === 0) return;
    this.#onPiece();
    [this.#parts, this.#partsBytes] = [[], 0];
    if (this.#sending.length >= PIECES_IN_FLIGHT) await this.#sending.shift();
    const sent = this.#send(this.#hashes.push(hashOfPiece(parts)) - 1, parts);
    // The first piece determines the shard of the others.
    if (this.#hashes.length === 1) return sent;
    // The error is reported when the piece is awaited.
    sent.catch(() => {});
    this.#sending.push(sent);
  }

  async #send(piece: number, parts: readonly Uint8Array[]): Promise<void> {
    const before = this.#acknowledged;
    const step = { step: "add", piece, parts } as const;
    const { pieces } = await (piece === 0 ? this.#callOwner(step) : this.#call(this.#shard, step));
    if (pieces <= before) throw uploadLost(true);
    this.#acknowledged++;
  }

  async #moveTo(target: number): Promise<void> {
    const source = this.#shard;
    for (let piece = 0; piece < this.#hashes.length; piece++) {
      const { parts } = await this.#call(source, { step: "fetch", piece });
      if (parts.length === 0) throw uploadLost(true);
      // The keys have moved again. The commit is refused for that reason, and its next round continues here.
      if ((await this.#tryCall(target, { step: "add", piece, parts })) === undefined) return;
    }
    this.#shard = target;
    await this.#call(source, { step: "drop" }).catch(() => {});
  }

  #renewEvery(intervalMs: number): void {
    const { runtime } = this.#host;
    this.#cancelRenewal = runtime.schedule(intervalMs, () => {
      if (runtime.now() - this.#finishedAt > IDLE_MS) return;
      this.#renewEvery(intervalMs);
      this.#call(this.#shard, { step: "renew" }).catch((error: unknown) => {
        if (error instanceof ClusterError && error.code === "KHONSU_STORE_CLOSED") this.end();
      });
    });
  }

  #owner(): number {
    return this.#host.shards.placement.shardOf(this.#key);
  }

  /** UP-8: until a shard has a piece, the upload follows its key out of a shard that was merged. */
  async #callOwner(step: Step): Promise<UploadResponse> {
    const { runtime } = this.#host;
    for (const deadline = runtime.now() + REQUEST_TIMEOUT_MS; runtime.now() < deadline;) {
      const response = await this.#tryCall(this.#shard, step);
      if (response !== undefined) return response;
      await pause(runtime, jittered(runtime, MOVING_MS));
      this.#shard = this.#owner();
    }
    throw uploadLost(true);
  }

  async #call(shard: number, step: Step): Promise<UploadResponse> {
    const response = await this.#tryCall(shard, step);
    if (response === undefined) throw uploadLost(true);
    return response;
  }

  /** Undefined: the shard has neither keys nor pieces of this upload. */
  async #tryCall(shard: number, step: Step): Promise<UploadResponse | undefined> {
    const { shards } = this.#host;
    const request = {
      kind: "upload",
      upload: this.#id,
      piece: 0,
      parts: [],
      expectedBytes: 0,
      ...step,
    } as const;
    const response = await shards.ask(shard, request, REQUEST_TIMEOUT_MS);
    if (response.kind === "moved") shards.placement.learn?.(response.layout);
    if (response.kind !== "upload") return undefined;
    if (response.refusal !== undefined) throw new ClusterError("KHONSU_STORAGE_FULL", response.refusal);
    return response;
  }
}

export function uploadLost(retryable: boolean): ClusterError {
  const message = "The shard no longer has the uploaded rows, and nothing was changed. Send them again";
  return new ClusterError("KHONSU_UPLOAD_LOST", message, { retryable });
}

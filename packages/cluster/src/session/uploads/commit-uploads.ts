/**
 * Moves the rows of a commit into uploads, so that its message stays small. The uploads serve all rounds of
 * the commit for which the rows are unchanged.
 */
import { codeOf } from "@khonsu/core/errors";
import type { ClusterError } from "../../errors.ts";
import { changedRows } from "../../shard/rows-change.ts";
import type { ShardTransaction, UploadReference } from "../../shard/transaction.ts";
import { mapPayloads, uploadApplyMs } from "../../shard/uploads/payloads.ts";
import type { ClusterState } from "../cluster-state.ts";
import type { SentRows } from "./row-sender.ts";
import { Uploader } from "./uploader.ts";

type Requests = ReadonlyMap<number, ShardTransaction>;

interface Payload {
  readonly key: string;
  readonly position: number;
  readonly bytes: Uint8Array;
}

interface Uploaded {
  readonly uploader: Uploader;
  readonly payloads: readonly Payload[];
  /** The number of parts of each payload. */
  readonly parts: number[];
}

/** No node accepts a larger message. */
const MESSAGE_BYTES_MAX = 2 ** 26;
const NO_BYTES = new Uint8Array(0);

export class CommitUploads {
  readonly #tx: ClusterState;
  readonly #own: Uploaded[] = [];
  #isTooLarge = false;

  constructor(tx: ClusterState) {
    this.#tx = tx;
  }

  /** Whether a commit of these requests needs an upload, as far as that is known before it is sent. */
  static isNeeded(tx: ClusterState, requests: Requests): boolean {
    if (tx.hasUploads) return true;
    let bytes = 0;
    for (const { writes } of requests.values()) {
      for (const { operation } of writes) if (operation.kind === "put") bytes += operation.value.length;
    }
    return bytes > MESSAGE_BYTES_MAX;
  }

  /** Whether the commit was rejected for its size before it was sent. */
  static isRefusal(error: unknown): boolean {
    const code = codeOf(error);
    return code === "KHONSU_FRAME_TOO_LARGE" || code === "KHONSU_TRANSACTION_TOO_LARGE";
  }

  /** From now on all rows are uploaded. @throws the refusal if that cannot help */
  afterRefusal(refusal: ClusterError): void {
    if (this.#isTooLarge) throw refusal;
    this.#isTooLarge = true;
  }

  /** The requests with references instead of rows, and with a timestamp from after the uploads. */
  async apply(requests: Requests): Promise<Requests> {
    const tx = this.#tx;
    if (!tx.hasUploads) this.#isTooLarge = true;
    const applied: [number, ShardTransaction][] = [];
    for (const [shard, request] of requests) applied.push([shard, await this.#applyTo(shard, request)]);
    const proposed = tx.host.clock.next();
    // UP-11
    const applyMs = applied.length > 1 ? Math.floor(uploadApplyMs(new Map(applied))) : 0;
    // A transaction that has read nothing takes its snapshot at the commit.
    const timed = (request: ShardTransaction): ShardTransaction => ({
      ...request,
      ...(applyMs > 0 && request.guards !== undefined && { applyMs }),
      proposed,
      snapshot:
        tx.snapshot === undefined && request.snapshot === request.proposed ? proposed : request.snapshot,
    });
    return new Map(applied.map(([shard, request]) => [shard, timed(request)]));
  }

  /** Called when the shards have consumed the uploads, or have lost one of them. */
  end(): void {
    for (const { uploader } of this.#own) uploader.end();
    for (const { uploaded } of this.#tx.writes.entries) uploaded?.uploader.end();
  }

  /** Drops the uploads that this commit has created. Never rejects. */
  async drop(): Promise<void> {
    await Promise.all(this.#own.map(({ uploader }) => uploader.drop()));
  }

  async #applyTo(shard: number, request: ShardTransaction): Promise<ShardTransaction> {
    const payloads: Payload[] = [];
    /** The rows of `load` are the last payload of their key. */
    const loaded = new Map<SentRows, number>();
    mapPayloads(request.writes, (bytes, position, { key }) => {
      const uploaded = this.#tx.writes.get(key)?.uploaded;
      if (uploaded !== undefined) loaded.set(uploaded, position);
      else if (this.#isTooLarge && bytes.length > 0) payloads.push({ key, position, bytes });
      return bytes;
    });
    const uploads: UploadReference[] = [];
    for (const [{ uploader, parts }, position] of loaded) {
      const reference = uploader.referenceIn(shard, [{ position, parts }]).catch((error: unknown) => {
        if (codeOf(error) === "KHONSU_UPLOAD_LOST") uploader.end();
        throw error;
      });
      uploads.push(await reference);
    }
    if (payloads.length > 0) {
      const known = this.#own.find((each) => areSame(each.payloads, payloads));
      const { uploader, parts } = known ?? (await this.#upload(payloads));
      const placed = payloads.map(({ position }, i) => ({ position, parts: parts[i]! }));
      uploads.push(await uploader.referenceIn(shard, placed));
    }
    if (uploads.length === 0) return request;
    const positions = new Set(uploads.flatMap((each) => each.payloads.map(({ position }) => position)));
    const writes = mapPayloads(request.writes, (bytes, position) =>
      positions.has(position) ? NO_BYTES : bytes,
    );
    return { ...request, writes, uploads };
  }

  async #upload(payloads: readonly Payload[]): Promise<Uploaded> {
    const total = payloads.reduce((sum, { bytes }) => sum + bytes.length, 0);
    const { host } = this.#tx;
    const uploader = await Uploader.begin(host, payloads[0]!.key, total, () => this.#tx.keepSnapshot());
    const uploaded: Uploaded = { uploader, payloads, parts: [] };
    this.#own.push(uploaded);
    for (const { key, bytes } of payloads) {
      const isSmall = bytes.length <= uploader.pieceBytes;
      if (isSmall) await uploader.add(bytes);
      uploaded.parts.push(isSmall ? 1 : await uploader.addRows(key, changedRows(bytes), 0));
    }
    await uploader.finish();
    return uploaded;
  }
}

function areSame(a: readonly Payload[], b: readonly Payload[]): boolean {
  const isSame = ({ key, bytes }: Payload, i: number): boolean => {
    const other = b[i]!.bytes;
    if (key !== b[i]!.key || bytes.length !== other.length) return false;
    for (let at = 0; at < bytes.length; at++) if (bytes[at] !== other[at]) return false;
    return true;
  };
  return a.length === b.length && a.every(isSame);
}

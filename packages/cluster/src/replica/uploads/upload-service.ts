/**
 * The leader's side of uploads: it admits pieces to the log, and drops uploads whose client has disappeared
 * (docs/internals/spec/uploads.md). Renewal times are not replicated, so a new leader resets them.
 */
import type { Runtime } from "@khonsu/core";
import { varintSize } from "@khonsu/core/internal";
import type { Consensus } from "../../ports/consensus.ts";
import type { ShardRequest, ShardResponse } from "../../ports/messages.ts";
import type { Command } from "../../shard/command.ts";
import type { UploadPiece } from "../../shard/uploads/uploads.ts";
import { encodeChecked, encodeCommand } from "../../wire/command-codec.ts";
import { type FullNodes, fullMessage } from "../full-nodes.ts";
import type { ShardLog } from "../shard-log.ts";
import type { WriteThrottle } from "../write-throttle.ts";

export interface UploadLimits {
  /** The maximum total size of the parts of a piece. It must fit into a log entry. Default 960 KiB. */
  readonly pieceBytesMax: number;
  /** The time after which an upload without renewals is dropped, in milliseconds. Default 60,000. */
  readonly timeoutMs: number;
  /**
   * Why the node cannot accept an upload. Default: it always can.
   *
   * @param addedBytes the size of the pieces that are still to be stored, as far as it is known
   * @param totalBytes the size of the upload with them
   */
  readonly refusal: (addedBytes: number, totalBytes: number) => string | undefined;
}

const DEFAULT_LIMITS: UploadLimits = {
  pieceBytesMax: 960 * 1024,
  timeoutMs: 60_000,
  refusal: () => undefined,
};

export interface UploadServiceOptions {
  readonly log: ShardLog;
  readonly consensus: Consensus;
  readonly runtime: Runtime;
  readonly uploads?: Partial<UploadLimits> | undefined;
  readonly throttle?: WriteThrottle;
  readonly fullNodes?: FullNodes | undefined;
}

export class UploadService {
  readonly #options: UploadServiceOptions;
  readonly #limits: UploadLimits;
  readonly #renewedAt = new Map<number, number>();

  constructor(options: UploadServiceOptions) {
    this.#options = options;
    this.#limits = { ...DEFAULT_LIMITS, ...options.uploads };
  }

  /** Rejects if this replica is not the leader, or if the outcome of a proposal is not known. */
  async serve(request: Extract<ShardRequest, { kind: "upload" }>): Promise<ShardResponse> {
    const { consensus, log, runtime, throttle } = this.#options;
    const { pieceBytesMax, timeoutMs } = this.#limits;
    const { upload, step, piece, parts, expectedBytes } = request;
    // The checks follow the wait, because the shard may lose its keys meanwhile.
    const admitted = step === "add" ? throttle?.admitUpload() : undefined;
    if (admitted !== undefined) await admitted;
    if (!consensus.status().isLeader) throw new Error("Another replica leads the shard");
    // A new leader may not have applied all entries yet.
    if (step === "fetch") await consensus.readBarrier();
    if (this.#isNewInEmptyShard(upload)) {
      await consensus.readBarrier();
      if (this.#isNewInEmptyShard(upload))
        return { kind: "moved", layout: log.machine.migration.state.layout! };
    }
    this.#renewedAt.set(upload, runtime.now());
    const bytes = parts.reduce((sum, { length }) => sum + length, 0);
    const held = log.machine.uploads.bytesOf(upload);
    const total = Math.max(held + bytes, expectedBytes);
    let refusal: string | undefined;
    if (bytes > pieceBytesMax)
      refusal = `Cannot upload a piece of ${bytes} bytes: the limit is ${pieceBytesMax}`;
    // UP-5: an entry that is in the log is never rejected.
    else if (total > held) refusal = this.#lackOfRoom(total - held, total);
    if (step === "add" && refusal === undefined)
      await consensus.propose(alignedEntry({ upload, piece, parts }));
    if (step === "drop") await this.#propose({ kind: "dropUpload", upload });
    const { uploads } = log.machine;
    const fetched = (step === "fetch" ? uploads.partsOf(upload, piece) : undefined) ?? [];
    return {
      kind: "upload",
      pieces: uploads.countOf(upload),
      pieceBytesMax,
      timeoutMs,
      parts: fetched,
      refusal,
    };
  }

  #lackOfRoom(addedBytes: number, totalBytes: number): string | undefined {
    const { consensus, fullNodes, log } = this.#options;
    const why = fullNodes?.refusal(consensus, addedBytes);
    return why === undefined ? this.#limits.refusal(addedBytes, totalBytes) : fullMessage(log.shard, why);
  }

  /** UP-8: a shard without keys is removed once it has no uploads, so it must not begin another. */
  #isNewInEmptyShard(upload: number): boolean {
    const { migration, uploads } = this.#options.log.machine;
    return !migration.hasKeys && uploads.countOf(upload) === 0;
  }

  /** UP-4: called regularly on every replica. */
  dropAbandoned(): void {
    const { consensus, log, runtime } = this.#options;
    const ids = consensus.status().isLeader ? log.machine.uploads.ids() : [];
    const now = runtime.now();
    for (const id of this.#renewedAt.keys()) if (!ids.includes(id)) this.#renewedAt.delete(id);
    for (const upload of ids) {
      const renewedAt = log.machine.isUploadHeld(upload) ? now : (this.#renewedAt.get(upload) ?? now);
      this.#renewedAt.set(upload, renewedAt);
      // If this fails, the next round drops the upload.
      if (now - renewedAt > this.#limits.timeoutMs)
        this.#propose({ kind: "dropUpload", upload }).catch(() => {});
    }
  }

  #propose(command: Command): Promise<unknown> {
    return this.#options.consensus.propose(encodeChecked(command));
  }
}

/** Arrow reads buffers in place only at multiples of this, and copies others. */
const ALIGNMENT = 8;
/** The tag and the length of the padding. */
const PADDING_HEAD_BYTES = 2;

/** UP-7: an entry whose largest part can be decoded without a copy. */
export function alignedEntry(piece: UploadPiece): Uint8Array {
  const offset = largestPartOffset(piece) % ALIGNMENT;
  const padding =
    offset === 0 ? undefined : new Uint8Array((2 * ALIGNMENT - PADDING_HEAD_BYTES - offset) % ALIGNMENT);
  return encodeChecked({ kind: "piece", ...piece, padding });
}

/** The offset of the largest part in an unpadded entry. Encoding it to find out would copy the parts. */
function largestPartOffset({ parts, ...numbers }: UploadPiece): number {
  // After the entry's tag and its length come the numbers, and each part with its tag and its length.
  let end = encodeCommand({ kind: "piece", ...numbers, parts: [] }).length - 2;
  let [start, largest] = [0, 0];
  for (const { length } of parts) {
    end += 1 + varintSize(length) + length;
    if (length > largest) [start, largest] = [end - length, length];
  }
  return 1 + varintSize(end) + start;
}

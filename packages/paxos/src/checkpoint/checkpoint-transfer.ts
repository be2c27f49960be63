/**
 * Receives checkpoint data from another member, chunk by chunk. A replica needs it when the log entries that
 * it lacks have already been trimmed.
 *
 * The receiver requests one chunk at a time, and after a crash resumes at the position recorded on its disk.
 * Each chunk has a checksum, as does the data as a whole. A single record makes the checkpoint current after
 * all its chunks are written (PX-10).
 */

import type { Context } from "../context.ts";
import type { StagedCheckpoint } from "../log/acceptor-storage.ts";
import { crc32c } from "../log/checksum.ts";
import type { Slot } from "../log/slot.ts";
import type { MessageOf } from "../message.ts";
import type { ReplicaId } from "../replica-id.ts";
import type { Checkpoint } from "./checkpoint.ts";

export class CheckpointTransfer {
  private readonly context: Context;
  private staged: StagedCheckpoint | undefined;
  /** The member from which chunks are requested; undefined while no transfer is in progress. */
  private source: ReplicaId | undefined;
  private requestedAt = 0;
  private requestCount = 0;
  /**
   * For each source whose chunks did not match the offered checkpoint: that checkpoint, and when it failed.
   */
  private readonly refused = new Map<ReplicaId, { readonly checkpoint: Checkpoint; readonly at: number }>();

  constructor(context: Context, staged: StagedCheckpoint | undefined) {
    this.context = context;
    this.staged = staged;
  }

  /** The received part of the checkpoint that is being fetched. */
  get progress(): StagedCheckpoint | undefined {
    return this.source === undefined ? undefined : this.staged;
  }

  get active(): boolean {
    return this.source !== undefined;
  }

  /**
   * Handles a member's offer of its checkpoint. Starts fetching the data, or resumes if part of it is already
   * here. Returns the checkpoint if all of it was received before a restart.
   */
  onOffer(from: ReplicaId, checkpoint: Checkpoint): Checkpoint | undefined {
    if (this.active && this.source !== from && this.staged!.checkpoint.slot >= checkpoint.slot)
      return undefined;
    if (this.isRefused(from, checkpoint)) return undefined;
    if (this.staged === undefined || !sameCheckpointData(this.staged.checkpoint, checkpoint)) {
      this.staged = { checkpoint, received: 0, running: 0 };
    } else if (this.source === from) {
      // This source is already in use. Only chunks count as progress, so a source that sends none is
      // abandoned.
      return undefined;
    }
    this.source = from;
    this.requestCount = 0;
    if (this.staged.received === checkpoint.size) return this.complete(this.staged);
    this.sendRequest();
    return undefined;
  }

  /**
   * Whether to reject a checkpoint that `from` has already sent corrupted. It must not replace a transfer
   * from another source. If there is no other source, it is retried after a delay.
   */
  private isRefused(from: ReplicaId, checkpoint: Checkpoint): boolean {
    const refused = this.refused.get(from);
    if (refused === undefined || !sameCheckpointData(refused.checkpoint, checkpoint)) return false;
    return this.active || this.context.now - refused.at < 2 * this.context.options.electionTimeoutTicks;
  }

  private sendRequest(): void {
    const { staged, source } = this;
    if (staged === undefined || source === undefined) return;
    this.requestedAt = this.context.now;
    this.requestCount++;
    const { slot } = staged.checkpoint;
    this.context.outbox.send(source, { kind: "fetchChunk", slot, offset: staged.received });
  }

  /** Resends an unanswered request. Abandons the source after an election timeout without a response. */
  onTick(): void {
    const { electionTimeoutTicks, retryTicks } = this.context.options;
    if (!this.active || this.context.now - this.requestedAt < retryTicks) return;
    if (this.requestCount * retryTicks >= electionTimeoutTicks) this.source = undefined;
    else this.sendRequest();
  }

  /**
   * A checkpoint at `slot` is current. A transfer up to that slot is useless, and the storage may have
   * deleted its chunks.
   */
  supersede(slot: Slot): void {
    if (this.staged !== undefined && this.staged.checkpoint.slot <= slot) this.stop();
  }

  /**
   * Stops the transfer, because the log has caught up without the checkpoint or the checkpoint is installed.
   */
  stop(): void {
    this.source = undefined;
    this.staged = undefined;
  }

  /** Handles a chunk. Returns the checkpoint once all its data has arrived and the checksum matches. */
  onChunk(from: ReplicaId, message: MessageOf<"chunk">): Checkpoint | undefined {
    const { staged } = this;
    if (staged === undefined || from !== this.source) return undefined;
    const { bytes, checkpoint, offset } = message;
    const fits = sameCheckpointData(staged.checkpoint, checkpoint) && offset === staged.received;
    if (!fits || crc32c(bytes) !== message.checksum || offset + bytes.length > checkpoint.size)
      return undefined;
    const running = crc32c(bytes, staged.running);
    this.context.outbox.record({ kind: "chunk", checkpoint, offset, bytes, running });
    this.staged = { checkpoint, received: offset + bytes.length, running };
    this.requestCount = 0;
    if (this.staged.received < checkpoint.size) {
      this.sendRequest();
      return undefined;
    }
    return this.complete(this.staged);
  }

  private complete({ checkpoint, running }: StagedCheckpoint): Checkpoint | undefined {
    if (running === checkpoint.checksum) return checkpoint;
    // Every chunk was valid but the overall checksum is wrong, so the sender's copy is corrupt. Restart, from
    // another source if there is one.
    if (this.source !== undefined) this.refused.set(this.source, { checkpoint, at: this.context.now });
    this.staged = { checkpoint, received: 0, running: 0 };
    this.source = undefined;
    return undefined;
  }
}

export function sameCheckpointData(a: Checkpoint, b: Checkpoint): boolean {
  return a.slot === b.slot && a.checksum === b.checksum && a.size === b.size && a.chain === b.chain;
}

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

/** A source gets at most this many election timeouts more for a chunk, if the last one was slow. */
const SLOW_TIMEOUTS_MAX = 16;

export class CheckpointTransfer {
  private readonly context: Context;
  private staged: StagedCheckpoint | undefined;
  /** The member from which chunks are requested; undefined while no transfer is in progress. */
  private source: ReplicaId | undefined;
  private requestedAt = 0;
  /** The tick at which the source is abandoned, unless it sends a chunk. */
  private deadline = 0;
  /** When the next chunk was first requested, from any source. */
  private awaitedSince = 0;
  /** The sources that have missed their deadline for the next chunk. On a slow link it may still arrive. */
  private readonly abandoned = new Set<ReplicaId>();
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
    if (this.abandoned.size === 0) this.awaitedSince = this.context.now;
    return this.continueFrom(from, this.staged, 0);
  }

  /** @param slowTicks how long the last chunk has taken */
  private continueFrom(
    source: ReplicaId,
    staged: StagedCheckpoint,
    slowTicks: number,
  ): Checkpoint | undefined {
    const { now, options } = this.context;
    const timeout = options.electionTimeoutTicks;
    this.source = source;
    this.deadline = now + timeout + Math.min(2 * slowTicks, SLOW_TIMEOUTS_MAX * timeout);
    if (staged.received === staged.checkpoint.size) return this.complete(staged);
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
    const { slot } = staged.checkpoint;
    this.context.outbox.send(source, { kind: "fetchChunk", slot, offset: staged.received });
  }

  /** Resends an unanswered request. Abandons the source at its deadline. */
  onTick(): void {
    const { now, options } = this.context;
    if (this.source === undefined || now - this.requestedAt < options.retryTicks) return;
    if (now < this.deadline) this.sendRequest();
    else {
      this.abandoned.add(this.source);
      this.source = undefined;
    }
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
    this.abandoned.clear();
  }

  /** Handles a chunk. Returns the checkpoint once all its data has arrived and the checksum matches. */
  onChunk(from: ReplicaId, message: MessageOf<"chunk">): Checkpoint | undefined {
    const { staged } = this;
    if (staged === undefined || (from !== this.source && !this.abandoned.has(from))) return undefined;
    const { bytes, checkpoint, offset } = message;
    const fits = sameCheckpointData(staged.checkpoint, checkpoint) && offset === staged.received;
    if (!fits || crc32c(bytes) !== message.checksum || offset + bytes.length > checkpoint.size)
      return undefined;
    const running = crc32c(bytes, staged.running);
    this.context.outbox.record({ kind: "chunk", checkpoint, offset, bytes, running });
    this.staged = { checkpoint, received: offset + bytes.length, running };
    const slowTicks = this.context.now - this.awaitedSince;
    this.awaitedSince = this.context.now;
    this.abandoned.clear();
    return this.continueFrom(from, this.staged, slowTicks);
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

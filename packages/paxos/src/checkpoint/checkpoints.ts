/**
 * Manages the current checkpoint of a replica. The state machine produces its data, or a peer sends it. The
 * replica offers the checkpoint to peers that need log entries which have already been trimmed.
 *
 * A single record makes a new checkpoint current and trims the log below it, so after a crash the disk has
 * either the old state or the new one (PX-9, PX-10).
 */

import type { Context } from "../context.ts";
import type { WriteId } from "../effect.ts";
import { invariant } from "../errors.ts";
import { crc32c } from "../log/checksum.ts";
import { NO_SLOT, type Slot } from "../log/slot.ts";
import type { ReplicaId } from "../replica-id.ts";
import type { Acceptor } from "../replication/acceptor.ts";
import type { CatchUp } from "../replication/catch-up.ts";
import type { Learner } from "../replication/learner.ts";
import type { Checkpoint } from "./checkpoint.ts";
import { trimmedBelow } from "./checkpoint-pace.ts";
import type { CheckpointTransfer } from "./checkpoint-transfer.ts";

export interface CheckpointRoles {
  readonly context: Context;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly checkpointTransfer: CheckpointTransfer;
  readonly catchUp: CatchUp;
}

export class Checkpoints {
  private readonly roles: CheckpointRoles;
  private readonly context: Context;
  private readonly learner: Learner;
  private readonly beforeRestore: () => void;
  private current: Checkpoint | undefined;
  /** The write that makes `current` the current checkpoint on disk. */
  private adoptedBy = 0 as WriteId;
  /** Once this write is durable, `current` replaces the state machine. */
  private restoreAfter: WriteId | undefined;

  /** @param beforeRestore called before a received checkpoint replaces the state. */
  constructor(roles: CheckpointRoles, recovered: Checkpoint | undefined, beforeRestore: () => void) {
    this.roles = roles;
    this.context = roles.context;
    this.learner = roles.learner;
    this.current = recovered;
    this.beforeRestore = beforeRestore;
  }

  get slot(): Slot {
    return this.current?.slot ?? NO_SLOT;
  }

  /**
   * Offers the current checkpoint to a peer once its record is durable. Until then its data cannot be read,
   * and a crash could undo it.
   */
  offer(to: ReplicaId): void {
    const { current: checkpoint } = this;
    const { decided } = this.learner;
    if (checkpoint !== undefined && this.context.outbox.durable >= this.adoptedBy)
      this.context.outbox.send(to, { kind: "checkpointOffer", checkpoint, decided });
  }

  /** A peer requests a chunk of the checkpoint at `slot`. */
  onFetchChunk(from: ReplicaId, slot: Slot, offset: number): void {
    if (this.current?.slot !== slot) {
      this.offer(from);
      return;
    }
    const { chunkBytes: length } = this.context.options;
    this.context.outbox.emit({ kind: "readChunk", to: from, slot, offset, length });
  }

  onChunkRead(to: ReplicaId, slot: Slot, offset: number, bytes: Uint8Array | undefined): void {
    const { current: checkpoint } = this;
    if (checkpoint?.slot !== slot) this.offer(to);
    else if (bytes !== undefined)
      this.context.outbox.send(to, { kind: "chunk", checkpoint, offset, bytes, checksum: crc32c(bytes) });
    // Without bytes no response is sent, and the peer tries another member. A new offer would only trigger
    // the same request again.
  }

  /** The state machine has stored checkpoint data at `slot`. */
  onTaken(slot: Slot, size: number, checksum: number): void {
    const checkpoint = this.learner.checkpointOf(slot, size, checksum);
    if (checkpoint === undefined || slot <= this.slot) return;
    const { log, options } = this.context;
    const { voters, learners } = checkpoint.configuration;
    // Startup reads the retained log, which only other replicas need.
    const isAlone = voters.length + learners.length === 1;
    this.adopt(checkpoint, isAlone ? slot : trimmedBelow(log, slot, size, options));
  }

  /** Makes a fully received checkpoint current. It then replaces the state of the state machine. */
  install(checkpoint: Checkpoint | undefined): void {
    if (checkpoint === undefined) return;
    this.roles.checkpointTransfer.stop();
    this.roles.catchUp.onCheckpoint();
    if (checkpoint.slot <= this.learner.applied) return;
    this.beforeRestore();
    this.learner.beginRestore(checkpoint);
    this.adopt(checkpoint, checkpoint.slot);
    this.restoreAfter = this.context.outbox.barrier;
  }

  private adopt(checkpoint: Checkpoint, trimmed: Slot): void {
    invariant(trimmed <= checkpoint.slot, "PX-9", "the log is never trimmed past the checkpoint");
    this.context.outbox.record({ kind: "checkpoint", checkpoint, trimmed });
    this.current = checkpoint;
    this.adoptedBy = this.context.outbox.barrier;
    this.roles.checkpointTransfer.supersede(checkpoint.slot);
    this.roles.acceptor.forget(checkpoint.slot);
    this.context.log.trim(trimmed);
  }

  onPersisted(): void {
    const { outbox } = this.context;
    if (this.restoreAfter === undefined || outbox.durable < this.restoreAfter || this.current === undefined)
      return;
    this.restoreAfter = undefined;
    outbox.emit({ kind: "restore", checkpoint: this.current });
  }

  assertOrder(): void {
    const { applied, decided, restoring } = this.learner;
    const at = this.slot;
    invariant(
      this.context.log.trimmed <= at || at === NO_SLOT,
      "PX-9",
      "the log is trimmed past the checkpoint",
    );
    invariant(restoring || at <= applied, "PX-9", "the checkpoint is past the applied index");
    invariant(applied <= decided, "PX-9", "the applied index is past the decided index");
  }
}

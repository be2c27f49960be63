/**
 * Decides when a replica writes a checkpoint and which entries are retained with it. The leader writes
 * checkpoints. If it does not, another replica does at twice the threshold.
 */
import type { LogApplication } from "@khonsu/cluster";
import type { Applier } from "./applier.ts";
import type { EtcdCheckpoints } from "./checkpoints.ts";

/** When a group writes a checkpoint. */
export interface CheckpointLimits {
  /** The number of commands after which a checkpoint is written. Default 65,536. */
  readonly checkpointCommands: number;
  /**
   * The bytes of entries after which a checkpoint is written, or the size of the last checkpoint if that is
   * larger. Default 64 MiB.
   */
  readonly checkpointBytes: number;
  /**
   * The number of entries retained for slightly lagging replicas. They take at most a quarter of
   * `checkpointBytes`. Default 8192.
   */
  readonly retainEntries: number;
}

export interface CheckpointingOptions {
  readonly limits: CheckpointLimits;
  readonly application: LogApplication;
  readonly applier: Applier;
  readonly checkpoints: EtcdCheckpoints;
  /** The name of the replica in the log. */
  readonly writer: string;
  readonly isLeader: () => boolean;
  /** Receives the error if a checkpoint could not be written. The entries are retained until the next one. */
  readonly onFailure: (error: unknown) => void;
}

export class Checkpointing {
  readonly #options: CheckpointingOptions;
  /** The commands and bytes since the last checkpoint by any replica. */
  #since = { commands: 0, bytes: 0 };
  #rebuiltAtCheckpoint = 0;
  /** The sizes of the last entries that were applied, in order. */
  #sizes: number[] = [];
  #saving: Promise<void> | undefined = undefined;

  constructor(options: CheckpointingOptions) {
    this.#options = options;
  }

  /** Called after each entry. */
  onApplied(commands: number, bytes: number): void {
    const { retainEntries } = this.#options.limits;
    this.#since.commands += commands;
    this.#since.bytes += bytes;
    this.#sizes.push(bytes);
    if (this.#sizes.length > 2 * retainEntries + 1000) this.#sizes = this.#sizes.slice(-retainEntries - 1);
    if (this.#saving !== undefined || !this.#isDue) return;
    this.#saving = this.#save().finally(() => {
      this.#saving = undefined;
    });
  }

  /** Called when this replica or another has written a checkpoint. */
  onWritten(): void {
    this.#rebuiltAtCheckpoint = this.#rebuiltBytes;
    this.#since = { commands: 0, bytes: 0 };
  }

  /** Called after a checkpoint has replaced the state. */
  onRestored(): void {
    this.onWritten();
    this.#sizes = [];
  }

  /** Resolves once no checkpoint is in progress. */
  async ended(): Promise<void> {
    await this.#saving;
  }

  get #rebuiltBytes(): number {
    return this.#options.application.rebuiltBytes?.() ?? 0;
  }

  get #isDue(): boolean {
    const { checkpoints, isLeader, limits } = this.#options;
    const timeouts = isLeader() ? 1 : 2;
    const { commands } = this.#since;
    const bytes = this.#since.bytes + this.#rebuiltBytes - this.#rebuiltAtCheckpoint;
    // A large checkpoint is not rewritten for a few commands.
    const hasMany = commands >= timeouts * limits.checkpointCommands && bytes * 16 >= checkpoints.bytes;
    return hasMany || bytes >= timeouts * Math.max(limits.checkpointBytes, checkpoints.bytes);
  }

  async #save(): Promise<void> {
    const { applier, application, checkpoints, onFailure, writer } = this.#options;
    const { applied, position } = applier;
    // Another replica's checkpoint may be newer than the state applied here.
    this.onWritten();
    if (position.number <= checkpoints.entry) return;
    const name = `${String(position.number).padStart(16, "0")}-${writer}`;
    const state = { applied, position, remainder: applier.save(), checkpointData: application.save() };
    await checkpoints.write(name, state, this.#firstKept(position.number)).catch(onFailure);
  }

  /** The first entry to retain. The last entry is always retained. */
  #firstKept(last: number): number {
    const { checkpointBytes, retainEntries } = this.#options.limits;
    let room = checkpointBytes / 4;
    let kept = 0;
    for (const bytes of this.#sizes.slice(0, -1).reverse()) {
      room -= bytes;
      if (room < 0 || kept === retainEntries) break;
      kept++;
    }
    return last - kept;
  }
}

/**
 * Decides when a replica writes a checkpoint, and which entries stay beside it. The leader writes them. If it
 * does not, another replica does after twice the time.
 */
import type { LogApplication } from "@khonsu/cluster";
import type { Applier } from "./applier.ts";
import type { EtcdCheckpoints } from "./checkpoints.ts";

/** When a group writes a checkpoint. */
export interface CheckpointLimits {
  /** Commands after which a checkpoint is written. Default 65,536. */
  readonly checkpointCommands: number;
  /** Bytes of entries after which one is written, or as many as the last image has. Default 64 MiB. */
  readonly checkpointBytes: number;
  /**
   * Entries that stay for replicas that lag a little. They take at most a quarter of `checkpointBytes`.
   * Default 8192.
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
  /** Receives the error if a checkpoint could not be written. The entries stay until the next one. */
  readonly onFailure: (error: unknown) => void;
}

export class Checkpointing {
  readonly #options: CheckpointingOptions;
  /** The commands and bytes since the last checkpoint of this replica, or of another. */
  #since = { commands: 0, bytes: 0 };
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

  get #isDue(): boolean {
    const { checkpoints, isLeader, limits } = this.#options;
    const timeouts = isLeader() ? 1 : 2;
    const { bytes, commands } = this.#since;
    // A large image is not written again for a few commands.
    const hasMany = commands >= timeouts * limits.checkpointCommands && bytes * 16 >= checkpoints.bytes;
    return hasMany || bytes >= timeouts * Math.max(limits.checkpointBytes, checkpoints.bytes);
  }

  async #save(): Promise<void> {
    const { applier, application, checkpoints, onFailure, writer } = this.#options;
    const { applied, position } = applier;
    // A checkpoint of another replica may be newer than what was applied here.
    this.onWritten();
    if (position.number <= checkpoints.entry) return;
    const name = `${String(position.number).padStart(16, "0")}-${writer}`;
    const state = { applied, position, remainder: applier.save(), image: application.save() };
    await checkpoints.write(name, state, this.#firstKept(position.number)).catch(onFailure);
  }

  /** The first entry that stays. The last one always does. */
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

/**
 * A replicated log for an application. It proposes each command until it is decided, even if the leader
 * changes.
 *
 * The log is a client of its Paxos group. It generates a client id, numbers its commands and stays within the
 * session window (duty 9 of the README), so a command that is proposed again after a rejection is applied
 * once (PX-15).
 *
 * Every command terminates: it is applied, rejected permanently, or times out after `proposeMs`. A command
 * that timed out may still be applied later, once.
 */

import { refusal } from "../errors.ts";
import type { Configuration, MembershipChange } from "../membership/configuration.ts";
import type { Envelope } from "../message.ts";
import { DEFAULT_LIMITS } from "../options.ts";
import { nodeOf, type ReplicaId } from "../replica-id.ts";
import type { Status } from "../status.ts";
import { Driver, type DriverOptions } from "./driver.ts";
import { LogAdmin } from "./log-admin.ts";
import { PendingProposal, type PursuitContext } from "./pending-proposal.ts";
import { RefusedError } from "./waiting.ts";

export interface ReplicatedLogOptions extends DriverOptions {
  /**
   * Returns a random number in [0, 1). It is used for the client id, which must differ from run to run, and
   * for the jitter of retry delays.
   */
  readonly random: () => number;
  /** How long a command is retried after retryable rejections, in milliseconds. Default 5,000. */
  readonly proposeMs?: number;
  /** How many commands may wait while the session window is full. Default 8192. */
  readonly waitingMax?: number;
}

/** The part of a log's status that is needed for routing. `describe` returns all of it. */
export interface ReplicatedLogStatus {
  readonly isLeader: boolean;
  /** The node of the leader, if it is known. */
  readonly leader: number | undefined;
  readonly applied: number;
  /** Whether the application is working through a backlog of entries, or restoring a checkpoint. */
  readonly isReplaying?: boolean;
}

const PROPOSE_MS = 5000;
const WAITING_MAX = 8192;

export class ReplicatedLog {
  /** Lists and changes the members of the log. */
  readonly admin: LogAdmin;
  readonly #driver: Driver;
  readonly #options: ReplicatedLogOptions;
  readonly #pursuits: PursuitContext;
  readonly #window: number;
  readonly #client: number;
  #sequence = 0;
  /** 1 for each sequence that is still unanswered, modulo the window. `#oldest` is not above any of them. */
  readonly #pending: Uint8Array;
  #oldest = 1;
  /**
   * Commands that wait for room in the session window, in order. Each gets its sequence when there is room,
   * or when the log closes.
   */
  readonly #waiting: ((sequence: number) => void)[] = [];
  readonly #pauses = new Set<() => void>();
  #isClosed = false;

  private constructor(driver: Driver, options: ReplicatedLogOptions) {
    this.#driver = driver;
    this.admin = new LogAdmin(driver);
    this.#options = options;
    this.#window = options.replica.sessionWindow ?? DEFAULT_LIMITS.sessionWindow;
    this.#pending = new Uint8Array(this.#window);
    this.#client = Math.floor(options.random() * 2 ** 52);
    this.#pursuits = this.#pursuitContext();
  }

  #pursuitContext(): PursuitContext {
    const { clock, proposeMs = PROPOSE_MS, random } = this.#options;
    const isClosed = (): boolean => this.#isClosed;
    return {
      driver: this.#driver,
      clock,
      random,
      proposeMs,
      pauses: this.#pauses,
      get isClosed() {
        return isClosed();
      },
      ended: (sequence) => {
        this.#pending[sequence % this.#window] = 0;
        if (this.#waiting.length > 0) this.#admit();
      },
    };
  }

  /** Recovers the disk, restores the application from it and starts the replica. */
  static async open(options: ReplicatedLogOptions): Promise<ReplicatedLog> {
    return new ReplicatedLog(await Driver.open(options), options);
  }

  /** Handles a message for this replica. The caller passes in every incoming message. */
  receive(envelope: Envelope): void {
    this.#driver.receive(envelope);
  }

  /**
   * Resolves once the command is decided and applied, with the application's result. The result is undefined
   * if this replica did not apply the command itself, for example because a checkpoint contained it.
   * @throws RefusedError With `KHONSU_COMMAND_TOO_LARGE` the command is not applied. Nor is it with
   * `KHONSU_OVERLOADED` or `KHONSU_REPLICA_STOPPED` if it was not proposed yet. After any other error it may
   * be applied later, once.
   */
  propose(command: Uint8Array): Promise<unknown> {
    const isFree = this.#waiting.length === 0 && this.#hasRoom;
    return isFree ? this.#pursue(this.#take(), command) : this.#proposeLater(command);
  }

  async #proposeLater(command: Uint8Array): Promise<unknown> {
    if (this.#waiting.length >= (this.#options.waitingMax ?? WAITING_MAX)) {
      throw new RefusedError(
        refusal("KHONSU_OVERLOADED", "Cannot propose: too many commands wait", undefined),
      );
    }
    const sequence = await new Promise<number>((resolve) => this.#waiting.push(resolve));
    return this.#pursue(sequence, command);
  }

  /** Whether the next sequence is within the session window of the oldest unanswered one. */
  get #hasRoom(): boolean {
    while (this.#oldest <= this.#sequence && this.#pending[this.#oldest % this.#window] === 0) this.#oldest++;
    return this.#sequence + 1 - this.#oldest < this.#window;
  }

  #take(): number {
    this.#pending[++this.#sequence % this.#window] = 1;
    return this.#sequence;
  }

  #pursue(sequence: number, command: Uint8Array): Promise<unknown> {
    return new Promise((resolve, reject) => {
      new PendingProposal(
        this.#pursuits,
        { client: this.#client, sequence, command },
        { resolve, reject },
      ).begin();
    });
  }

  /**
   * Assigns sequences to waiting commands in order, while there is room. Once the log is closed all of them
   * get one, so that they are rejected.
   */
  #admit(): void {
    while (this.#waiting.length > 0 && (this.#hasRoom || this.#isClosed))
      this.#waiting.shift()!(this.#take());
  }

  /**
   * Resolves once everything that was decided before the call is applied here. It does not retry, because
   * another replica may respond sooner.
   * @throws RefusedError `KHONSU_OVERLOADED`, `KHONSU_NOT_LEADER` or `KHONSU_REPLICA_STOPPED`.
   */
  async readBarrier(): Promise<void> {
    await this.#driver.readBarrier();
  }

  /** Resolves once the writes so far are durable, such as the identity of a new replica. */
  flush(): Promise<void> {
    return this.#driver.flush();
  }

  status(): ReplicatedLogStatus {
    const { applied, leader, leading, replaying } = this.#driver.brief();
    const node = leader === undefined ? undefined : nodeOf(leader);
    return { isLeader: leading, leader: node, applied, isReplaying: replaying };
  }

  /** Like `Driver.unappliedCount`. */
  unappliedCount(): number {
    return this.#driver.unappliedCount();
  }

  /** The complete status, for operators and metrics. */
  describe(): Status {
    return this.#driver.status();
  }

  /** Like `Driver.transferLeadership`. */
  transferLeadership(to: ReplicaId): Promise<void> {
    return this.#driver.transferLeadership(to);
  }

  /** Like `Driver.changeMembership`. */
  changeMembership(change: MembershipChange): Promise<Configuration> {
    return this.#driver.changeMembership(change);
  }

  /** Like `Driver.checkpointBeforeClose`. */
  checkpointBeforeClose(): Promise<void> {
    return this.#driver.checkpointBeforeClose();
  }

  /**
   * Stops the replica, as a crash would, after the write in progress. Waiting commands are rejected. The
   * storage stays open.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const end of [...this.#pauses]) end();
    this.#admit();
    await this.#driver.close();
  }
}

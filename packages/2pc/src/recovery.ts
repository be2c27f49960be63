/**
 * Finds transactions that stay unfinished at a participant for too long, and reports when a new coordinator
 * has to finish them. A prepared transaction is in doubt: its coordinator may have crashed, or the decision
 * may have been lost. A commit at home that a participant has not acknowledged may be unknown to that
 * participant. The new coordinator starts by querying home for the outcome.
 *
 * TP-11: recovery repeats this until the transaction is finished, so no outage outlasts its cause.
 */
import { Jitter } from "./jitter.ts";
import { checkedTicks } from "./options.ts";
import type { ParticipantId, TransactionId } from "./transaction-id.ts";
import { TransactionMap } from "./transaction-map.ts";

/** A transaction for which the caller has to start a coordinator with `begin("recovery")`. */
export interface Rescue {
  readonly id: TransactionId;
  /** Home, and the participants that are known to need the outcome, in ascending order. */
  readonly participants: readonly ParticipantId[];
}

export const DEFAULT_RECOVERY_DELAY_TICKS = 150;

export interface RecoveryOptions {
  /**
   * The seed of the random delays. Different seeds keep nodes from recovering the same transaction at the
   * same time.
   */
  readonly seed: number;
  /**
   * How long a transaction may be unfinished at a participant before recovery starts a coordinator for it, in
   * ticks. Default: 150.
   */
  readonly recoveryDelayTicks?: number | undefined;
}

/** The part of an `OutcomeTable` that recovery watches. */
export interface Unfinished {
  unfinished(): Iterable<
    | {
        readonly state: "prepared";
        readonly id: TransactionId;
        readonly participants: readonly ParticipantId[];
      }
    | {
        readonly state: "committed";
        readonly id: TransactionId;
        readonly unacknowledged: readonly ParticipantId[];
      }
  >;
}

/** The maximum ratio of tracked to unfinished transactions. */
const FINISHED_KEPT = 4;

/**
 * Watches the table of one participant. Run it where the participant can append, such as on the leader of a
 * replicated log.
 */
export class Recovery {
  readonly #table: Unfinished;
  readonly #delayTicks: number;
  readonly #jitter: Jitter;
  #now = 0;
  /** The tick at which each unfinished transaction is due. */
  #due = new TransactionMap<number>();

  /** @throws RangeError if an option is out of range */
  constructor(table: Unfinished, options: RecoveryOptions) {
    const { seed, recoveryDelayTicks = DEFAULT_RECOVERY_DELAY_TICKS } = options;
    this.#table = table;
    this.#delayTicks = checkedTicks("recoveryDelayTicks", recoveryDelayTicks);
    this.#jitter = new Jitter(seed);
  }

  /**
   * Whether there was no unfinished transaction at the last tick. The caller may skip ticks until there is
   * one.
   */
  get isIdle(): boolean {
    return this.#due.size === 0;
  }

  /** The transactions that are due at this tick. One that stays unfinished is due again after the delay. */
  tick(): readonly Rescue[] {
    this.#now += 1;
    const rescues: Rescue[] = [];
    let count = 0;
    for (const entry of this.#table.unfinished()) {
      count++;
      const { id } = entry;
      const known = this.#due.get(id);
      const at = known ?? this.#later();
      if (known === undefined) this.#due.set(id, at);
      if (at > this.#now) continue;
      const others = entry.state === "prepared" ? entry.participants : [id.home, ...entry.unacknowledged];
      rescues.push({ id, participants: [...others].sort((a, b) => a - b) });
      this.#due.set(id, this.#later());
    }
    // Finished transactions are pruned periodically, and immediately when no unfinished one is left.
    if (count === 0 ? !this.isIdle : this.#due.size > FINISHED_KEPT * count) this.#forgetFinished();
    return rescues;
  }

  #forgetFinished(): void {
    const due = new TransactionMap<number>();
    for (const { id } of this.#table.unfinished()) due.set(id, this.#due.get(id)!);
    this.#due = due;
  }

  #later(): number {
    return this.#now + this.#jitter.around(this.#delayTicks);
  }
}

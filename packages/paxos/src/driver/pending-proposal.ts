/**
 * Proposes one command of a `ReplicatedLog` until it is applied, rejected permanently, or timed out. The
 * driver notifies this object directly, so a command costs only one promise.
 */
import type { Proposal } from "../log/entry.ts";
import type { Driver } from "./driver.ts";
import type { DriverClock } from "./interfaces.ts";
import { type ProposalOutcome, RefusedError, type Waiter } from "./waiting.ts";

/**
 * The initial and maximum delay before a command is proposed again, in milliseconds. The delay doubles each
 * time.
 */
const PAUSE_MS = { first: 5, longest: 200 };

export interface PursuitContext {
  readonly driver: Pick<Driver, "submit">;
  readonly clock: DriverClock;
  readonly random: () => number;
  readonly proposeMs: number;
  readonly isClosed: boolean;
  /** Functions that cut the current delays short when the log closes. */
  readonly pauses: Set<() => void>;
  /** Called when the command has finished for any reason, before its promise settles. */
  ended(sequence: number): void;
}

export class PendingProposal implements Waiter<ProposalOutcome> {
  private readonly context: PursuitContext;
  private readonly proposal: Proposal;
  private readonly deadline: number;
  private readonly done: Waiter<unknown>;
  private pauseMs = PAUSE_MS.first;

  constructor(context: PursuitContext, proposal: Proposal, done: Waiter<unknown>) {
    this.context = context;
    this.proposal = proposal;
    this.deadline = context.clock.now() + context.proposeMs;
    this.done = done;
  }

  begin(): void {
    this.context.driver.submit(this.proposal, this);
  }

  resolve({ result }: ProposalOutcome): void {
    this.context.ended(this.proposal.sequence);
    this.done.resolve(result);
  }

  reject(error: Error): void {
    const { clock, isClosed } = this.context;
    const mayHelp = error instanceof RefusedError && error.retryable && !isClosed;
    if (mayHelp && clock.now() < this.deadline) {
      this.pause();
      return;
    }
    this.context.ended(this.proposal.sequence);
    this.done.reject(error);
  }

  /** Proposes the command again after a random delay, or when the log closes. */
  private pause(): void {
    const { clock, pauses, random } = this.context;
    const end = () => {
      pauses.delete(end);
      cancel();
      this.begin();
    };
    const cancel = clock.after(this.pauseMs * (0.1 + 0.9 * random()), end);
    pauses.add(end);
    this.pauseMs = Math.min(2 * this.pauseMs, PAUSE_MS.longest);
  }
}

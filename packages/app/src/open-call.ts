/** AP-10: a call on the client's side, from when it is made until it has a final reply. */
import { CallError } from "./errors.ts";
import { errorCodeOf } from "./reply.ts";

export interface Attempt {
  readonly address: string;
  readonly name: string;
  readonly args: string | undefined;
  readonly id: string;
  readonly token: string | undefined;
  readonly timeoutMs: number;
  /** The connection notes here what the node says about the call before its reply. */
  readonly call: Pick<OpenCall, "hasOverlapped" | "isQuery">;
}

/** Why an attempt has no reply, although a node may have received it. */
export interface Doubt {
  readonly cause: unknown;
}

/** @param reply `KHONSU_UNAVAILABLE` if there is a doubt */
export type AttemptListener = (reply: string, doubt?: Doubt) => void;

/** The way to one node. */
export interface Connection {
  /** Calls `listener` once, within the attempt's timeout, and never at once. */
  send(attempt: Attempt, listener: AttemptListener): void;
  /**
   * AP-24: calls `listener` once the mutations that have to follow a refused one have had their replies too,
   * or the connection has ended. It is never called at once.
   */
  resume(listener: () => void): void;
}

export class OpenCall {
  readonly name: string;
  readonly args: string | undefined;
  /** By the runtime's clock. */
  readonly deadline: number;
  /** The final reply. Rejects with `KHONSU_IN_DOUBT`, or with the error of the token's function. */
  readonly reply: Promise<string>;
  id = "";
  /** The correction of the clock by which the id was made. */
  clockOffsetMs: number | undefined = undefined;
  token: string | undefined = undefined;
  hasToken = false;
  /** The client's present connection, while an attempt on it has no reply. */
  sentOn: Connection | undefined = undefined;
  /** The connection that has brought the outcome. */
  repliedOn: Connection | undefined = undefined;
  /** The attempts without a reply, on all connections. */
  attemptCount = 0;
  lastAttempt = 0;
  /** How many nodes have lacked the function. */
  unknownCount = 0;
  /** How many of its tokens have been refused. */
  refusedCount = 0;
  lastReply: string | undefined = undefined;
  doubt: Doubt | undefined = undefined;
  /** Whether results of subscriptions may include the call before its reply (AP-26). */
  hasOverlapped = false;
  /** Whether a node has said so (AP-57). The client itself has only the names of the functions. */
  isQuery = false;
  isEnded = false;
  #resolve!: (reply: string) => void;
  #reject!: (error: unknown) => void;

  constructor(name: string, args: string | undefined, deadline: number) {
    this.name = name;
    this.args = args;
    this.deadline = deadline;
    this.reply = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  get mayBeApplied(): boolean {
    return !this.isQuery && (this.doubt !== undefined || this.attemptCount > 0);
  }

  finish(reply: string, connection: Connection): void {
    this.repliedOn ??= connection;
    this.isEnded = true;
    this.#resolve(reply);
  }

  /** Reports a refusal only if no attempt may have been applied. */
  giveUp(reply: string): void {
    if (this.isEnded) return;
    this.isEnded = true;
    const message = `The call of ${this.name} may have been applied. The last attempt ended with`;
    if (!this.mayBeApplied) this.#resolve(reply);
    else
      this.#reject(
        new CallError("KHONSU_IN_DOUBT", `${message} ${errorCodeOf(reply)}`, undefined, this.doubt?.cause),
      );
  }

  fail(error: unknown): void {
    this.isEnded = true;
    this.#reject(error);
  }
}

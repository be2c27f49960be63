/**
 * Records what each attempt of each transaction read and wrote, its snapshot, and how it ended. The bodies of
 * a workload run unchanged. Their transactions are begun and committed manually, so that the recorder sees
 * every error. It retries aborted attempts as `transact` does.
 */
import type { OpenTransaction, TransactionContext, TransactOptions } from "@khonsu/core";
import type { TransactionStore } from "../workloads/workload.ts";
import type { AbortCause, Attempt } from "./attempt.ts";
import { recording } from "./recording.ts";

/** A store whose transactions are begun manually: an embedded store, or a session of a cluster. */
export interface Manual {
  begin(options: TransactOptions): Begun;
  /** How long to wait before an attempt, in milliseconds. The first attempt has number 0. */
  pauseBefore(attempt: number): number;
}

export interface Begun {
  readonly tx: OpenTransaction;
  /** The transaction's snapshot. It is known once the transaction has ended. */
  readonly snapshot: () => number;
}

export class Recorder {
  /** The attempts in the order in which they ended. */
  readonly attempts: Attempt[] = [];
  #time = 0;

  /** A store that records its transactions as ones of `kind`. */
  storeFor(manual: Manual, kind: string): TransactionStore {
    return { transact: (body, options = {}) => this.#transact(manual, kind, body, options) };
  }

  async #transact<R>(
    manual: Manual,
    kind: string,
    body: (tx: TransactionContext) => Promise<R>,
    options: TransactOptions,
  ): Promise<R> {
    for (let number = 0; ; number++) {
      await pause(number === 0 ? 0 : manual.pauseBefore(number));
      const { tx, snapshot } = manual.begin(options);
      const attempt = newAttempt(kind);
      try {
        const result = await body(recording(tx, attempt));
        attempt.sent = this.#time++;
        attempt.committedAt = await tx.commit();
        this.#end(attempt, snapshot());
        return result;
      } catch (error) {
        tx.rollback();
        const cause = causeOf(error);
        if (cause === undefined) throw error;
        attempt.abortedBy = cause;
        this.#end(attempt, snapshot());
      }
    }
  }

  #end(attempt: Attempt, snapshot: number): void {
    attempt.snapshot = snapshot;
    attempt.ended = this.#time++;
    this.attempts.push(attempt);
  }
}

function newAttempt(kind: string): Attempt {
  return {
    kind,
    snapshot: -1,
    reads: new Set(),
    ranges: [],
    writes: new Set(),
    sent: -1,
    ended: -1,
    committedAt: undefined,
    abortedBy: undefined,
  };
}

/** The cause of an abort; undefined if another attempt would not help. */
function causeOf(error: unknown): AbortCause | undefined {
  if (!(error instanceof Error) || !("code" in error && "retryable" in error)) return undefined;
  const { code, retryable } = error;
  if (typeof code !== "string" || retryable !== true) return undefined;
  const [conflict] = "conflicts" in error && Array.isArray(error.conflicts) ? error.conflicts : [];
  return { code, kind: conflict?.kind ?? kindWithoutKey(code) };
}

function kindWithoutKey(code: string): AbortCause["kind"] {
  if (code === "KHONSU_WRITE_CONFLICT") return "busy";
  return code === "KHONSU_SERIALIZATION_FAILURE" ? "validation" : "other";
}

async function pause(milliseconds: number): Promise<void> {
  if (milliseconds > 0) await new Promise((resolve) => setTimeout(resolve, milliseconds));
}

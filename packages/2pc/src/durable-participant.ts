/**
 * A participant with its own log, such as a store that takes part in transactions with other stores. Each
 * request becomes a record. The record is applied once it is durable and the response is sent afterwards, so
 * a crash cannot invalidate a response. Requests that arrive during a write are written together in the next
 * one.
 */
import type { DecisionLog } from "./decision-log.ts";
import type { LogRecord, Request } from "./message.ts";
import type { Certify, Change, TableCheckpoint } from "./outcome-entry.ts";
import { OutcomeTable } from "./outcome-table.ts";
import { checkExpiry, checkRequest } from "./request-check.ts";
import type { Status } from "./status.ts";
import type { ParticipantId, Timestamp, TransactionId } from "./transaction-id.ts";
import type { Vote } from "./vote.ts";

/**
 * The participant's store. It is held in memory and rebuilt from the log on open, so it must be
 * deterministic: the same calls in the same order must produce the same state, without clocks or random
 * numbers.
 */
export interface ParticipantStore<P, V, R, S> {
  /**
   * Votes on a request, given all earlier changes. Must not change the store.
   *
   * @param votes the merged votes of all other participants if this store is home and votes last. A yes vote
   * merges them with its own value.
   */
  certify(request: P, id: TransactionId, votes: V | undefined): Vote<V, R>;
  /**
   * Locks, installs or releases the resources of a request. Must not fail, so `certify` has to detect every
   * conflict.
   */
  change(change: Change<P, V>): void;
  /** The whole state for `restore`, including held locks, as data that the log can store. */
  save(): S;
  /** Restores a saved state. Called at most once, before all other methods. */
  restore(saved: S): void;
}

/** A record in the log of a durable participant. */
export type DurableRecord<P, V, R, S> =
  | LogRecord<P, V, R>
  | { readonly kind: "checkpoint"; readonly table: TableCheckpoint<P, V, R>; readonly store: S };

interface Waiting<P, V, R> {
  readonly record: LogRecord<P, V, R>;
  readonly resolve: (status: Status<V, R>) => void;
  readonly reject: (cause: unknown) => void;
}

export class DurableParticipant<P, V, R, S> {
  readonly #log: DecisionLog<DurableRecord<P, V, R, S>>;
  readonly #store: ParticipantStore<P, V, R, S>;
  #table: OutcomeTable<P, V, R>;
  #queue: Waiting<P, V, R>[] = [];
  /** The requests that are being written. */
  #batch: Waiting<P, V, R>[] = [];
  /** Settles when the last requested write has ended. Only one write runs at a time. */
  #tail: Promise<void> = Promise.resolve();
  #failure: { readonly cause: unknown } | undefined;

  private constructor(
    self: ParticipantId,
    log: DecisionLog<DurableRecord<P, V, R, S>>,
    store: ParticipantStore<P, V, R, S>,
  ) {
    this.#log = log;
    this.#store = store;
    this.#table = this.#newTable(self);
  }

  /**
   * Opens a participant, and replays its log into the store, which must be empty.
   *
   * @throws the error of the log if it cannot be read; InvariantViolation if the log belongs to another
   *   participant
   */
  static async open<P, V, R, S>(
    self: ParticipantId,
    log: DecisionLog<DurableRecord<P, V, R, S>>,
    store: ParticipantStore<P, V, R, S>,
  ): Promise<DurableParticipant<P, V, R, S>> {
    const participant = new DurableParticipant(self, log, store);
    for (const record of await log.read()) participant.#apply(record);
    return participant;
  }

  /** The outcome table, for `Recovery`. It contains only durable state. */
  get table(): OutcomeTable<P, V, R> {
    return this.#table;
  }

  /**
   * Executes a request and returns the response. Rejects with the cause if the log or the store has failed.
   * Whether the request took effect is known only after the participant has been reopened.
   *
   * @throws RangeError if the request is not valid for this participant; see `checkRequest`
   */
  async handle(request: Request<P, V, R>): Promise<Status<V, R>> {
    checkRequest(this.#table.self, request);
    if (this.#failure !== undefined) throw this.#failure.cause;
    if (request.kind === "inquire") return this.#table.statusOf(request.id);
    return this.#enqueue(request);
  }

  /**
   * Raises the expiry threshold. Ids with a start timestamp up to it expire, and their finished outcomes
   * are discarded.
   *
   * @throws RangeError if `threshold` is not a safe integer
   */
  async raiseThreshold(threshold: Timestamp): Promise<void> {
    checkExpiry(threshold);
    await this.#enqueue({ kind: "floor", floor: threshold });
  }

  /** Replaces the log with a checkpoint, after all earlier requests. */
  async compact(): Promise<void> {
    await this.#serialized(() =>
      this.#log.replace([{ kind: "checkpoint", table: this.#table.checkpoint(), store: this.#store.save() }]),
    );
  }

  #newTable(self: ParticipantId, checkpoint?: TableCheckpoint<P, V, R>): OutcomeTable<P, V, R> {
    const certify: Certify<P, V, R> = (request, id, votes) => this.#store.certify(request, id, votes);
    return new OutcomeTable<P, V, R>(self, certify, checkpoint);
  }

  #enqueue(record: LogRecord<P, V, R>): Promise<Status<V, R>> {
    return new Promise((resolve, reject) => {
      this.#queue.push({ record, resolve, reject });
      // Requests that join the queue before this write begins go into it as well.
      if (this.#queue.length === 1) this.#serialized(() => this.#flush()).catch(reject);
    });
  }

  async #serialized(work: () => Promise<void>): Promise<void> {
    const run = this.#tail.then(async () => {
      if (this.#failure !== undefined) throw this.#failure.cause;
      try {
        await work();
      } catch (cause) {
        this.#stop(cause);
        throw cause;
      }
    });
    this.#tail = run.catch(() => undefined);
    await run;
  }

  /** TP-14: append, then apply, then respond. */
  async #flush(): Promise<void> {
    this.#batch = this.#queue;
    this.#queue = [];
    await this.#log.append(this.#batch.map(({ record }) => record));
    for (const { record, resolve } of this.#batch) resolve(this.#apply(record));
    this.#batch = [];
  }

  /** Rejects all requests after a failure, because the memory and the disk may differ. */
  #stop(cause: unknown): void {
    this.#failure = { cause };
    for (const { reject } of [...this.#batch, ...this.#queue]) reject(cause);
    this.#queue = [];
  }

  #apply(record: DurableRecord<P, V, R, S>): Status<V, R> {
    switch (record.kind) {
      case "checkpoint":
        this.#table = this.#newTable(this.#table.self, record.table);
        this.#store.restore(record.store);
        return { kind: "unknown" };
      case "floor":
        this.#table.raiseThreshold(record.floor);
        return { kind: "unknown" };
      default: {
        const { status, change } = this.#table.apply(record);
        this.#store.change(change);
        return status;
      }
    }
  }
}

/**
 * The state of a participant: the votes and outcomes of its transactions, as a deterministic function of its
 * log. The protocol is presumed abort (Mohan, Lindsay & Obermarck 1986, §3), but the decision is in the log
 * of the home participant and not in a coordinator's.
 *
 * - TP-2 The decision is the first outcome applied at home; a recorded outcome never changes.
 * - TP-3 Home commits only a transaction that it has certified, that has no outcome yet, and that has the
 *   votes of all other participants.
 * - TP-4 Nothing is certified twice: a known id gets the recorded status.
 * - TP-5 An unknown id at or below the expiry threshold is expired: it gets no vote and leaves no
 *   trace.
 * - TP-9 An outcome is kept until the expiry threshold passes its start timestamp, and a commit at home until
 *   every other participant has recorded that it applied it. A prepared transaction is kept until it has an
 *   outcome.
 * - TP-10 `expired` releases only transactions that are still prepared.
 */
import { ByStartTime } from "./by-start-time.ts";
import { InvariantViolation } from "./errors.ts";
import type { TransactionRecord } from "./message.ts";
import type {
  Applied,
  Certify,
  Change,
  Entry,
  Packing,
  TableCheckpoint,
  TableSnapshot,
  Unfinished,
} from "./outcome-entry.ts";
import { DECIDE, type State, TRANSITIONS } from "./outcome-transitions.ts";
import { checkExpiry } from "./request-check.ts";
import { SettledCommits } from "./settled-commits.ts";
import type { AbortReason, Outcome, Status } from "./status.ts";
import {
  compareTransactionIds,
  formatTransactionId,
  type ParticipantId,
  type Timestamp,
  type TransactionId,
} from "./transaction-id.ts";
import { TransactionMap } from "./transaction-map.ts";
import type { Vote } from "./vote.ts";

const NOBODY: readonly ParticipantId[] = [];

type Prepared<P, V, R> = Extract<Entry<P, V, R>, { state: "prepared" }>;

export class OutcomeTable<P, V, R> {
  readonly self: ParticipantId;
  readonly #certify: Certify<P, V, R>;
  readonly #packing: Packing<V> | undefined;
  /** The entries that a coordinator has to finish. */
  readonly #unfinished = new TransactionMap<Unfinished<P, V, R>>();
  /** Finished commits whose value is a number. Each id is in one of the three collections. */
  readonly #settled = new ByStartTime(() => new SettledCommits());
  /** The other finished entries. */
  readonly #finished = new ByStartTime(() => new TransactionMap<Entry<P, V, R>>());
  #threshold: Timestamp;

  /**
   * @param checkpoint the initial state. Default: an empty table with the expiry threshold -1, which is below
   * every start timestamp
   * @param packing stores values of decisions as numbers. Default: no packing
   */
  constructor(
    self: ParticipantId,
    certify: Certify<P, V, R>,
    checkpoint?: TableSnapshot<P, V, R>,
    packing?: Packing<V>,
  ) {
    this.self = self;
    this.#certify = certify;
    this.#packing = packing;
    this.#threshold = checkpoint?.floor ?? -1;
    for (const entry of checkpoint?.entries ?? []) this.#put(entry);
  }

  /** The expiry threshold: ids with a start timestamp up to it are expired unless they have an entry. */
  get threshold(): Timestamp {
    return this.#threshold;
  }

  /** The number of entries. */
  get size(): number {
    return this.#unfinished.size + this.#settled.size + this.#finished.size;
  }

  /** The status of a transaction, as returned for an inquiry. */
  statusOf(id: TransactionId): Status<V, R> {
    const entry = this.#entryOf(id);
    switch (entry?.state) {
      case undefined:
        return { kind: id.birth <= this.#threshold ? "expired" : "unknown" };
      case "prepared":
        return { kind: "prepared", value: entry.value };
      case "committed":
        return { kind: "committed", value: entry.value };
      case "aborted":
        return { kind: "aborted", reason: entry.reason };
    }
  }

  /**
   * Applies the next log record.
   *
   * @throws InvariantViolation if a correct log cannot contain the record. The table is then unchanged.
   */
  apply(record: TransactionRecord<P, V, R>): Applied<P, V, R> {
    const transitions = TRANSITIONS[this.#stateOf(record.id)];
    switch (record.kind) {
      case "prepare":
        return transitions.prepare === "certify" ? this.#prepare(record) : this.#respond(record.id);
      case "commit":
        return transitions.commit === "certify" ? this.#commit(record) : this.#respond(record.id);
      case "decide": {
        const rule = transitions[DECIDE[record.outcome.kind]];
        if (rule === "respondAtHome") this.#assertHome(record);
        return rule === "settle" ? this.#settle(record.id, record.outcome) : this.#respond(record.id);
      }
      case "acknowledge":
        if (transitions.acknowledge === "note") this.#note(record);
        return this.#respond(record.id);
    }
  }

  /**
   * Raises the expiry threshold and discards the entries below it that TP-9 does not retain. A lower
   * threshold has no effect.
   *
   * @throws RangeError if `threshold` is not a safe integer
   */
  raiseThreshold(threshold: Timestamp): void {
    checkExpiry(threshold);
    if (threshold <= this.#threshold) return;
    this.#threshold = threshold;
    this.#settled.deleteUpTo(threshold);
    this.#finished.deleteUpTo(threshold);
  }

  /**
   * The transactions that a coordinator has to finish, oldest first. Prepared ones are in doubt. Commits at
   * home lack the acknowledgement of a participant.
   */
  unfinished(): Generator<Unfinished<P, V, R>, undefined> {
    return this.#unfinished.values();
  }

  /** The whole table ordered by id. It is equal on all replicas that have applied the same records. */
  checkpoint(): TableCheckpoint<P, V, R> {
    const { floor, entries } = this.snapshot();
    return { floor, entries: [...entries] };
  }

  /**
   * Like `checkpoint`, but entries are created lazily during iteration. Records that are applied meanwhile do
   * not change it.
   */
  snapshot(): TableSnapshot<P, V, R> {
    const others = this.#listOf();
    const spans = this.#settled.stores().map((store) => store.copy());
    return {
      floor: this.#threshold,
      size: this.size,
      entries: { [Symbol.iterator]: () => this.#inOrder(others, spans) },
    };
  }

  /** All entries except finished commits whose value is a number. */
  #listOf(): Entry<P, V, R>[] {
    const entries: Entry<P, V, R>[] = [...this.#unfinished.values()];
    for (const store of this.#finished.stores()) for (const entry of store.values()) entries.push(entry);
    return entries.sort((a, b) => compareTransactionIds(a.id, b.id));
  }

  /** Merges `others` and the commits of all spans in id order. It sorts one span at a time. */
  *#inOrder(
    others: readonly Entry<P, V, R>[],
    spans: readonly SettledCommits[],
  ): Generator<Entry<P, V, R>, undefined> {
    let next = 0;
    for (const span of spans) {
      for (const [id, value] of span.entries()) {
        while (next < others.length && compareTransactionIds(others[next]!.id, id) < 0) yield others[next++]!;
        yield this.#unpack(id, value);
      }
    }
    while (next < others.length) yield others[next++]!;
  }

  #entryOf(id: TransactionId): Entry<P, V, R> | undefined {
    const unfinished = this.#unfinished.get(id);
    if (unfinished !== undefined) return unfinished;
    const value = this.#settled.find(id.birth)?.get(id);
    return value === undefined ? this.#finished.find(id.birth)?.get(id) : this.#unpack(id, value);
  }

  #unpack(id: TransactionId, value: number): Entry<P, V, R> {
    return { state: "committed", id, value: this.#packing!.unpack(value), unacknowledged: NOBODY };
  }

  #stateOf(id: TransactionId): State {
    const entry = this.#entryOf(id);
    return entry?.state ?? (id.birth <= this.#threshold ? "expired" : "unknown");
  }

  #respond(id: TransactionId, change: Change<P, V> = { kind: "none" }): Applied<P, V, R> {
    return { status: this.statusOf(id), change };
  }

  #prepare(record: Extract<TransactionRecord<P, V, R>, { kind: "prepare" }>): Applied<P, V, R> {
    const { id, participants, request } = record;
    const vote = this.#certify(request, id, undefined);
    if (vote.kind !== "yes") return this.#decline(id, vote);
    this.#put({ state: "prepared", id, participants, request, value: vote.value });
    return this.#respond(id, { kind: "hold", request, value: vote.value });
  }

  #commit(record: Extract<TransactionRecord<P, V, R>, { kind: "commit" }>): Applied<P, V, R> {
    const { id, participants, request, votes } = record;
    this.#assertHome(record);
    const vote = this.#certify(request, id, votes);
    if (vote.kind !== "yes") return this.#decline(id, vote);
    const unacknowledged = participants.filter((other) => other !== this.self);
    this.#put({ state: "committed", id, value: vote.value, unacknowledged });
    const status = { kind: "committed", value: vote.value } as const;
    return { status, change: { kind: "install", request, value: vote.value } };
  }

  #decline(id: TransactionId, vote: Exclude<Vote<V, R>, { kind: "yes" }>): Applied<P, V, R> {
    const { reason } = vote;
    if (vote.kind === "refused") return { status: { kind: "refused", reason }, change: { kind: "none" } };
    this.#put({ state: "aborted", id, reason: { kind: "vote", participant: this.self, reason } });
    return this.#respond(id);
  }

  /** Records the first outcome. By `TRANSITIONS` the transaction is prepared, or it is unknown and aborts. */
  #settle(id: TransactionId, outcome: Outcome<V, R>): Applied<P, V, R> {
    const entry = this.#entryOf(id);
    const prepared = entry?.state === "prepared" ? entry : undefined;
    if (outcome.kind === "committed") return this.#install(id, prepared, outcome.value);
    const reason: AbortReason<R> =
      outcome.kind === "aborted" ? outcome.reason : { kind: "expired", participant: id.home };
    this.#put({ state: "aborted", id, reason });
    return this.#respond(id, prepared && { kind: "free", request: prepared.request });
  }

  #install(id: TransactionId, prepared: Prepared<P, V, R> | undefined, value: V): Applied<P, V, R> {
    if (prepared === undefined)
      throw new InvariantViolation("TP-3", `${formatTransactionId(id)} is not prepared`);
    const { participants, request } = prepared;
    const unacknowledged = id.home === this.self ? participants.filter((other) => other !== this.self) : [];
    this.#put({ state: "committed", id, value, unacknowledged });
    return this.#respond(id, { kind: "install", request, value });
  }

  #note({ id, participants }: Extract<TransactionRecord<P, V, R>, { kind: "acknowledge" }>): void {
    const entry = this.#entryOf(id);
    if (entry?.state !== "committed") return;
    const unacknowledged = entry.unacknowledged.filter((other) => !participants.includes(other));
    if (unacknowledged.length === 0 && id.birth <= this.#threshold) this.#unfinished.delete(id);
    else if (entry.unacknowledged.length > 0) this.#put({ ...entry, unacknowledged });
  }

  #put(entry: Entry<P, V, R>): void {
    const { id } = entry;
    if (entry.state === "prepared" || (entry.state === "committed" && entry.unacknowledged.length > 0)) {
      this.#unfinished.set(id, entry);
      return;
    }
    this.#unfinished.delete(id);
    const number = entry.state === "committed" ? this.#packing?.pack(entry.value) : undefined;
    if (number === undefined) this.#finished.obtain(id.birth).set(id, entry);
    else this.#settled.obtain(id.birth).add(id, number);
  }

  #assertHome(record: TransactionRecord<P, V, R>): void {
    if (record.id.home === this.self) return;
    const id = formatTransactionId(record.id);
    throw new InvariantViolation(
      "TP-6",
      `${record.kind} of ${id} at ${this.self}, which is ${this.#stateOf(record.id)}`,
    );
  }
}

/**
 * Appends the commands that this replica proposes. All commands that are queued when a request is sent share
 * one entry. A few entries are in flight at a time, at consecutive log positions.
 *
 * ET-2: an entry is created only at a free position, directly after the last one.
 *
 * ET-3: an entry with an unknown outcome is resent unchanged at the same position. It moves to a later
 * position only after another entry has taken that one, since no earlier attempt can then succeed.
 */
import {
  type Compare,
  compareAbsent,
  compareModified,
  comparePresent,
  put,
  rangeOf,
  type Txn,
} from "../client/etcd.ts";
import { EtcdError, invariant } from "../errors.ts";
import type { KeyValue } from "../gen/etcdserverpb/rpc_pb.ts";
import type { Applier, EntryOutcome } from "./applier.ts";
import type { Keys } from "./keys.ts";
import { COMMAND_OVERHEAD, ENTRY_OVERHEAD, encodeEntry, type LogEntry } from "./log-entry.ts";
import {
  type Append,
  type Appended,
  type Part,
  REQUEST_BYTES_MAX,
  type SharedRequests,
} from "./shared-requests.ts";

/** The maximum number of queued commands. */
const WAITING_MAX = 8192;
/** The maximum number of entries in flight. */
const BATCHES_MAX = 4;

/** An entry as stored in etcd. */
export type StoredEntry = Pick<KeyValue, "key" | "modRevision" | "value">;

export interface AppenderOptions {
  readonly group: number;
  /** Generated randomly each time a replica opens. */
  readonly writer: string;
  readonly keys: Keys;
  readonly requests: SharedRequests;
  readonly applier: Applier;
  /** Milliseconds since an arbitrary fixed point. */
  readonly now: () => number;
  /** Applies entries of the log. @returns false if there is a gap before them */
  readonly learn: (entries: readonly StoredEntry[]) => boolean;
  /** Applies everything that was decided before the call, from a checkpoint if necessary. */
  readonly catchUp: () => Promise<void>;
  /** How many entries a rejected append reads at once. */
  readonly readMax: () => number;
  /** Backs off after `failures` consecutive failures. */
  readonly pause: (failures: number, error: unknown) => Promise<void>;
}

interface Proposal {
  readonly command: Uint8Array;
  readonly since: number;
  /** How many bytes of the command are in earlier entries. */
  sent: number;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: EtcdError) => void;
}

/** The commands of an entry, until their outcome is known. */
interface Batch {
  readonly number: number;
  readonly value: Uint8Array;
  readonly isCut: boolean;
  /** The proposal of each command. Empty once they were rejected; the entry may still be stored. */
  proposals: readonly Proposal[];
  /** Whether a request with the entry is in progress. */
  isSent: boolean;
  /** The log position of the last attempt. */
  entryNumber: number;
  /** Whether an attempt at `place` has an unknown outcome. */
  isInDoubt: boolean;
  /** Set once etcd has stored the entry. This replica may still lack an earlier one. */
  stored: StoredEntry | undefined;
}

export class Appender implements Append {
  readonly #options: AppenderOptions;
  #waiting: Proposal[] = [];
  /** Undecided, in the order of their numbers. */
  #batches: Batch[] = [];
  #number = 0;
  #failures = 0;
  /** Whether sending is backing off after a failure. */
  #isPausing = false;
  #stopped: EtcdError | undefined = undefined;
  /**
   * The position of the last checkpoint that this replica restored. It has not seen the entries before it.
   */
  #jumpedTo = 0;

  constructor(options: AppenderOptions) {
    this.#options = options;
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  /** The number of commands in the entries that are in flight. */
  get inFlight(): number {
    return this.#batches.reduce((sum, { proposals }) => sum + proposals.length, 0);
  }

  propose(command: Uint8Array): Promise<unknown> {
    if (this.#stopped !== undefined) return Promise.reject(this.#stopped);
    if (this.#waiting.length >= WAITING_MAX) {
      return Promise.reject(new EtcdError("KHONSU_OVERLOADED", "Cannot propose: too many commands wait"));
    }
    return new Promise((resolve, reject) => {
      this.#waiting.push({ command, since: this.#options.now(), sent: 0, resolve, reject });
      this.#offer();
    });
  }

  next(bytesMax: number): Part<Txn, Appended> | undefined {
    if (this.#isPausing || this.#stopped !== undefined) return undefined;
    this.#giveUpLost();
    const batch = this.#again() ?? this.#begin(bytesMax);
    if (batch === undefined || batch.value.length > bytesMax) return undefined;
    batch.isSent = true;
    const request = this.#attemptOf(batch);
    return { request, bytes: batch.value.length, settle: (response) => this.#onResponse(batch, response) };
  }

  /** Called for every entry that was applied. */
  onEntry({ number, writer }: LogEntry, outcomes: readonly EntryOutcome[]): void {
    if (writer !== this.#options.writer) return;
    const batch = this.#batches.find((each) => each.number === number);
    invariant(batch !== undefined, "ET-3", `entry ${number} of ${writer} is in the log twice`);
    this.#remove(batch);
    for (const [index, proposal] of batch.proposals.entries()) {
      const outcome = outcomes[index]!;
      if (outcome.kind === "applied") proposal.resolve(outcome.result);
      if (outcome.kind === "dropped") {
        const message = "The pieces of a large command were too far apart in the log: it is not applied";
        this.#refuse([proposal], new EtcdError("KHONSU_OVERLOADED", message));
      }
    }
    this.#offer();
  }

  /** The entry at `place`, if this replica has appended it and not applied it yet. */
  storedAt(entryNumber: number): StoredEntry | undefined {
    return this.#batches.find((batch) => batch.stored !== undefined && batch.entryNumber === entryNumber)
      ?.stored;
  }

  /**
   * Called after the state was replaced by a checkpoint that includes the entries up to `number`. Entries
   * that are, or may be, at earlier positions will never be seen.
   */
  onRestored(number: number): void {
    this.#jumpedTo = number;
    for (const batch of [...this.#batches])
      if (batch.stored !== undefined && batch.entryNumber <= number) this.#settleUnseen(batch);
  }

  /**
   * Rejects the commands that have waited for longer than `milliseconds`. Those that were sent may still be
   * applied.
   */
  expire(milliseconds: number, cause: unknown): void {
    const from = this.#options.now() - milliseconds;
    const isOld = ({ since }: Proposal) => since < from;
    const why = cause instanceof Error ? `: ${cause.message}` : "";
    const late = new EtcdError("KHONSU_OUTCOME_UNKNOWN", `A command was not decided in time${why}`, cause);
    for (const { proposals } of this.#batches)
      for (const proposal of proposals) if (isOld(proposal)) proposal.reject(late);
    for (const proposal of this.#waiting) if (isOld(proposal)) proposal.reject(late);
    this.#waiting = this.#waiting.filter((proposal) => !isOld(proposal));
  }

  /** Rejects all commands. Those that are in flight may still be applied. */
  stop(reason: EtcdError): void {
    if (this.#stopped !== undefined) return;
    this.#stopped = reason;
    const message = `${reason.message}: a command was in progress`;
    const unknown = new EtcdError("KHONSU_OUTCOME_UNKNOWN", message, reason);
    for (const { proposals } of this.#batches) for (const { reject } of proposals) reject(unknown);
    for (const { reject, sent } of this.#waiting.splice(0)) reject(sent > 0 ? unknown : reason);
  }

  #offer(): void {
    const hasWork = this.#waiting.length > 0 || this.#batches.some(isToBeSent);
    if (hasWork && !this.#isPausing && this.#stopped === undefined) this.#options.requests.append(this);
  }

  /** The first undecided entry, if it has to be resent. The others follow it one by one. */
  #again(): Batch | undefined {
    const [first] = this.#batches;
    if (first === undefined || !isToBeSent(first)) return undefined;
    // All entries before it are applied. If another entry occupies the position of the last attempt, that
    // attempt can no longer succeed.
    const entryNumber = this.#options.applier.position.number + 1;
    if (!first.isInDoubt || first.entryNumber < entryNumber) {
      first.entryNumber = entryNumber;
      first.isInDoubt = false;
    }
    return first;
  }

  /** Batches the queued commands into an entry, unless an entry has to be resent first. */
  #begin(bytesMax: number): Batch | undefined {
    const last = this.#batches.at(-1);
    const isBlocked = this.#batches.some((batch) => batch.isCut || isToBeSent(batch));
    if (this.#waiting.length === 0 || isBlocked || this.#batches.length >= BATCHES_MAX) return undefined;
    const taken = this.#take(bytesMax);
    if (taken === undefined) return undefined;
    const entryNumber = (last?.entryNumber ?? this.#options.applier.position.number) + 1;
    const batch: Batch = { ...taken, isSent: false, entryNumber, isInDoubt: false, stored: undefined };
    this.#batches.push(batch);
    return batch;
  }

  /**
   * Takes as many commands as fit into an entry, and splits a command that is too large for one entry. ET-5:
   * the pieces of a command stay together, because no other entry of this replica is in flight at the same
   * time.
   */
  #take(bytesMax: number): Pick<Batch, "isCut" | "number" | "proposals" | "value"> | undefined {
    const proposals: Proposal[] = [];
    const commands: Uint8Array[] = [];
    const isContinued = this.#waiting[0]!.sent > 0;
    let room = bytesMax - ENTRY_OVERHEAD;
    let isCut = false;
    for (const proposal of this.#waiting) {
      const { command, sent } = proposal;
      room -= COMMAND_OVERHEAD;
      const left = command.length - sent;
      if (left > room) {
        // A command is split only if it comes first in its own request.
        if (proposals.length > 0 || this.#batches.length > 0 || bytesMax < REQUEST_BYTES_MAX) break;
        isCut = true;
      }
      const piece = command.subarray(sent, sent + Math.min(left, room));
      proposals.push(proposal);
      commands.push(piece);
      room -= piece.length;
      if (isCut) proposal.sent += piece.length;
      if (isCut) break;
    }
    if (proposals.length === 0) return undefined;
    this.#waiting.splice(0, isCut ? proposals.length - 1 : proposals.length);
    const number = ++this.#number;
    const { writer } = this.#options;
    return { number, isCut, proposals, value: encodeEntry({ writer, number, commands, isContinued, isCut }) };
  }

  /** The request that creates the entry of `batch`, if the conditions of ET-2 hold. */
  #attemptOf({ entryNumber, value }: Batch): Txn {
    const { applier, group, keys, readMax } = this.#options;
    const { number, revision } = applier.position;
    const { end, key } = keys.entries(group, entryNumber, entryNumber + readMax());
    const before = keys.entry(group, entryNumber - 1);
    const follows: Compare =
      entryNumber === number + 1 ? compareModified(before, revision) : comparePresent(before);
    return {
      compare: [follows, compareAbsent(key)],
      success: [put(key, value)],
      failure: [rangeOf({ key, rangeEnd: end })],
    };
  }

  #onResponse(batch: Batch, response: Appended | EtcdError): void {
    batch.isSent = false;
    if (!this.#batches.includes(batch) || this.#stopped !== undefined) this.#offer();
    else if (response instanceof Error) this.#onFailure(batch, response);
    else {
      this.#failures = 0;
      if (response.succeeded) this.#onStored(batch, response.revision);
      else this.#onRefused(batch, response.read);
    }
  }

  #onStored(batch: Batch, modRevision: bigint): void {
    const { applier, group, keys, learn } = this.#options;
    // It is applied later if an entry before it is missing here, or while a checkpoint replaces the state.
    batch.stored = { key: keys.entry(group, batch.entryNumber), modRevision, value: batch.value };
    learn([]);
    // A checkpoint that includes the entry may have arrived first.
    if (batch.entryNumber <= applier.position.number && this.#batches.includes(batch))
      this.#settleUnseen(batch);
    this.#offer();
  }

  /**
   * Another entry occupies the position, or this replica is behind, or the previous entry is still in flight.
   */
  #onRefused(batch: Batch, read: readonly KeyValue[]): void {
    const { catchUp, learn } = this.#options;
    const isFirst = this.#batches[0] === batch;
    const isLearned = read.length > 0 && learn(read);
    const isDecided = !this.#batches.includes(batch);
    if (isDecided || isLearned || !isFirst) this.#offer();
    else this.#pauseFor(catchUp);
  }

  #onFailure(batch: Batch, error: EtcdError): void {
    if (error.code === "KHONSU_ETCD_REFUSED") {
      const message = "A command may be applied later: etcd refuses to take it again";
      const unknown = new EtcdError("KHONSU_OUTCOME_UNKNOWN", message, error);
      this.#refuse(batch.proposals, batch.isInDoubt ? unknown : error);
      // Later entries depend on this position being filled, so an empty entry takes it.
      this.#replaceByEmpty(batch);
    } else batch.isInDoubt = true;
    this.#pauseFor(() => this.#options.pause(this.#failures++, error));
  }

  #pauseFor(wait: () => Promise<void>): void {
    if (this.#isPausing) return;
    this.#isPausing = true;
    wait()
      .catch((error) => this.#options.pause(this.#failures++, error))
      .finally(() => {
        this.#isPausing = false;
        this.#offer();
      });
  }

  #replaceByEmpty(batch: Batch): void {
    const { number } = batch;
    const { writer } = this.#options;
    const value = encodeEntry({ writer, number, commands: [], isContinued: false, isCut: false });
    this.#batches = this.#batches.map((each) =>
      each === batch ? { ...batch, value, isCut: false, proposals: [] } : each,
    );
  }

  /**
   * Abandons the entries whose outcome will never be known, because this replica has skipped their positions.
   * The cluster may propose the commands again.
   */
  #giveUpLost(): void {
    for (const batch of [...this.#batches]) {
      if (!batch.isInDoubt || batch.isSent || batch.entryNumber > this.#jumpedTo) continue;
      const message = "The log continued without this replica: it is not known whether a command was applied";
      this.#remove(batch);
      this.#refuse(batch.proposals, new EtcdError("KHONSU_OUTCOME_UNKNOWN", message));
    }
  }

  #refuse(proposals: readonly Proposal[], error: EtcdError): void {
    for (const proposal of proposals) {
      proposal.reject(error);
      // The remainder of a split command is not sent.
      if (this.#waiting[0] === proposal) this.#waiting.shift();
    }
  }

  #remove(batch: Batch): void {
    this.#batches = this.#batches.filter((each) => each !== batch);
  }

  /** The commands were applied, and this replica received their effects through a checkpoint. */
  #settleUnseen(batch: Batch): void {
    this.#remove(batch);
    const whole = batch.isCut ? batch.proposals.slice(0, -1) : batch.proposals;
    for (const { resolve } of whole) resolve(undefined);
  }
}

function isToBeSent({ isSent, stored }: Batch): boolean {
  return !isSent && stored === undefined;
}

// A client process of the workload. It issues its operations one after the other. It repeats each one with
// the same command id, at one node after another, until it gets a response. It records the results in a
// history for the linearizability checker.
//
// Several processes may share a session, which numbers their commands. So a session can have several
// unanswered commands. Attempt numbers separate a late response to an earlier operation from a response to
// the current one.

import type { Operation } from "../../history/index.ts";
import { ensure } from "../failure.ts";
import type { Prng } from "../prng.ts";
import type { Scheduler, Timer } from "../scheduler.ts";
import type { ClientReply, ClientRequest } from "./client-protocol.ts";
import type { WorkloadOperation } from "./operation.ts";
import { encodeCommand, type RegisterCommand } from "./register-machine.ts";

/** Numbers the commands of one or more processes. */
export interface Session {
  readonly client: number;
  lastSequence: number;
  /** Commands without a response. The next command must stay within the session's window of the oldest. */
  readonly pendingSequences: Set<number>;
}

/**
 * How far the newest command of a session may be ahead of its oldest unanswered one. Below `sessionWindow`.
 */
const SESSION_LEAD_MAX = 60;
const WINDOW_WAIT_US = 20_000;

export interface ClientOptions {
  readonly process: number;
  readonly operations: readonly WorkloadOperation[];
  readonly session: Session;
  readonly nodes: readonly number[];
  /**
   * Whether the client contacts only these nodes, even if they are broken. The run does not wait for such a
   * client.
   */
  readonly isPinned: boolean;
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  /** The mean time to wait for a response before the client tries another node, in microseconds. */
  readonly retryMeanUs: number;
  readonly send: (node: number, request: ClientRequest) => void;
  readonly newSession: () => Session;
  /** Returns a number above all earlier ones. It orders the invocations and completions of all processes. */
  readonly stamp: () => number;
  readonly onCompleted: (operation: Operation, invokedUs: number) => void;
}

interface Pending {
  readonly operation: WorkloadOperation;
  readonly command: RegisterCommand | undefined;
  readonly sequence: number;
  readonly value: string;
  readonly invoke: number;
  readonly invokedUs: number;
  firstAttempt: number;
  abandon: Timer | undefined;
}

export class Client {
  readonly #options: ClientOptions;
  #session: Session;
  #next = 0;
  #finished = 0;
  #isStopped = false;
  #attempt = 0;
  #target: number | undefined;
  #pending: Pending | undefined;
  #retry: Timer | undefined;
  /** The last value that this process saw in each register, which its next compare-and-set expects. */
  readonly #seen = new Map<string, string | null>();

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#session = options.session;
    this.#scheduleNext();
  }

  get isPinned(): boolean {
    return this.#options.isPinned;
  }

  get isDone(): boolean {
    return this.#finished >= this.#options.operations.length;
  }

  /** The operation that the process waits for, for a report. */
  get waitingFor(): string | undefined {
    const pending = this.#pending;
    if (pending === undefined) return undefined;
    const { kind, key } = pending.operation;
    return `process ${this.#options.process}: ${kind} ${key} (command ${this.#session.client}.${pending.sequence})`;
  }

  /** Ends the process. The outcome of its current operation is unknown. */
  stop(): void {
    const pending = this.#pending;
    this.#retry?.cancel();
    this.#isStopped = true;
    this.#pending = undefined;
    if (pending === undefined) return;
    pending.abandon?.cancel();
    this.#recordUnknown(pending);
  }

  receive(reply: ClientReply): void {
    const pending = this.#pending;
    if (pending === undefined || reply.attempt < pending.firstAttempt) return;
    if (reply.kind === "refused") this.#onRefused(reply);
    else if (reply.kind === "value") this.#complete(pending, ["r", pending.operation.key, reply.value]);
    else this.#onResponded(pending, reply.response.applied);
  }

  #scheduleNext(): void {
    const operation = this.#options.operations[this.#next];
    if (operation === undefined) return;
    this.#next += 1;
    this.#options.scheduler.after(operation.thinkUs, () => this.#invoke(operation));
  }

  #invoke(operation: WorkloadOperation): void {
    if (this.#isStopped) return;
    const { process, stamp, scheduler } = this.#options;
    const value = `${process}.${this.#next}`;
    const command = this.#commandOf(operation, value);
    if (command !== undefined && !this.#hasRoom()) {
      scheduler.after(WINDOW_WAIT_US, () => this.#invoke(operation));
      return;
    }
    const sequence = command === undefined ? 0 : this.#nextSequence();
    const pending: Pending = {
      operation,
      command,
      sequence,
      value,
      invoke: stamp(),
      invokedUs: scheduler.nowUs,
      firstAttempt: this.#attempt + 1,
      abandon: undefined,
    };
    if (operation.abandonAfterUs !== undefined) {
      pending.abandon = scheduler.after(operation.abandonAfterUs, () => this.#abandon(pending));
    }
    this.#pending = pending;
    this.#send();
  }

  #hasRoom(): boolean {
    const { lastSequence, pendingSequences } = this.#session;
    return pendingSequences.size === 0 || lastSequence - Math.min(...pendingSequences) < SESSION_LEAD_MAX;
  }

  #nextSequence(): number {
    this.#session.lastSequence += 1;
    this.#session.pendingSequences.add(this.#session.lastSequence);
    return this.#session.lastSequence;
  }

  #commandOf({ kind, key }: WorkloadOperation, value: string): RegisterCommand | undefined {
    if (kind === "read") return undefined;
    if (kind === "write") return { kind, key, value };
    return { kind, key, expected: this.#seen.get(key) ?? null, value };
  }

  #send(): void {
    const pending = this.#pending;
    if (pending === undefined) return;
    const { nodes, prng, retryMeanUs, scheduler, send } = this.#options;
    this.#attempt += 1;
    this.#target ??= prng.pick(nodes);
    const attempt = this.#attempt;
    const request: ClientRequest =
      pending.command === undefined
        ? { kind: "read", attempt, key: pending.operation.key }
        : {
            kind: "propose",
            attempt,
            client: this.#session.client,
            sequence: pending.sequence,
            command: encodeCommand(pending.command),
          };
    send(this.#target, request);
    this.#retry?.cancel();
    this.#retry = scheduler.after(retryMeanUs / 2 + prng.exponential(retryMeanUs / 2), () => {
      this.#target = undefined;
      this.#send();
    });
  }

  #onRefused(reply: Extract<ClientReply, { kind: "refused" }>): void {
    // A stopped replica does not help, but another node may.
    const mayRetry = reply.retryable || reply.code === "KHONSU_REPLICA_STOPPED";
    ensure(mayRetry, "refused-for-good", () => `A live command was rejected with ${reply.code}`);
    if (reply.attempt !== this.#attempt) return;
    this.#retry?.cancel();
    const { prng, retryMeanUs, scheduler } = this.#options;
    const pauseUs = prng.exponential(retryMeanUs / 4);
    this.#target = prng.chance(0.8) ? reply.leader : undefined;
    this.#retry = scheduler.after(pauseUs, () => this.#send());
  }

  #onResponded(pending: Pending, applied: boolean): void {
    const { command } = pending;
    if (command === undefined) return;
    if (command.kind === "write") this.#complete(pending, ["w", command.key, command.value]);
    else this.#complete(pending, ["cas", command.key, command.expected, command.value, applied]);
  }

  #complete(pending: Pending, op: Operation["ops"][number]): void {
    const { process, stamp, onCompleted } = this.#options;
    pending.abandon?.cancel();
    this.#retry?.cancel();
    this.#pending = undefined;
    this.#finished += 1;
    this.#session.pendingSequences.delete(pending.sequence);
    this.#noteSeen(op);
    onCompleted(
      { process, invoke: pending.invoke, complete: stamp(), outcome: "ok", ops: [op] },
      pending.invokedUs,
    );
    this.#scheduleNext();
  }

  #noteSeen(op: Operation["ops"][number]): void {
    if (op[0] === "r") this.#seen.set(String(op[1]), (op[2] ?? null) as string | null);
    else if (op[0] === "w") this.#seen.set(String(op[1]), op[2] as string);
    else if (op[0] === "cas" && op[4] === true) this.#seen.set(String(op[1]), op[3] as string);
  }

  /** Abandons an operation. Its outcome stays unknown, and its number in the session is not used again. */
  #abandon(pending: Pending): void {
    const { newSession } = this.#options;
    if (this.#pending !== pending) return;
    this.#retry?.cancel();
    this.#pending = undefined;
    this.#finished += 1;
    this.#session.pendingSequences.delete(pending.sequence);
    this.#session = newSession();
    this.#recordUnknown(pending);
    this.#scheduleNext();
  }

  #recordUnknown({ command, invoke, invokedUs }: Pending): void {
    const { process, onCompleted, stamp } = this.#options;
    if (command === undefined) return;
    const { kind, key, value } = command;
    const op: Operation["ops"][number] =
      kind === "write" ? ["w", key, value] : ["cas", key, command.expected, value];
    onCompleted({ process, invoke, complete: stamp(), outcome: "unknown", ops: [op] }, invokedUs);
  }
}

/**
 * AP-19, AP-26: the mutations of a client that has subscriptions. A page applies its optimistic updates to
 * each new result, so it has to know which mutations that includes. Mutations and the runs of queries
 * therefore take turns, and the reply to a mutation is sent together with the first results that include it.
 */
import type { Runtime } from "@khonsu/core";
import { CATCH_UP_MS } from "../watch/catch-up-time.ts";

export interface MutationListener {
  /**
   * Begins the mutation.
   * @param onEnd gets the reply, or undefined if that has been sent already
   */
  start(onEnd: (reply: string | undefined) => void): void;
  onReply(reply: string): void;
  /** Until its reply, results may or may not include the mutation. */
  onOverlap(): void;
}

/** Queries wait for mutations, and mutations then for queries, for at most this many milliseconds each. */
const PHASE_MS = 250;

/** The client's subscriptions. */
export interface Rounds {
  readonly isEmpty: boolean;
  onReplyWaits(): void;
}

interface Mutation {
  readonly listener: MutationListener;
  reply: string | undefined;
  hasOverlapped: boolean;
}

export class ClientMutations {
  readonly #runtime: Runtime;
  readonly #rounds: Rounds;
  readonly #running = new Set<Mutation>();
  /** Their replies wait for results. */
  #ended: Mutation[] = [];
  /** How many of these had ended when the queries began to run. */
  #includedCount = 0;
  /** Those that wait for the queries; undefined while they may start. */
  #held: MutationListener[] | undefined = undefined;
  /** The running ones that the queries wait for. */
  #awaitedCount = 0;
  #onIdle: (() => void) | undefined = undefined;
  #cancelHold: (() => void) | undefined = undefined;
  #cancelReplies: (() => void) | undefined = undefined;

  constructor(runtime: Runtime, rounds: Rounds) {
    this.#runtime = runtime;
    this.#rounds = rounds;
  }

  /** Whether a reply waits for results that no run in progress will give. */
  get areWaiting(): boolean {
    return this.#ended.length > this.#includedCount;
  }

  add(listener: MutationListener): void {
    if (this.#held === undefined) this.#start(listener);
    else {
      this.#held.push(listener);
      this.#cancelHold ??= this.#runtime.schedule(2 * PHASE_MS, () => this.#release());
    }
  }

  /** Holds new mutations back. A promise while running ones are awaited. */
  hold(): Promise<void> | undefined {
    this.#held = [];
    if (this.#awaitedCount === 0) return undefined;
    return new Promise((resolve) => {
      const cancel = this.#runtime.schedule(PHASE_MS, () => {
        this.#noteOverlaps(this.#running);
        this.#onIdle!();
      });
      this.#onIdle = () => {
        this.#onIdle = undefined;
        cancel();
        resolve();
      };
    });
  }

  /** Called before the queries run. Returns whether there are mutations that they have to include. */
  include(): boolean {
    this.#includedCount = this.#ended.length;
    return this.#includedCount > 0;
  }

  /** Called just before the results are sent. */
  publish(): void {
    const included = this.#ended.splice(0, this.#includedCount);
    this.#noteOverlaps([...this.#running, ...this.#ended]);
    this.#reply(included);
    this.#release();
  }

  /** For a client without subscriptions. */
  replyToAll(): void {
    const ended = this.#ended;
    this.#ended = [];
    this.#reply(ended);
  }

  #start(listener: MutationListener): void {
    const mutation: Mutation = { listener, reply: undefined, hasOverlapped: false };
    this.#running.add(mutation);
    this.#awaitedCount++;
    listener.start((reply) => this.#end(mutation, reply));
  }

  #end(mutation: Mutation, reply: string | undefined): void {
    this.#running.delete(mutation);
    if (!mutation.hasOverlapped && --this.#awaitedCount === 0) this.#onIdle?.();
    if (reply === undefined) return;
    if (this.#rounds.isEmpty && this.#ended.length === 0) mutation.listener.onReply(reply);
    else {
      mutation.reply = reply;
      this.#ended.push(mutation);
      this.#limitWait();
      this.#rounds.onReplyWaits();
    }
  }

  #limitWait(): void {
    this.#cancelReplies ??= this.#runtime.schedule(CATCH_UP_MS, () => this.replyToAll());
  }

  #reply(mutations: readonly Mutation[]): void {
    this.#includedCount = 0;
    if (mutations.length === 0) return;
    this.#cancelReplies?.();
    this.#cancelReplies = undefined;
    if (this.#ended.length > 0) this.#limitWait();
    for (const { listener, reply } of mutations) listener.onReply(reply!);
  }

  #noteOverlaps(mutations: Iterable<Mutation>): void {
    this.#awaitedCount = 0;
    for (const mutation of mutations) {
      if (!mutation.hasOverlapped) mutation.listener.onOverlap();
      mutation.hasOverlapped = true;
    }
  }

  #release(): void {
    const held = this.#held ?? [];
    this.#cancelHold?.();
    this.#held = this.#cancelHold = undefined;
    for (const listener of held) this.#start(listener);
  }
}

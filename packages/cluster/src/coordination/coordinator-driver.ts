/**
 * Coordination: commits a transaction across its participating shards with two-phase commit.
 *
 * This file runs the coordinators of `@khonsu/2pc`: it sends their requests, delivers the responses and feeds
 * them ticks. `participants.ts` finds the replica that serves a shard. `one-phase-commits.ts` commits without
 * a coordinator when this node leads the only shard of the transaction.
 */

import {
  type Beginning,
  type CoordinatorEffect,
  PacedCoordinator,
  type PaceOptions,
  type TransactionId,
} from "@khonsu/2pc";
import { paceOptions } from "@khonsu/2pc/internal";
import type { Runtime } from "@khonsu/core";
import { EarliestTimer } from "@khonsu/core/internal";
import type { CommitCoordinator, CommitResult } from "../ports/shard-access.ts";
import { transferMs } from "../ports/transfer-time.ts";
import type { Refusal } from "../shard/refusal.ts";
import { type Commitment, mergeCommitments, type ShardTransaction } from "../shard/transaction.ts";
import { uploadApplyMs } from "../shard/uploads/payloads.ts";
import { type LedHere, OnePhaseCommits } from "./one-phase-commits.ts";
import { Participants, type ParticipantsOptions } from "./participants.ts";

type Effects = readonly CoordinatorEffect<ShardTransaction, Commitment, Refusal>[];

export interface CoordinatorDriverOptions extends ParticipantsOptions {
  readonly ledHere: LedHere & ParticipantsOptions["ledHere"];
  /** Whether this node's replica of a shard is building an index, which delays its response. */
  readonly isPreparing?: (shard: number, request: ShardTransaction | undefined) => boolean;
  readonly runtime: Runtime;
  /** The length of a tick, in milliseconds. Default 10. */
  readonly tickMs?: number;
  /** Default: that of `@khonsu/2pc`, with 25 for `retryTicks`. */
  readonly pace?: Partial<PaceOptions>;
}

/**
 * The time until a coordinator resends a request. The router already tries other replicas if one does not
 * respond, so only lost messages need resending. Resending a request that is merely slow would double the
 * work of a busy cluster.
 */
const RETRY_TICKS = 25;

/** @internal */
export class CoordinatorDriver implements CommitCoordinator {
  readonly #options: CoordinatorDriverOptions;
  readonly #pace: PaceOptions;
  readonly #tickMs: number;
  readonly #onePhase: OnePhaseCommits;
  readonly #participants: Participants;
  /** The tick function of each active coordinator. */
  readonly #ticks = new Set<() => void>();
  readonly #timer: EarliestTimer;

  constructor(options: CoordinatorDriverOptions) {
    const { ledHere, pace, runtime, tickMs = 10 } = options;
    this.#options = options;
    this.#participants = new Participants(options);
    this.#pace = paceOptions({ retryTicks: RETRY_TICKS, ...pace });
    this.#tickMs = tickMs;
    this.#timer = new EarliestTimer(runtime, (now) => this.#tick(now));
    this.#onePhase = new OnePhaseCommits(ledHere, runtime, this.#pace.retryTicks * tickMs);
  }

  /**
   * Commits a transaction, and resolves with the decision of its home shard, or `inDoubt`.
   *
   * @param requests by participant, including home
   */
  commit(id: TransactionId, requests: ReadonlyMap<number, ShardTransaction>): Promise<CommitResult> {
    const coordinate = () => this.#run(id, [...requests.keys()], requests, "transaction");
    const alone = requests.size === 1 ? requests.get(id.home) : undefined;
    return alone === undefined ? coordinate() : this.#onePhase.commit(id, alone, coordinate);
  }

  /** Finishes a transaction that was found in doubt, and resolves with its outcome. */
  recover(id: TransactionId, participants: readonly number[]): Promise<CommitResult> {
    return this.#run(id, participants, new Map(), "recovery");
  }

  #run(
    id: TransactionId,
    participants: readonly number[],
    requests: ReadonlyMap<number, ShardTransaction>,
    beginning: Beginning,
  ): Promise<CommitResult> {
    const { isPreparing = () => false, runtime } = this.#options;
    const task = {
      id,
      participants: [...participants].sort((a, b) => a - b),
      requests,
      merge: mergeCommitments,
    };
    const seed = Math.floor(runtime.random() * 2 ** 32);
    const paced = { pace: this.#paceFor(requests), seed };
    const coordinator = new PacedCoordinator<ShardTransaction, Commitment, Refusal>(task, paced);
    return new Promise((resolve) => {
      const carryOut = (effects: Effects, isAgain: boolean): void => {
        for (const effect of effects) {
          if (effect.kind === "report") resolve(effect.result);
          else {
            const { request, to } = effect;
            // If there is no response, the coordinator resends the request at a later tick.
            this.#participants.call(to, request, isAgain, (status) =>
              carryOut(coordinator.receive(to, status), false),
            );
          }
        }
      };
      const tick = (): void => {
        if (coordinator.state.phase === "done") this.#ticks.delete(tick);
        // TB-13: the time for which a participant builds an index counts towards no timeout.
        else if (!participants.some((shard) => isPreparing(shard, requests.get(shard))))
          carryOut(coordinator.tick(), true);
      };
      carryOut(coordinator.begin(beginning), false);
      this.#ticks.add(tick);
      this.#timer.setFor(runtime.now() + this.#tickMs);
    });
  }

  /** The shards may be on other nodes, or slower than this node's replicas. */
  #paceFor(requests: ReadonlyMap<number, ShardTransaction>): PaceOptions {
    const pace = this.#pace;
    let ticks = Math.ceil(uploadApplyMs(requests) / this.#tickMs);
    for (const request of requests.values()) ticks += Math.floor(transferMs(request) / this.#tickMs);
    if (ticks === 0) return pace;
    const { decideTimeoutTicks, prepareTimeoutTicks } = pace;
    return {
      ...pace,
      decideTimeoutTicks: decideTimeoutTicks + ticks,
      prepareTimeoutTicks: prepareTimeoutTicks + ticks,
    };
  }

  /** @returns when the next tick is due */
  #tick(now: number): number {
    for (const tick of [...this.#ticks]) tick();
    return this.#ticks.size === 0 ? Number.POSITIVE_INFINITY : now + this.#tickMs;
  }
}

/**
 * Raises the feature version of a shard (TX-38). Every replica brings its shard to `SERVING_VERSION` at once.
 * A higher version keeps nodes of the previous release from rejoining, so it waits until all nodes know it,
 * and a client needs it.
 */
import type { Runtime } from "@khonsu/core";
import type { Consensus } from "../ports/consensus.ts";
import { LATEST_VERSION, SERVING_VERSION } from "../shard/feature-versions.ts";
import { mergesRows, requiredVersion, type ShardTransaction } from "../shard/transaction.ts";
import { encodeChecked } from "../wire/command-codec.ts";
import type { ShardLog } from "./shard-log.ts";

export interface FeatureSwitchOptions {
  readonly log: ShardLog;
  readonly consensus: Consensus;
  readonly runtime: Runtime;
  /** The highest feature version that all nodes know. Default: `SERVING_VERSION`. */
  readonly commonVersion?: (() => Promise<number>) | undefined;
  /** Rejects if a running node does not know `SERVING_VERSION`. */
  readonly refuseOldNodes?: (() => Promise<unknown>) | undefined;
}

/** How long an attempt waits for the other nodes and the log, in milliseconds. */
const ATTEMPT_MS = 1000;
/** An attempt that takes this long has waited for a silent node, even if it then ends without that node. */
const SLOW_MS = 250;
/** The time until transactions start another attempt, after a quick or a slow one, in milliseconds. */
const COOLDOWN_MS = 250;
const SLOW_COOLDOWN_MS = 5000;

export class FeatureSwitch {
  readonly #options: FeatureSwitchOptions;
  #startingToServe: Promise<void> | undefined = undefined;
  #attempt: Promise<void> | undefined = undefined;
  #notBefore = Number.NEGATIVE_INFINITY;
  #wasSlow = false;

  constructor(options: FeatureSwitchOptions) {
    this.#options = options;
  }

  get #isLatest(): boolean {
    return this.#options.log.machine.featureVersion >= LATEST_VERSION;
  }

  get isServing(): boolean {
    return this.#options.log.machine.featureVersion >= SERVING_VERSION;
  }

  /** Resolves once this replica has `SERVING_VERSION`. Rejects without a majority, or beside an old node. */
  startServing(): Promise<void> {
    this.#startingToServe ??= this.#switchToServing().finally(() => {
      this.#startingToServe = undefined;
    });
    return this.#startingToServe;
  }

  /**
   * The switch is an entry, so it follows all entries of earlier releases, and each replica gives those the
   * same verdicts. A follower proposes it too, because a leader of 0.5.0 would wait for a client's request.
   */
  async #switchToServing(): Promise<void> {
    const { consensus, refuseOldNodes } = this.#options;
    // The replica may only be behind.
    await consensus.readBarrier();
    if (this.isServing) return;
    await refuseOldNodes?.();
    await this.raiseTo(SERVING_VERSION);
  }

  /** Switches to the highest version that all nodes know. Never rejects; the log shows the result. */
  attempt(): Promise<void> {
    if (this.#isLatest) return Promise.resolve();
    this.#attempt ??= this.#run();
    return this.#attempt;
  }

  /**
   * Starts an attempt if the outcome of the transaction may depend on the feature version.
   *
   * @returns the attempt if the transaction should wait for it
   */
  attemptFor(transaction: ShardTransaction): Promise<void> | undefined {
    const { log, runtime } = this.#options;
    if (this.#isLatest) return undefined;
    if (!this.isServing) return this.startServing().then(() => this.attemptFor(transaction));
    if (requiredVersion(transaction) > log.machine.featureVersion) return this.attempt();
    if (!mergesRows(transaction) || runtime.now() < this.#notBefore) return undefined;
    const attempt = this.attempt();
    // A node that does not respond must not delay commits more than once.
    return this.#wasSlow ? undefined : attempt;
  }

  /** Switches to a version that all nodes are known to have. Rejects if the outcome is not known. */
  async raiseTo(version: number): Promise<void> {
    const { consensus, log } = this.#options;
    if (version > LATEST_VERSION) throw new Error(`This node does not know feature version ${version}`);
    if (version > log.machine.featureVersion)
      await consensus.propose(encodeChecked({ kind: "featureVersion", version }));
  }

  async #run(): Promise<void> {
    const { commonVersion, runtime } = this.#options;
    const startedAt = runtime.now();
    const raised = Promise.resolve(commonVersion?.() ?? SERVING_VERSION).then((version) =>
      this.raiseTo(version),
    );
    await new Promise<void>((resolve) => {
      const cancel = runtime.schedule(ATTEMPT_MS, resolve);
      const end = (): void => {
        cancel();
        resolve();
      };
      raised.then(end, end);
    });
    this.#wasSlow = runtime.now() - startedAt >= SLOW_MS;
    this.#notBefore = runtime.now() + (this.#wasSlow ? SLOW_COOLDOWN_MS : COOLDOWN_MS);
    this.#attempt = undefined;
  }
}

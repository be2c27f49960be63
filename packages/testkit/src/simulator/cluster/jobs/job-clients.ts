// Clients that add and cancel jobs, which the leaders of the shards run as in a real node. Each job that was
// added is either cancelled or has its effect, exactly once (AP-38, AP-42, AP-44). All attempts of an action
// have one id and different numbers (AP-41), and no period of a recurring mutation runs twice (AP-40).

import type { RunningApp } from "@khonsu/app";
import { deployApp, errorCodeOf, ShardJobs } from "@khonsu/app/internal";
import { LedKeys } from "@khonsu/cluster/internal";
import { isKhonsuError, type TransactionContext } from "@khonsu/core";
import { ensure, SimulationFailure } from "../../failure.ts";
import { Prng } from "../../prng.ts";
import type { NodeProcess } from "../node-machine.ts";
import { ShopTables } from "../shop-tables.ts";
import type { TestCluster } from "../test-cluster.ts";
import { countType, type Order, orderApp, SHOPS, STYLES, TARGETS } from "./order-app.ts";

const EPOCH_MS = 1_700_000_000_000;
const CLIENTS = 4;
/** How long the jobs may take after the faults are healed, in simulated milliseconds. */
const SETTLE_MS = 50_000;
/** Less than the runner waits before it reads a table unasked, so a change that it has missed shows. */
const LAST_ORDERS_MS = 8000;
/** A job that a fast clock has added is late by as much, so the clocks of the apps err only this much. */
const CLOCK_ERROR_MAX_MS = 3000;
const caller = { kind: "anonymous" } as const;

export class JobClients {
  readonly counts = { "jobs ended": 0, "jobs cancelled": 0, "actions repeated": 0, "recurring runs": 0 };
  readonly #cluster: TestCluster;
  readonly #prng: Prng;
  readonly #tables: ShopTables;
  /** Undefined while the app starts. */
  readonly #apps = new WeakMap<NodeProcess, RunningApp | undefined>();
  readonly #runners: ShardJobs[] = [];
  readonly #orders: Order[] = [];
  readonly #acknowledged = new Set<Order>();
  /** By the key of the order. */
  readonly #attempts = new Map<string, { readonly id: string; readonly numbers: Set<number> }>();
  #isChecked = false;

  constructor(cluster: TestCluster, seed: number, isPartitioned: boolean) {
    this.#tables = new ShopTables("counts", isPartitioned);
    this.#cluster = cluster;
    this.#prng = new Prng(seed).split("jobs");
  }

  /** Called before the faults begin. From then on, each process of a node starts the app. */
  async load(): Promise<void> {
    const { ids, runtime } = this.#cluster;
    const keepStarting = (): void => {
      for (const node of this.#cluster.ids) this.#appOn(node);
      if (!this.#isChecked) runtime.schedule(50, keepStarting);
    };
    keepStarting();
    while (ids.some((node) => this.#cluster.isServing(node) && this.#appOn(node) === undefined))
      await runtime.sleep(20);
  }

  async run(milliseconds: number): Promise<void> {
    const { runtime } = this.#cluster;
    const prng = this.#prng;
    const end = runtime.now() + milliseconds;
    const client = async () => {
      while (runtime.now() < end) {
        const order = this.#draw(prng.pick(SHOPS));
        void this.#send(order);
        // A cancellation at about the due time races with the run.
        if (prng.chance(0.3))
          runtime.schedule(order.afterMs + prng.exponential(15), () => void this.#call("cancel", order));
        await runtime.sleep(prng.exponential(100));
      }
    };
    const converting = this.#tables.keepConverting(this.#cluster, prng.split("conversions"), end);
    await Promise.all([converting, ...Array.from({ length: CLIENTS }, client)]);
  }

  /** Called after the faults are healed. The nodes run no jobs afterwards. */
  async check(): Promise<void> {
    const { runtime } = this.#cluster;
    await this.#cluster.until(() => this.#cluster.isServing(1), SETTLE_MS);
    await runtime.settle(this.#untilEnded(SETTLE_MS), 2 * SETTLE_MS);
    const last = SHOPS.map(
      (shop): Order => Object.assign(this.#draw(shop), { target: "work", style: "plain" }),
    );
    await runtime.settle(Promise.all(last.map((order) => this.#send(order))));
    const counts = await runtime.settle(this.#untilEnded(LAST_ORDERS_MS));
    this.#isChecked = true;
    for (const runner of this.#runners) void runner.close();
    for (const order of this.#orders) {
      const [ordered = 0, ended = 0, cancelled = 0] = ["ordered", "ended", "cancelled"].map((what) =>
        counts.get(`${what} ${order.key}`),
      );
      const isRight = ended + cancelled === ordered && (ordered === 1 || !this.#acknowledged.has(order));
      const problem = () =>
        `${JSON.stringify(order)}: ordered ${ordered}, ended ${ended}, cancelled ${cancelled}`;
      ensure(isRight, "job-exactly-once", problem);
      ensure(ended === 1 || !this.#attempts.has(order.key), "AP-41", () => `attempted, but ${problem()}`);
      this.counts["jobs ended"] += ended;
      this.counts["jobs cancelled"] += cancelled;
    }
    const ticks = [...counts].filter(([key]) => key.startsWith("tick "));
    ensure(
      ticks.length > 0 && ticks.every(([, count]) => count === 1),
      "AP-40",
      () => `the runs are ${ticks}`,
    );
    this.counts["recurring runs"] = ticks.length;
  }

  /** Resolves with all counts, once each order has ended or was cancelled. */
  async #untilEnded(limitMs: number): Promise<Map<string, number>> {
    const { runtime } = this.#cluster;
    const end = runtime.now() + limitMs;
    const Count = countType(this.#tables);
    const pageOf = (tx: TransactionContext, shop: string) =>
      tx.table(this.#tables.tableOf(shop), Count).page({ prefix: [shop] });
    for (;;) {
      const pages = await this.#cluster
        .node(1)
        .session()
        .transact((tx) => Promise.all(SHOPS.map((shop) => pageOf(tx, shop))), {
          readOnly: true,
        });
      const counts = new Map(
        pages.flatMap(({ rows }) => rows.map(({ count, key }) => [key, count] as const)),
      );
      const open = this.#orders.find(
        ({ key }) =>
          counts.has(`ordered ${key}`) && !counts.has(`ended ${key}`) && !counts.has(`cancelled ${key}`),
      );
      if (open === undefined) return counts;
      if (runtime.now() > end)
        throw new SimulationFailure("liveness", "job-runs", `${JSON.stringify(open)} never ran`);
      await runtime.sleep(500);
    }
  }

  #draw(shop: string): Order {
    const prng = this.#prng;
    const [target, style] = [prng.pick(TARGETS), prng.chance(0.4) ? "plain" : prng.pick(STYLES)] as const;
    const order = { key: `${this.#orders.length}`, shop, target, style, afterMs: prng.pick([0, 100, 1500]) };
    this.#orders.push(order);
    return order;
  }

  async #send(order: Order): Promise<void> {
    if (await this.#call("order", order)) this.#acknowledged.add(order);
  }

  /** Resolves with whether the call was acknowledged. Any node may run it, so most jobs are another one's. */
  #call(name: string, order: Order): Promise<boolean> {
    const node = this.#prng.pick(this.#cluster.ids);
    const running = this.#appOn(node);
    return new Promise((resolve) => {
      this.#cluster.runtime.schedule(5000, () => resolve(false));
      this.#cluster.machine(node).process?.run(() => {
        void running
          ?.respond({ name, args: JSON.stringify(order), caller })
          .then((reply) => resolve(errorCodeOf(reply) === undefined));
      });
    });
  }

  #appOn(node: number): RunningApp | undefined {
    const { process } = this.#cluster.machine(node);
    if (process === undefined || !this.#cluster.isServing(node)) return undefined;
    if (!this.#apps.has(process)) {
      this.#apps.set(process, undefined);
      this.#start(node, process).catch((error) => {
        if (!isKhonsuError(error)) throw error;
        this.#apps.delete(process);
      });
    }
    return this.#apps.get(process);
  }

  async #start(self: number, runtime: NodeProcess): Promise<void> {
    const cluster = this.#cluster;
    const node = cluster.node(self);
    const options = {
      runtime,
      wallClock: () => {
        const errorMs = cluster.machine(self).wall.nowUs / 1000 - cluster.runtime.now();
        return (
          EPOCH_MS +
          cluster.runtime.now() +
          Math.sign(errorMs) * Math.min(Math.abs(errorMs), CLOCK_ERROR_MAX_MS)
        );
      },
      limits: { timeoutMs: 1000, jobsMax: 8, actionsMax: 8 },
      onEvent() {},
    };
    const running = await deployApp(
      orderApp(this.#tables, runtime, this.#onAttempt),
      cluster.appSession(self, runtime),
      options,
      {},
    );
    if (this.#isChecked) return;
    this.#runners.push(
      new ShardJobs(running.jobSteps, (isWanted, onKey) => new LedKeys(node, runtime, isWanted, onKey)),
    );
    this.#apps.set(runtime, running);
  }

  readonly #onAttempt = ({ key, target }: Order, { attempt, id }: { id: string; attempt: number }): void => {
    const known = this.#attempts.get(key) ?? { id, numbers: new Set<number>() };
    // AP-52: "pay" has three attempts, and a further one if it is interrupted.
    const isRight = known.id === id && !known.numbers.has(attempt) && attempt <= (target === "pay" ? 4 : 1);
    this.#cluster.observe(() =>
      ensure(isRight, "AP-41", () => `attempt ${attempt} of ${key} has the id ${id}`),
    );
    if (known.numbers.size > 0) this.counts["actions repeated"]++;
    known.numbers.add(attempt);
    this.#attempts.set(key, known);
  };
}

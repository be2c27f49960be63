/** The life of an app on a simulated cluster, whose nodes get each version one after the other. */
import type { RunningApp } from "@khonsu/app";
import { deployApp, errorCodeOf, ShardJobs } from "@khonsu/app/internal";
import { backup, restore } from "@khonsu/cluster";
import { LedKeys } from "@khonsu/cluster/internal";
import { isKhonsuError } from "@khonsu/core";
import type { NodeProcess } from "../../../../packages/testkit/src/simulator/cluster/node-machine.ts";
import { TestCluster } from "../../../../packages/testkit/src/simulator/cluster/test-cluster.ts";
import { Prng } from "../../../../packages/testkit/src/simulator/prng.ts";
import { makeApp, type Subscription, type Version } from "./installed/life-app.ts";
import { DEPLOYMENTS, FIRST_VERSION, Life, type Row, type World } from "./life.ts";

const LIMIT_MS = 600_000;
const caller = { kind: "client", name: "", isReadOnly: false } as const;

export async function simulateLife(seed: number, steps: number): ReturnType<Life["check"]> {
  const prng = new Prng(seed);
  const life = new Life(() => prng.fraction());
  const world = new SimulatedWorld(life, seed);
  const operations = [...DEPLOYMENTS, ...DEPLOYMENTS, ...Object.keys(world.faults), "backup", "restore"];
  try {
    await world.open();
    for (let step = 0; step < steps; step++) {
      const operation = life.pick(operations);
      // A new cluster has a runtime of its own, which cannot start within that of the old one.
      if (operation === "restore") await life.restore(world);
      await world.settle(life.step(world, operation));
    }
    return await world.settle(life.check(world));
  } finally {
    world.close();
  }
}

class SimulatedWorld implements World {
  readonly faults = {
    kill: () => this.#interrupt(0),
    stop: () => this.#interrupt(2000),
    split: () => this.#split(),
  };
  readonly #life: Life;
  readonly #seed: number;
  readonly #apps = new WeakMap<NodeProcess, { readonly running: RunningApp; readonly jobs: ShardJobs }>();
  #cluster!: TestCluster;
  #version = FIRST_VERSION;
  #backup: Uint8Array[] = [];
  /** The true time when the present cluster was opened. */
  #epochMs = 1_700_000_000_000;

  constructor(life: Life, seed: number) {
    this.#life = life;
    this.#seed = seed;
  }

  /** With one replica, a node that is down takes its shards with it. */
  async open(): Promise<void> {
    const seed = this.#seed;
    const options = { nodes: 3, shards: 2, replicas: seed % 2 === 0 ? 3 : 1, isOnTime: true };
    this.#cluster = await TestCluster.open({
      ...options,
      seed,
      epochMs: this.#epochMs,
      ...(seed % 4 < 2 && { delimiter: "/" }),
    });
    const chunks = this.#backup;
    const read = async function* () {
      yield* chunks;
    };
    if (chunks.length > 0)
      await this.settle(restore(this.#cluster.node(1).session(), read, { runJobs: true }));
    await this.settle(this.deploy(this.#version));
  }

  close(): void {
    this.#cluster.close();
    for (const { error } of this.#cluster.problems) throw error;
  }

  settle<T>(work: Promise<T>): Promise<T> {
    return this.#cluster.runtime.settle(work, LIMIT_MS);
  }

  sleep(milliseconds: number): Promise<void> {
    return this.#cluster.runtime.sleep(milliseconds);
  }

  async call(name: string, args: Subscription): Promise<boolean> {
    return (await this.#respond(name, JSON.stringify(args))) !== undefined;
  }

  async rows(): Promise<Row[] | undefined> {
    const reply = await this.#respond("all", undefined);
    return reply && JSON.parse(reply).result;
  }

  async deploy(version: Version): Promise<void> {
    this.#version = version;
    for (const node of this.#cluster.ids) {
      await this.#deployOn(node);
      await this.sleep(this.#life.pick([0, 300, 1500]));
    }
  }

  async backUp(): Promise<void> {
    const chunks: Uint8Array[] = [];
    await backup(this.#cluster.node(1).session(), {
      write: async (bytes) => void chunks.push(bytes.slice()),
    });
    this.#backup = chunks;
  }

  restore(): Promise<void> {
    this.#epochMs += Math.ceil(this.#cluster.runtime.now());
    this.close();
    return this.open();
  }

  /** Undefined after an error. Any node may run any call, so the versions of a rollout meet. */
  #respond(name: string, args: string | undefined): Promise<string | undefined> {
    const { process } = this.#cluster.machine(this.#life.pick(this.#cluster.ids));
    const running = process && this.#apps.get(process)?.running;
    return new Promise((resolve) => {
      this.#cluster.runtime.schedule(running === undefined ? 100 : 8000, () => resolve(undefined));
      const onReply = (reply: string) => resolve(errorCodeOf(reply) === undefined ? reply : undefined);
      process?.run(() => void running?.respond({ name, args, caller }).then(onReply));
    });
  }

  async #deployOn(id: number): Promise<void> {
    const cluster = this.#cluster;
    while (!cluster.isServing(id)) await this.sleep(50);
    const [node, runtime, epochMs] = [cluster.node(id), cluster.machine(id).process!, this.#epochMs];
    const app = makeApp(this.#version, async (key, subscription) => {
      if (!this.#life.onPayment(key, subscription.id)) return;
      await new Promise<void>((resolve) => runtime.schedule(this.#life.pick([5, 200, 1200]), resolve));
      if (runtime.random() < 0.2) throw new Error("The service has failed");
    });
    const options = {
      runtime,
      wallClock: () => epochMs + cluster.runtime.now(),
      limits: { timeoutMs: 2000 },
      onEvent() {},
    };
    for (let attempts = 1; ; attempts++) {
      try {
        const running = await deployApp(app, node.session(), options, { version: `${this.#version.number}` });
        const follow = (isWanted: (key: string) => boolean, onKey: (key: string) => void) =>
          new LedKeys(node, runtime, isWanted, onKey);
        const jobs = this.#apps.get(runtime)?.jobs ?? new ShardJobs(running.jobSteps, follow);
        jobs.deploy(running.jobSteps);
        this.#apps.set(runtime, { running, jobs });
        return;
      } catch (error) {
        if (attempts === 20 || !isKhonsuError(error)) throw error;
        await this.sleep(500);
      }
    }
  }

  async #interrupt(graceMs: number): Promise<void> {
    const id = this.#life.pick(this.#cluster.ids);
    if (graceMs > 0) await this.#apps.get(this.#cluster.machine(id).process!)!.jobs.close(graceMs);
    this.#cluster.crash(id);
    await this.sleep(this.#life.pick([100, 4000]));
    await this.#cluster.start(id);
    await this.#deployOn(id);
  }

  /** It is refused while another split is in progress, and continues during the next operations. */
  async #split(): Promise<void> {
    const shard = Math.floor(this.#life.pick([0, 0.5, 0.9]) * this.#cluster.placement.shardCount);
    const splitting = this.#cluster.member(1).changeShards({ kind: "split", shard });
    await splitting.catch((error) => isKhonsuError(error) || Promise.reject(error));
  }
}

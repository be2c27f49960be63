// A cluster whose members join and leave at random, with a workload that detects lost data. Clients transfer
// amounts between accounts, and each client has a register that only increases.

import { migrationsOf, shardsOf } from "@khonsu/cluster/internal";
import { type RecordBatch, tableFromArrays } from "apache-arrow";
import { isSettled } from "../../../testkit/src/simulator/cluster/check-members.ts";
import { TestCluster, type TestClusterOptions } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import { ensure } from "../../../testkit/src/simulator/failure.ts";

const ACCOUNTS = Array.from({ length: 12 }, (_, index) => `account-${index}`);
const CLIENTS = [0, 1, 2];
const BALANCE = 100;
const NODES_MAX = 7;

const batch = (value: number): RecordBatch =>
  tableFromArrays({ id: Int32Array.of(1), value: Int32Array.of(value) }).batches[0]!;
const numberIn = (found: RecordBatch | undefined): number => Number(found?.getChild("value")?.get(0) ?? 0);

const TROUBLES = [
  "join",
  "leave",
  "wipe",
  "crash",
  "crash",
  "isolate",
  "kill-mover",
  "isolate-mover",
] as const;

/** Keys migrate between shards, and nodes that take part in a migration crash. */
export const MIGRATIONS = [
  "split",
  "split",
  "split",
  "merge",
  "merge",
  "cancel",
  "kill-source",
  "kill-source",
] as const;

export type Trouble = (typeof TROUBLES)[number] | (typeof MIGRATIONS)[number];

export class Churn {
  readonly cluster: TestCluster;
  /** The last value of each client that was acknowledged. */
  readonly #acknowledged = CLIENTS.map(() => 0);
  /** How often each kind of fault happened. */
  readonly counts: Record<string, number> = {};
  transfers = 0;
  #isOver = false;
  #clients: Promise<unknown> = Promise.resolve();
  #starting: Promise<unknown>[] = [];

  private constructor(cluster: TestCluster) {
    this.cluster = cluster;
  }

  static async open(seed: string, options: Omit<TestClusterOptions, "seed">): Promise<Churn> {
    const churn = new Churn(await TestCluster.open({ seed, ...options }));
    const opening = churn.cluster
      .node(1)
      .session()
      .transact((tx) => {
        for (const key of ACCOUNTS) tx.write(key, batch(BALANCE));
      });
    await churn.cluster.runtime.settle(opening);
    return churn;
  }

  /**
   * Causes `troubles` faults and membership changes, one after the other, while clients continue. Then heals
   * the cluster and starts all nodes.
   *
   * @param others further kinds of faults
   */
  async run(troubles: number, others: readonly Trouble[] = []): Promise<void> {
    const { cluster } = this;
    const { runtime } = cluster;
    this.#isOver = false;
    this.#clients = Promise.all(CLIENTS.map((client) => this.#client(client)));
    for (let trouble = 0; trouble < troubles; trouble++) {
      await runtime.elapse(runtime.choices.integer(20, 1500));
      await this.#do(runtime.choices.pick([...TROUBLES, ...others]));
    }
    cluster.heal();
    for (const id of cluster.ids) if (!cluster.isRunning(id) && !this.#isGone(id)) this.#start(id);
    this.#isOver = true;
    await runtime.settle(this.#clients, 240_000);
    await runtime.settle(Promise.all(this.#starting), 240_000);
    await runtime.elapse(5000);
  }

  /** Checks that all acknowledged writes are present, and that the total of the accounts is unchanged. */
  async check(): Promise<void> {
    const { runtime } = this.cluster;
    const reading = this.cluster.members[0]!.node.session().transact(
      async (tx) => {
        const balances = await Promise.all(ACCOUNTS.map(async (key) => numberIn(await tx.read(key))));
        const registers = await Promise.all(
          CLIENTS.map(async (client) => numberIn(await tx.read(`client-${client}`))),
        );
        return { total: balances.reduce((sum, each) => sum + each, 0), registers };
      },
      { readOnly: true },
    );
    const { total, registers } = await runtime.settle(reading);
    ensure(total === ACCOUNTS.length * BALANCE, "bank", () => `the total is ${total}`);
    for (const client of CLIENTS) {
      ensure(
        registers[client]! >= this.#acknowledged[client]!,
        "durability",
        () =>
          `client ${client} got an acknowledgement for ${this.#acknowledged[client]} but reads ${registers[client]}`,
      );
    }
  }

  async #client(client: number): Promise<void> {
    const { runtime } = this.cluster;
    for (let next = this.#acknowledged[client]! + 1; !this.#isOver; next++) {
      const nodes = this.cluster.members.filter(({ directory }) => directory.state !== undefined);
      if (nodes.length === 0) {
        await runtime.sleep(50);
        continue;
      }
      const session = runtime.choices.pick(nodes).node.session();
      const [from, to] = [runtime.choices.pick(ACCOUNTS), runtime.choices.pick(ACCOUNTS)];
      const transfer = session.transact(
        async (tx) => {
          const [source, target] = [numberIn(await tx.read(from)), numberIn(await tx.read(to))];
          if (from !== to) {
            tx.write(from, batch(source - 1));
            tx.write(to, batch(target + 1));
          }
          tx.write(`client-${client}`, batch(next));
        },
        { maxRetries: 3 },
      );
      const settled = transfer.then(
        () => {
          this.transfers += 1;
          this.#acknowledged[client] = next;
        },
        // The transaction was rejected, is in doubt, or has run out of retries. All of this is expected here.
        () => {},
      );
      await Promise.race([settled, runtime.sleep(15_000)]);
      await runtime.sleep(runtime.choices.integer(1, 40));
    }
  }

  async #do(kind: Trouble): Promise<void> {
    const { cluster } = this;
    const { choices } = cluster.runtime;
    const running = cluster.ids.filter((id) => cluster.isRunning(id));
    const mover = cluster.directoryLeader;
    switch (kind) {
      case "join":
        return this.#join();
      case "leave":
        return this.#leave(choices.pick(running));
      case "wipe":
        return this.#wipe(choices.pick(running));
      case "crash":
        return this.#crash(choices.pick(running));
      case "isolate":
        return this.#isolate(choices.pick(running));
      case "kill-mover":
        return mover === undefined ? undefined : this.#crash(mover);
      case "isolate-mover":
        return mover === undefined ? undefined : this.#isolate(mover);
      case "split":
      case "merge":
      case "cancel":
        return this.#migration(kind);
      case "kill-source":
        return this.#killSource();
    }
  }

  async #migration(kind: "split" | "merge" | "cancel"): Promise<void> {
    const { runtime } = this.cluster;
    const { choices } = runtime;
    const member = choices.pick(this.cluster.members);
    const { state } = member.directory;
    if (state === undefined) return;
    const shards = shardsOf(state);
    const [shard, into] = [choices.pick(shards), choices.pick(shards)];
    // A new shard for each split would be more than a run can serve.
    if (kind === "split" && shards.length > 5) return;
    const change = kind === "cancel" ? { kind } : kind === "merge" ? { kind, shard, into } : { kind, shard };
    const changed = member.changeShards(change).then(
      () => this.#count(kind),
      () => {},
    );
    await runtime.settle(Promise.race([changed, runtime.sleep(3000)]));
  }

  /** Crashes the node that copies keys to another shard. */
  async #killSource(): Promise<void> {
    const migrations = this.cluster.members.flatMap(({ directory, node }) => {
      const source = directory.state && migrationsOf(directory.state).inFlight?.source;
      return source === undefined ? [] : [node.replicaOf(source)?.consensus.status().leader];
    });
    const leader = migrations.find((each) => each !== undefined);
    if (leader !== undefined && this.cluster.isRunning(leader)) await this.#crash(leader);
  }

  #count(kind: string): void {
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
  }

  #start(id: number): void {
    this.#starting.push(
      this.cluster
        .start(id)
        .catch((error: unknown) => this.cluster.problems.push({ node: id, group: -1, error })),
    );
  }

  /** Starts a new node, or one that has left, with an empty disk. */
  async #join(): Promise<void> {
    const free = Array.from({ length: NODES_MAX }, (_, index) => index + 1).filter(
      (id) => !this.cluster.ids.includes(id) || (this.#isGone(id) && !this.cluster.isRunning(id)),
    );
    if (free[0] === undefined) return;
    this.#count("join");
    this.cluster.wipe(free[0]);
    this.#start(free[0]);
  }

  async #leave(id: number): Promise<void> {
    const { runtime } = this.cluster;
    const changed = runtime.choices.pick(this.cluster.members).directory.change({ kind: "remove", node: id });
    const settled = changed.then(
      () => this.#count("leave"),
      () => {},
    );
    await runtime.settle(Promise.race([settled, runtime.sleep(3000)]));
  }

  /**
   * Destroys the disk of a node, once all replicas are complete. Two lost disks at a time could be a
   * majority.
   */
  async #wipe(id: number): Promise<void> {
    const { cluster } = this;
    const isWhole = () =>
      isSettled(cluster) && cluster.ids.every((each) => cluster.isRunning(each) || this.#isGone(each));
    await cluster.until(isWhole, 3000).catch(() => {});
    const sizes = [...cluster.directory.state!.groups.values()].map(({ replicas }) => replicas.length);
    if (!isWhole() || Math.min(...sizes) < 3 || !cluster.isRunning(id)) return;
    this.#count("wipe");
    cluster.wipe(id);
    await cluster.runtime.elapse(cluster.runtime.choices.integer(10, 500));
    this.#start(id);
  }

  async #crash(id: number): Promise<void> {
    this.#count("crash");
    this.cluster.crash(id);
    await this.cluster.runtime.elapse(this.cluster.runtime.choices.integer(10, 1000));
    this.#start(id);
  }

  async #isolate(id: number): Promise<void> {
    this.#count("isolate");
    this.cluster.isolate(id);
    await this.cluster.runtime.elapse(this.cluster.runtime.choices.integer(100, 1500));
    this.cluster.heal();
  }

  #isGone(id: number): boolean {
    return this.cluster.members.some(({ directory }) => directory.state?.members.get(id)?.state === "gone");
  }
}

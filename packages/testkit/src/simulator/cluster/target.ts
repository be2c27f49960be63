// Simulates a whole cluster: the runtime of `@khonsu/cluster` with its directory, over `@khonsu/paxos`, with
// faults of all layers at once. Checks from outside cover the histories of the clients and each step of each
// group. At the end all faults are healed. Then no transaction may stay in doubt, all acknowledged writes
// must be present, and the replicas must agree.

import process from "node:process";
import { LATEST_VERSION, migrationsOf } from "@khonsu/cluster/internal";
import { asFailure, SimulationFailure } from "../failure.ts";
import { describeFault } from "../fault.ts";
import { FaultAtlas } from "../fault-atlas.ts";
import { FaultInjector } from "../fault-injector.ts";
import { CALM_NETWORK } from "../network.ts";
import { Prng } from "../prng.ts";
import type { RunObservation, RunResult, Target } from "../target.ts";
import { audit, openAccounts } from "./bank.ts";
import { CallClients } from "./calls/call-clients.ts";
import { checkMembers, checkShards, isSettled } from "./check-members.ts";
import { ReadinessCheck } from "./check-readiness.ts";
import { checkRoom } from "./check-room.ts";
import { Clients } from "./clients.ts";
import { checkHealed } from "./healed.ts";
import { checkHistory } from "./histories.ts";
import { JobClients } from "./jobs/job-clients.ts";
import { checkOutage } from "./outage.ts";
import { checkPartitionOutage } from "./partition-outage.ts";
import { type ClusterPart, type ClusterPlan, DURING_MIGRATIONS, planCluster } from "./plan.ts";
import { PROFILES } from "./profiles.ts";
import { faultSurface } from "./surface.ts";
import { TestCluster } from "./test-cluster.ts";
import { IndexClients } from "./values/index-clients.ts";
import { PartitionClients } from "./values/partition-clients.ts";
import { TableClients } from "./values/table-clients.ts";

/** How long an operator takes to notice a fenced node and restart it, in milliseconds. */
const OPERATOR_MS = 300;
/** The faults after which a node cannot determine how old its data is. */
const AGES_NEED_NONE = ["clock", "crash", "crash-all"];
/** TX-60 holds if no clock runs faster or slower by more than this. */
const DRIFT_MAX_PPM = 500;
/** The errors that may stop a replica when disks fail or are lost, and when members are replaced. */
const EXPECTED_PROBLEMS: ReadonlySet<unknown> = new Set([
  "KHONSU_STORAGE_FAILED",
  "KHONSU_STORAGE_CORRUPT",
  "KHONSU_IDENTITY_MISMATCH",
  "KHONSU_REPLICA_RETIRED",
  "KHONSU_REPLICA_STOPPED",
  "KHONSU_MEMBER_RETIRED",
]);

export const clusterTarget: Target<ClusterPart, ClusterPlan> = {
  name: "cluster",
  description: "three nodes with sharded, replicated transactions, and faults in all layers",
  profiles: {
    ...Object.fromEntries(Object.entries(PROFILES).map(([name, { about }]) => [name, about])),
    [DURING_MIGRATIONS]:
      "any other profile, during key migrations with leader changes, and clients with old key maps",
  },
  plan: planCluster,
  run,
  describePart,
};

function describePart(part: ClusterPart): string {
  if (part.kind === "fault")
    return `${(part.event.atUs / 1_000).toFixed(1)} ms: ${describeFault(part.event.fault)}`;
  if (part.kind === "tables") return `table client ${JSON.stringify(part)}`;
  const who = `client ${part.process} through node ${part.node}`;
  if (part.kind === "audit") return `${who}: audit`;
  if (part.kind === "transfer") return `${who}: transfer from ${part.from} to ${part.to}`;
  return `${who}: ${JSON.stringify(part.steps)} ${JSON.stringify(part.manner)}`;
}

async function run(plan: ClusterPlan, { traceLinesMax }: RunObservation): Promise<RunResult> {
  const { setup } = plan;
  const { hasCalls, hasJobs, inDoubtMs, manner, outage, restores, retention, slowApplies, tickMs } =
    PROFILES[setup.profile];
  const cluster = await TestCluster.open({
    ...setup,
    seed: plan.seed,
    retention: { snapshotMs: setup.snapshotMs, outcomeMs: setup.outcomeMs, everyMs: retention.everyMs },
    tickMs,
    inDoubtMs,
    restores,
    slowApplies,
    measuresRoom: PROFILES[setup.profile].measuresRoom,
    // The outcomes of calls are then in the shard of their route.
    ...((outage === "keys" || ((hasCalls || hasJobs) && setup.valueSeed % 2 === 0)) && { delimiter: "/" }),
    // If a commit is already in the log but still hidden, the age of data is computed from wall clocks.
    isOnTime: manner.available !== undefined,
    traceLinesMax,
  });
  const simulation = new ClusterSimulation(plan, cluster);
  let failure: SimulationFailure | undefined;
  // In a real node, an unhandled rejection would end the process.
  const onUnhandled = (error: unknown) => {
    cluster.failure ??= asFailure(error);
  };
  process.on("unhandledRejection", onUnhandled);
  try {
    await simulation.run();
  } catch (error) {
    failure = cluster.failure ?? asFailure(error);
    cluster.trace.add(cluster.runtime.scheduler.nowUs, undefined, `FAILED ${failure.kind} ${failure.check}`);
  }
  await new Promise((resolve) => setImmediate(resolve)); // lets unhandled rejections be reported
  process.off("unhandledRejection", onUnhandled);
  failure ??= cluster.failure;
  const { scheduler } = cluster.runtime;
  const result = { steps: scheduler.steps, simulatedUs: scheduler.nowUs };
  const { faults, counts } = simulation;
  cluster.close();
  return { ...result, faults, counts, failure, trace: cluster.trace };
}

class ClusterSimulation {
  readonly #plan: ClusterPlan;
  readonly #cluster: TestCluster;
  readonly #prng: Prng;
  readonly #clients: Clients;
  readonly #tables: TableClients;
  readonly #indexes: IndexClients | undefined;
  readonly #partitions: PartitionClients | undefined;
  readonly #calls: CallClients | undefined;
  readonly #jobs: JobClients | undefined;
  readonly #injector: FaultInjector;
  readonly #starting = new Set<number>();
  /** The node that stays down at the end. */
  #leftDown: number | undefined;
  #isHealed = false;
  #outageCounts: Record<string, number> = {};

  constructor(plan: ClusterPlan, cluster: TestCluster) {
    const { nodes, wipes } = plan.setup;
    this.#plan = plan;
    this.#cluster = cluster;
    this.#prng = new Prng(`cluster/${plan.seed}/simulation`);
    this.#clients = new Clients(cluster, plan.setup);
    this.#tables = new TableClients(cluster, plan.setup);
    if (PROFILES[plan.setup.profile].hasIndexes) {
      this.#indexes = new IndexClients(cluster, plan.setup.valueSeed);
      cluster.buildStepMs = this.#prng.split("builds").pick([1, 10, 50]);
    }
    if (PROFILES[plan.setup.profile].hasPartitions)
      this.#partitions = new PartitionClients(cluster, plan.setup.valueSeed);
    const { hasCalls, hasJobs, hasPartitionRoutes = false } = PROFILES[plan.setup.profile];
    if (hasCalls) this.#calls = new CallClients(cluster, plan.setup.valueSeed, hasPartitionRoutes);
    if (hasJobs) this.#jobs = new JobClients(cluster, plan.setup.valueSeed, hasPartitionRoutes);
    const ids = Array.from({ length: nodes }, (_, index) => index + 1);
    const atlas = new FaultAtlas(this.#prng.split("atlas"), { nodes: ids, damagedMax: 1, wipes });
    const surface = faultSurface(cluster, atlas, (node) => this.#restart(node));
    this.#injector = new FaultInjector(surface, this.#prng.split("faults"));
    cluster.onFenced = (node, code) => this.#replaceProcess(node, code);
  }

  async run(): Promise<void> {
    const { parts, setup } = this.#plan;
    const { runtime } = this.#cluster;
    await runtime.settle(this.#switchShards());
    const { values } = this.#clients;
    if (setup.profile === "bank") await runtime.settle(openAccounts(this.#cluster.node(1).session(), values));
    if (this.#indexes !== undefined) await runtime.settle(this.#indexes.load());
    if (this.#partitions !== undefined) await runtime.settle(this.#partitions.load());
    if (this.#calls !== undefined) await runtime.settle(this.#calls.load());
    if (this.#jobs !== undefined) await runtime.settle(this.#jobs.load());
    const { losesData, measuresRoom, targetFaults } = PROFILES[setup.profile];
    const readiness = losesData ? new ReadinessCheck(this.#cluster) : undefined;
    const startUs = runtime.scheduler.nowUs;
    const events = parts.flatMap((part) => (part.kind === "fault" ? [part.event] : []));
    this.#injector.schedule(events.map((event) => ({ ...event, atUs: startUs + event.atUs })));
    const working = Promise.all([
      this.#clients.run(parts.filter((part) => part.kind !== "fault" && part.kind !== "tables")),
      this.#tables.run(parts.filter((part) => part.kind === "tables")),
      this.#indexes?.run(setup.faultsUntilUs / 1_000),
      this.#partitions?.run(setup.faultsUntilUs / 1_000),
      this.#calls?.run(setup.faultsUntilUs / 1_000),
      this.#jobs?.run(setup.faultsUntilUs / 1_000),
    ]);
    working.catch(() => {}); // a rejection is handled where it is awaited below
    await this.#during(runtime.elapse(setup.faultsUntilUs / 1_000));
    this.#heal();
    await this.#during(runtime.settle(working, 600_000));
    if (readiness !== undefined) await this.#during(readiness.finish());
    const isMigrated = setup.isDuringMigrations || setup.hasMigrations;
    // The later checks need a cluster without commits, which recurring jobs would keep making.
    if (this.#jobs !== undefined) await this.#during(this.#jobs.check());
    // Amid jobs, a migration may still be copying.
    if (isMigrated || "join" in targetFaults || this.#jobs !== undefined)
      await this.#during(this.#checkMembers());
    await this.#during(checkHealed(this.#cluster));
    if (isMigrated || "shift" in targetFaults) checkShards(this.#cluster);
    await this.#during(this.#checkPresent());
    if (measuresRoom) await this.#during(checkRoom(this.#cluster, this.#prng.split("room")));
    this.#requireNoFailure();
    const hasDrift = events.some(
      ({ fault }) => fault.kind === "clock" && Math.abs(fault.driftPpm) > DRIFT_MAX_PPM,
    );
    checkHistory(PROFILES[setup.profile], this.#clients, hasDrift);
    // A restarted node computes the age from its wall clock, which may be wrong.
    const { counts } = this.#injector;
    if (AGES_NEED_NONE.every((fault) => counts[fault] === undefined)) this.#clients.ages.check();
    const { outage } = PROFILES[setup.profile];
    if (outage === undefined) return;
    const prng = this.#prng.split("outage");
    this.#outageCounts =
      outage === "keys"
        ? { "shards serving in outages": await checkOutage(this.#cluster, prng) }
        : { "calls served in outages": await checkPartitionOutage(this.#cluster, prng) };
    this.#requireNoFailure();
  }

  /** Switches the shards to the latest feature version, which requires all nodes, before faults begin. */
  async #switchShards(): Promise<void> {
    const { router } = this.#cluster.node(1);
    for (let shard = 0; shard < this.#plan.setup.shards;) {
      const response = await router
        .ask(shard, { kind: "featureVersion", isOfNode: false })
        .catch(() => undefined);
      if (response?.kind === "featureVersion" && response.version === LATEST_VERSION) shard++;
      else await this.#cluster.runtime.sleep(20);
    }
  }

  /** Checks that every replica is on its node, and that no node keeps one that has moved away. */
  async #checkMembers(): Promise<void> {
    await this.#cluster.until(() => isSettled(this.#cluster), 120_000);
    checkMembers(this.#cluster);
  }

  get faults(): Record<string, number> {
    const { network, ids } = this.#cluster;
    const faults: Record<string, number> = {
      ...this.#injector.counts,
      "message:lost": network.counts.lost,
      "message:duplicated": network.counts.duplicated,
      "message:reordered": network.counts.reordered,
      "message:blocked": network.counts.blocked,
      "message:clogged": network.counts.clogged,
    };
    for (const id of ids) {
      for (const [name, count] of Object.entries(this.#cluster.disk(id).counts))
        faults[`disk:${name}`] = (faults[`disk:${name}`] ?? 0) + count;
    }
    return faults;
  }

  get counts(): Record<string, number> {
    const { counts, history } = this.#clients;
    const outcomes = (name: string) => history.filter(({ outcome }) => outcome === name).length;
    const { done, removed } = migrationsOf(this.#cluster.members[0]?.directory.state ?? {});
    const migrations = done.length === 0 ? {} : { shifts: done.length, removals: removed.length };
    return {
      ...counts,
      ...this.#tables.counts,
      ...this.#indexes?.counts,
      ...this.#partitions?.counts,
      ...this.#calls?.counts,
      ...this.#jobs?.counts,
      ...migrations,
      ...this.#outageCounts,
      ok: outcomes("ok"),
      fail: outcomes("fail"),
      unknown: outcomes("unknown"),
    };
  }

  /** Waits for `work`, then ends the run if a check has failed meanwhile inside the product. */
  async #during(work: Promise<unknown>): Promise<void> {
    await work;
    this.#requireNoFailure();
  }

  #requireNoFailure(): void {
    if (this.#cluster.failure !== undefined) throw this.#cluster.failure;
    for (const { error, group, isOfMigration, node } of this.#cluster.problems) {
      const code = error instanceof Error && "code" in error ? error.code : undefined;
      if (EXPECTED_PROBLEMS.has(code)) continue;
      // Faults can take a shard's majority for longer than a request waits. The migration then resumes.
      if (isOfMigration === true && code === "KHONSU_UNAVAILABLE") continue;
      throw new SimulationFailure(
        "crash",
        String(code ?? "exception"),
        `node ${node}, group ${group}: ${error}`,
        {
          cause: error,
        },
      );
    }
  }

  /** Heals all faults. One node may stay down. */
  #heal(): void {
    const { ids, machine, network, runtime, trace } = this.#bound();
    this.#leftDown = this.#plan.setup.leavesOneDown ? this.#pickLeftDown(ids) : undefined;
    this.#isHealed = true;
    this.#injector.healAll();
    this.#cluster.settleDown();
    network.setQuality(CALM_NETWORK);
    for (const id of ids) machine(id).setRight();
    if (this.#leftDown !== undefined) this.#cluster.crash(this.#leftDown);
    trace.add(runtime.scheduler.nowUs, undefined, `heal, all but ${this.#leftDown ?? "none"}`);
  }

  /**
   * Picks the node that stays down. A node with damaged records cannot vote on them until another node has
   * repaired them, so of three voters no other one may be missing.
   */
  #pickLeftDown(ids: readonly number[]): number | undefined {
    const { damaged } = this.#cluster;
    if (damaged.size > 1) return undefined;
    return this.#prng.split("left down").pick(damaged.size === 0 ? ids : [...damaged]);
  }

  #bound() {
    const { ids, network, runtime, trace } = this.#cluster;
    return { ids, network, runtime, trace, machine: (id: number) => this.#cluster.machine(id) };
  }

  #restart(node: number): void {
    if (node === this.#leftDown || this.#starting.has(node) || this.#cluster.isRunning(node)) return;
    this.#starting.add(node);
    this.#cluster
      .start(node)
      .catch((error: unknown) => {
        this.#cluster.problems.push({ node, group: -1, error });
      })
      .finally(() => this.#starting.delete(node));
  }

  /** Acts as the operator that restarts the node of a fenced replica. */
  #replaceProcess(node: number, code: string): void {
    const { process } = this.#cluster.machine(node);
    void this.#cluster.runtime.sleep(OPERATOR_MS).then(() => {
      if (process?.isOver !== false) return;
      // A replica that has moved away needs no restart. A restart during the final checks would stop their
      // client.
      if (this.#isHealed && code === "KHONSU_REPLICA_RETIRED") return;
      this.#cluster.crash(node);
      // The process may not have finished starting.
      this.#starting.delete(node);
      this.#restart(node);
    });
  }

  /** Checks that all acknowledged writes are present, by adding one more read of all keys to the history. */
  async #checkPresent(): Promise<void> {
    const { parts, setup } = this.#plan;
    const through = this.#cluster.ids.find((id) => this.#cluster.isStaying(id)) ?? 1;
    await this.#tables.check(through);
    this.#indexes?.check();
    await this.#partitions?.check();
    await this.#calls?.check();
    if (setup.profile === "bank") {
      const isRead = await this.#cluster.runtime.settle(
        audit(this.#cluster.node(through).session(), 20, this.#clients.values),
      );
      if (!isRead) throw new SimulationFailure("liveness", "final-read", "the accounts cannot be read");
      return;
    }
    const steps = keysOf(parts).map((key) => ["r", key] as const);
    const manner = {
      pausesMs: [],
      consistency: "strict",
      onConflict: "fail",
      token: "none",
      again: undefined,
    } as const;
    const by = { process: setup.processes, node: through, thinkMs: 0 };
    const read = { ...by, kind: "transaction", steps, manner } as const;
    for (let attempts = 0; attempts < 20; attempts += 1)
      if (await this.#cluster.runtime.settle(this.#clients.execute(read, through))) return;
    throw new SimulationFailure("liveness", "final-read", "the keys cannot be read");
  }
}

/** All keys that occur in the transactions of a plan. */
function keysOf(parts: readonly ClusterPart[]): string[] {
  const keys = new Set<string>();
  for (const part of parts) {
    if (part.kind !== "transaction") continue;
    for (const [kind, key] of part.steps) if (kind !== "scan" && kind !== "page") keys.add(String(key));
  }
  return [...keys].sort();
}

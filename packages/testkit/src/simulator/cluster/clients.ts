// The clients of a run. Each client issues its operations one after the other through a node, and records the
// results in a history. If a client waits too long or its node crashes, the outcome of the operation is
// unknown.

import { type ClusterNode, ClusterSession, type SessionPosition } from "@khonsu/cluster";
import { LiveKeyMap, type ShardAccess } from "@khonsu/cluster/internal";
import type { CommitTimestamp } from "@khonsu/core";
import type { Operation } from "../../history/index.ts";
import { ensure } from "../failure.ts";
import { Ages } from "./ages.ts";
import { audit, transfer } from "./bank.ts";
import { committingTwice } from "./commit-twice.ts";
import { type ExecutedOnCluster, executeOnCluster, ignorableSteps, unread } from "./execute.ts";
import type { ClusterOperation, ClusterSetup } from "./plan.ts";
import { PROFILES } from "./profiles.ts";
import type { TestCluster } from "./test-cluster.ts";
import { withinLimit } from "./values/message-limit.ts";
import { RealValues } from "./values/real-values.ts";

type TransactionOperation = Extract<ClusterOperation, { kind: "transaction" }>;

/** How long a client waits for a response before it counts the outcome as unknown, in milliseconds. */
const TIMEOUT_MS = 10_000;
/** Process numbers from here on belong to no client. */
const OTHERS_FROM = 1_000;

export class Clients {
  readonly history: Operation[] = [];
  /** The operations that read a snapshot of any replica. */
  readonly snapshots = new Set<Operation>();
  /** The operations that were stale reads from the local node. */
  readonly staleReads = new Set<Operation>();
  /** The keys whose writes `ignore` has dropped. */
  readonly dropped = new Map<Operation, readonly string[]>();
  readonly ages = new Ages();
  readonly counts = { transfers: 0, audits: 0 };
  readonly values: RealValues;
  readonly #cluster: TestCluster;
  readonly #setup: ClusterSetup;
  /**
   * Increases with every invocation and completion, so that the history shows which operations ended before
   * another began.
   */
  #stamp = 0;
  #others = 0;
  /** The token of each client's last session, and the highest of all tokens. */
  readonly #tokens = new Map<number, CommitTimestamp>();
  #latest = 0 as CommitTimestamp;
  /** The position of each client, in profiles with stale reads. */
  readonly #positions = new Map<number, SessionPosition>();
  readonly #maps = new Map<number, LiveKeyMap>();

  constructor(cluster: TestCluster, setup: ClusterSetup) {
    this.#cluster = cluster;
    this.#setup = setup;
    this.values = new RealValues(cluster, setup.valueSeed);
  }

  /** Resolves once every client has finished its operations. */
  async run(operations: readonly ClusterOperation[]): Promise<void> {
    const processes = Array.from({ length: this.#setup.processes }, (_, process) =>
      this.#runOne(operations.filter((operation) => operation.process === process)),
    );
    await Promise.all(processes);
  }

  async #runOne(operations: readonly ClusterOperation[]): Promise<void> {
    const { runtime } = this.#cluster;
    for (const operation of operations) {
      await runtime.sleep(operation.thinkMs);
      await this.#cluster.whenServing(operation.node, (through) => this.execute(operation, through));
    }
  }

  /**
   * Executes one operation through a running node. Returns whether the operation is known to have succeeded.
   */
  async execute(operation: ClusterOperation, through: number): Promise<boolean> {
    const { runtime, trace } = this.#cluster;
    const late = runtime.sleep(TIMEOUT_MS).then(() => undefined);
    if (operation.kind === "transaction") return this.#transaction(operation, through, late);
    const attempt = this.#cluster.onNode(through, (node) =>
      operation.kind === "audit"
        ? audit(node.session(), undefined, this.values)
        : transfer(node.session(), operation.from, operation.to, this.values, () =>
            operation.pauseMs ? runtime.sleep(operation.pauseMs) : undefined,
          ),
    );
    const isDone = (await Promise.race([attempt, late])) === true;
    if (isDone) this.counts[operation.kind === "audit" ? "audits" : "transfers"] += 1;
    trace.add(runtime.scheduler.nowUs, `c${operation.process}`, () => `${operation.kind} ${isDone}`);
    return isDone;
  }

  async #transaction(
    operation: TransactionOperation,
    through: number,
    late: Promise<undefined>,
  ): Promise<boolean> {
    const { runtime, trace } = this.#cluster;
    const { manner, process, steps } = operation;
    const { isInTables = false, isolation, kind, manner: odds } = PROFILES[this.#setup.profile];
    const isList = kind === "list";
    const position = odds.available === undefined ? undefined : this.#positions.get(process);
    const token = this.#tokenFor(operation);
    const invoke = this.#tick();
    const beganUs = runtime.scheduler.nowUs;
    const attempt = this.#cluster.onNode(through, async (node) => {
      const session = this.#session(node, through, operation);
      session.observe(token);
      if (position !== undefined) session.observe(position);
      const sleep = (milliseconds: number) => runtime.sleep(milliseconds);
      const executed = await executeOnCluster(session, {
        isolation,
        steps,
        manner,
        isInTables,
        isList,
        sleep,
        values: this.values,
      });
      this.#noteToken(process, session.observed);
      this.#positions.set(process, session.position);
      return executed;
    });
    const unknown: ExecutedOnCluster = { outcome: "unknown", ops: unread(steps, isList) };
    const executed = (await Promise.race([attempt, late])) ?? unknown;
    this.#cluster.observe(() => requireAbove(token, executed));
    const { outcome, ops } = executed;
    const done: Operation = { process, invoke, complete: this.#tick(), outcome, ops };
    this.#note(done, operation);
    this.ages.note(done, beganUs, runtime.scheduler.nowUs, executed.ageMs);
    if (executed.ignoredKeys?.length) this.dropped.set(done, executed.ignoredKeys);
    if (manner.consistency === "snapshot") this.snapshots.add(done);
    if (manner.consistency === "available") this.staleReads.add(done);
    trace.add(
      runtime.scheduler.nowUs,
      `c${process}`,
      () => `through ${through}: ${outcome} ${JSON.stringify(ops)}`,
    );
    return outcome === "ok";
  }

  /**
   * Adds an operation to the history. If its outcome is unknown, it is also unknown which of its writes were
   * ignored, so each write becomes an operation of its own.
   */
  #note(done: Operation, { manner, steps }: TransactionOperation): void {
    const { length } = ignorableSteps(steps);
    if (done.outcome !== "unknown" || manner.onConflict !== "ignore" || length === 0) {
      this.history.push(done);
      return;
    }
    const writes = done.ops.filter(([kind]) => kind === "w" || kind === "delete" || kind === "append");
    for (const write of writes) {
      this.#others += 1;
      this.history.push({ ...done, process: OTHERS_FROM + this.#others, ops: [write] });
    }
  }

  /** A client's session, whose commits may be sent twice. */
  #session(
    node: ClusterNode,
    id: number,
    { manner: { again }, process }: TransactionOperation,
  ): ClusterSession {
    const cluster = this.#cluster;
    const runtime = cluster.machine(id).process;
    if (runtime === undefined) return node.session();
    const { clock, coordinators, advisoryLocks } = node;
    const shards = this.#shardsFor(process, node);
    const { messageBytes } = this.#setup;
    if (again === undefined) {
      const coordinator = withinLimit(coordinators, messageBytes);
      return new ClusterSession({ shards, coordinator, clock, runtime, advisoryLocks });
    }
    const through = async () => {
      await cluster.runtime.sleep(again.afterMs);
      return cluster.isServing(again.node) ? cluster.node(again.node).coordinators : undefined;
    };
    const coordinator = committingTwice(coordinators, {
      through,
      observe: (check) => cluster.observe(check),
    });
    return new ClusterSession({
      shards,
      coordinator: withinLimit(coordinator, messageBytes),
      clock,
      runtime,
    });
  }

  /**
   * During migrations every second client is outside the nodes, and learns of migrations only from responses.
   */
  #shardsFor(process: number, { router }: ClusterNode): ShardAccess {
    if (!this.#setup.isDuringMigrations || process % 2 === 0) return router;
    const placement = this.#maps.getOrInsertComputed(process, () => new LiveKeyMap(router.placement.keys!));
    return { placement, ask: router.ask.bind(router) };
  }

  #tokenFor({ manner, process }: TransactionOperation): CommitTimestamp {
    if (manner.token === "latest") return this.#latest;
    return (manner.token === "own" ? this.#tokens.get(process) : undefined) ?? (0 as CommitTimestamp);
  }

  #noteToken(process: number, token: CommitTimestamp): void {
    this.#tokens.set(process, token);
    if (token > this.#latest) this.#latest = token;
  }

  #tick(): number {
    this.#stamp += 1;
    return this.#stamp;
  }
}

/**
 * Checks that a session reads at or above the timestamp that it has seen, and commits above it (TX-8, TX-20).
 */
function requireAbove(token: CommitTimestamp, { snapshot = token, timestamp }: ExecutedOnCluster): void {
  ensure(snapshot >= token, "snapshot-below-token", () => `read at ${snapshot}, having seen ${token}`);
  ensure(
    timestamp === undefined || timestamp > token,
    "commit-below-token",
    () => `committed at ${timestamp}, having seen ${token}`,
  );
  ensure(
    timestamp === undefined || timestamp > snapshot,
    "commit-below-snapshot",
    () => `committed at ${timestamp}, having read at ${snapshot}`,
  );
}

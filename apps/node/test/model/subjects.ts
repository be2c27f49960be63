/** The stores and entry points that the model test runs on. */
import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { ClusterSession } from "@khonsu/cluster";
import {
  type Change,
  Khonsu,
  type LiveStore,
  type Runtime,
  type Storage,
  type TransactionContext,
} from "@khonsu/core";
import { concatWidening, encodeBatches } from "@khonsu/core/values";
import type { SqlStore } from "@khonsu/sql";
import { LevelStorage } from "@khonsu/storage-level";
import { SharedKhonsu } from "@khonsu/threads";
import { connectCluster } from "@khonsu/transport-connect";
import { type RecordBatch, Table, tableFromIPC } from "apache-arrow";
import { all, toFlightData, toTable } from "../../../../packages/flight/test/flight-data.ts";
import { connectFlight } from "../../../../packages/flight/test/serve-flight.ts";
import { descriptorOf } from "../../../../packages/flight/test/sql-client.ts";
import { checkingIndexes } from "../../../../packages/storage-level/test/stored-indexes.ts";
import { migration } from "../../../../packages/testkit/src/simulator/cluster/in-cluster.ts";
import { TestCluster } from "../../../../packages/testkit/src/simulator/cluster/test-cluster.ts";
import { withinLimit } from "../../../../packages/testkit/src/simulator/cluster/values/message-limit.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { quickKhonsu } from "../quick-khonsu.ts";
import type { BatchMode } from "./program.ts";
import { RowIdStorage } from "./row-id-storage.ts";
import { type Expectation, VIOLATED } from "./sqlite-model.ts";
import type { Columns } from "./table-values.ts";

/** The event fields that the watches of all stores share. */
export interface Events {
  readonly started?: Promise<void>;
  next(): Promise<{ readonly value: unknown }>;
  return(): Promise<unknown>;
}

export interface Commit {
  readonly changes: readonly Change[];
}

export interface Subject {
  readonly store: SqlStore & LiveStore<TransactionContext> & { watch(options: { prefix: string }): Events };
  /** Default: that of the platform. */
  readonly runtime?: Runtime;
  /** Waits for a promise. `needsRealTime`: it waits for another thread too. */
  settle<T>(promise: Promise<T>, needsRealTime?: boolean): Promise<T>;
  /** Runs a transaction of the program in an app, in another process. */
  call?(columns: Columns, expected: Expectation, isAborted: boolean): Promise<void>;
  /** Writes rows from outside the process. */
  load?(key: string, batch: RecordBatch, mode: BatchMode): Promise<void>;
  /** Reads a table from outside the process, once for each entry point. */
  download?(key: string): Promise<RecordBatch[]>;
  /** Runs a schema change in the built command. Call `restart` before using the store again. */
  command?(statement: string): Promise<void>;
  /** Returns the same rows in the form in which transactions pass them to the store. */
  convert?(batch: RecordBatch): RecordBatch;
  restart(): Promise<void>;
  /** Whether a store may still have reserved values of sequences after `restart`. Default: false. */
  readonly keepsBlocks?: boolean;
  /** Whether partitions have stored ranges of sequences, which outlast `restart` (TB-31). Default: false. */
  readonly hasRanges?: boolean;
  close(): Promise<void>;
}

const settle = <T>(promise: Promise<T>) => promise;

async function command(...args: string[]): Promise<void> {
  const { status, stderr } = await quickKhonsu({}, ...args);
  if (status !== 0) throw new Error(stderr);
}

export async function inMemory(): Promise<Subject> {
  const store = await Khonsu.open();
  return { store, settle, restart: async () => {}, keepsBlocks: true, close: () => store.close() };
}

export function onOwnStorage(): Promise<Subject> {
  const storage = new RowIdStorage();
  return onStorage(async () => storage);
}

export async function onStorage(open: () => Promise<Storage>, Store = Khonsu): Promise<Subject> {
  const subject = {
    store: await Store.open({ storage: await open() }),
    settle,
    async restart() {
      await subject.store.close();
      subject.store = await Store.open({ storage: await open() });
    },
    close: () => subject.store.close(),
  };
  return subject;
}

const foreignArrow = createRequire(import.meta.url)("apache-arrow") as typeof import("apache-arrow");

/**
 * With `hasOutside`, the built command changes the schemas, and batches come from a second copy of
 * apache-arrow.
 */
export async function onDisk(hasOutside = false): Promise<Subject> {
  const directory = new TemporaryDirectory("khonsu-model-");
  const open = async () => Khonsu.open({ storage: checkingIndexes(await LevelStorage.open(directory.path)) });
  const outside: Pick<Subject, "command" | "convert"> = {
    async command(statement) {
      await subject.store.close();
      await command("sql", statement, "--dir", directory.path);
    },
    convert: (batch) => foreignArrow.tableFromIPC(encodeBatches([batch])).batches[0]!,
  };
  const subject = {
    store: await open(),
    settle,
    ...(hasOutside ? outside : {}),
    async restart() {
      await subject.store.close();
      subject.store = await open();
    },
    async close() {
      await subject.store.close();
      directory[Symbol.dispose]();
    },
  };
  return subject;
}

/**
 * Two replicas of a shared store on disk. They alternate, so each has to replay the commits of the other. A
 * restart closes both.
 */
export async function sharedStore(Store = SharedKhonsu): Promise<Subject> {
  const directory = new TemporaryDirectory("khonsu-model-");
  const open = async () => {
    const owner = await Store.open({ storage: checkingIndexes(await LevelStorage.open(directory.path)) });
    return [await Store.join(owner.handle), owner];
  };
  let replicas = await open();
  let turn = 0;
  const close = async () => {
    for (const replica of replicas) await replica.close();
  };
  return {
    get store() {
      return replicas[(turn++ % 3) % 2]!;
    },
    settle,
    async restart() {
      await close();
      replicas = await open();
    },
    close: () => close().finally(() => directory[Symbol.dispose]()),
  };
}

/** A restart crashes a node, and splits or merges the shard of the tables. */
export async function simulatedCluster(seed: number): Promise<Subject> {
  const messageBytes = 2 ** 20;
  const cluster = await TestCluster.open({
    seed,
    nodes: 3,
    shards: 2,
    restores: 0.05,
    delimiter: "/",
    messageBytes,
  });
  const { runtime } = cluster;
  /** As in the process of a node, a commit that does not fit into a log entry uploads its rows. */
  const sessionOf = (id: number) => {
    const { advisoryLocks, clock, coordinators, router: shards } = cluster.node(id);
    const coordinator = withinLimit(coordinators, messageBytes);
    return new ClusterSession({ shards, coordinator, clock, runtime, advisoryLocks });
  };
  let restarts = seed;
  const subject = {
    store: sessionOf(1),
    runtime,
    keepsBlocks: true,
    async settle<T>(promise: Promise<T>, needsRealTime = false) {
      let isPending = needsRealTime;
      promise.finally(() => (isPending = false)).catch(() => {});
      while (isPending) await Promise.all([runtime.elapse(2), setTimeout(1)]);
      return runtime.settle(promise);
    },
    async restart() {
      const id = 1 + (restarts++ % 3);
      cluster.crash(id);
      await runtime.settle(cluster.start(id));
      await cluster.until(() => cluster.isServing(id));
      const shard = cluster.placement.shardOf("t/plain");
      const into = cluster.placement
        .shardsOf({ low: "", high: undefined, isHighIncluded: false })
        .find((other) => other !== shard);
      await migration(
        cluster,
        restarts % 2 && into !== undefined ? { kind: "merge", shard, into } : { kind: "split", shard },
      );
      subject.store = sessionOf(id);
    },
    async close() {
      cluster.close();
      for (const { error } of cluster.problems) throw error;
    },
  };
  return subject;
}

/**
 * A client of one node. With `hasOutside`, tables are also written and read by Flight and the command line.
 */
export async function oneNode(
  hasOutside: boolean,
  connectTo = connectCluster,
): Promise<Subject & { connect(): ReturnType<typeof connectCluster> }> {
  const cluster = await LocalCluster.open(1, { placement: { shards: 2, delimiter: "/" } });
  const directory = new TemporaryDirectory("khonsu-model-");
  const [address, file] = [cluster.node(1).address, join(directory.path, "rows.arrows")];
  const connect = () => connectTo({ addresses: [address] });
  let loads = 0;

  async function overFlight<T>(work: (client: ReturnType<typeof connectFlight>["client"]) => Promise<T>) {
    const { client, disconnect } = connectFlight(`http://${address}`);
    return work(client).finally(disconnect);
  }

  const onNode = (...args: string[]) => command(...args, "--address", address);

  async function load(key: string, batch: RecordBatch, mode: BatchMode): Promise<void> {
    if (loads++ % 2 === 0) {
      writeFileSync(file, encodeBatches([batch]));
      return onNode("put", key, file, ...(mode === "write" ? [] : [`--${mode}`]));
    }
    async function* stream() {
      yield* toFlightData(new Table(batch), descriptorOf({ key, mode }));
    }
    await overFlight((client) => all(client.doPut(stream())));
  }

  const outside: Pick<Subject, "load" | "download" | "command"> = {
    command: (statement) => onNode("sql", statement),
    load: (key, batch, mode) =>
      load(key, batch, mode).catch((error) => {
        throw /two rows would have|fails the check|breaks the reference/.test(error.message)
          ? Object.assign(error, { code: VIOLATED })
          : error;
      }),
    async download(key) {
      await onNode("get", key, "--format", "arrow", "--output", file);
      const messages = await overFlight((client) => all(client.doGet({ ticket: Buffer.from(key) })));
      const tables = [tableFromIPC(readFileSync(file)), toTable(messages)!];
      return tables.filter(({ numRows }) => numRows > 0).map(({ batches }) => concatWidening(batches));
    },
  };
  const subject = {
    store: await connect(),
    connect,
    settle,
    hasRanges: true,
    ...(hasOutside ? outside : {}),
    async restart() {
      await subject.store.close();
      await cluster.stop(1);
      await (await cluster.start(1)).ready();
      subject.store = await connect();
    },
    async close() {
      await subject.store.close();
      await cluster.close();
      directory[Symbol.dispose]();
    },
  };
  return subject;
}

/** Three nodes with their logs in etcd. They restart in turn, and the program moves to the restarted one. */
export async function etcdCluster(endpoints: readonly string[]): Promise<Subject> {
  const cluster = await LocalCluster.open(3, {
    consensus: { kind: "etcd", endpoints: [...endpoints] },
    placement: { shards: 2, delimiter: "/" },
    // With the defaults a program would end before the first checkpoint, and a restart would never read one.
    checkpoints: { entries: 16, retainEntries: 0 },
  });
  let id = 1;
  return {
    get store() {
      return cluster.node(id);
    },
    keepsBlocks: true,
    settle,
    async restart() {
      id = 1 + (id % 3);
      await cluster.stop(id);
      await (await cluster.start(id)).ready();
    },
    close: () => cluster.close(),
  };
}

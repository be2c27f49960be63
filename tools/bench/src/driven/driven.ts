/** Opens a store and loads a workload into it, both as the suite's message describes them. */
import { Khonsu } from "@khonsu/core";
import { connectCluster } from "@khonsu/transport-connect";
import type { Prepared } from "../compare.ts";
import { etcdRecords } from "../peers/etcd-records.ts";
import { lmdbRecords } from "../peers/lmdb-records.ts";
import { sqliteRecords } from "../peers/sqlite-records.ts";
import { callers } from "../workloads/callers.ts";
import type { RecordType } from "../workloads/record-type.ts";
import { batchStore, type Columns, type RecordStore, type RecordWorkload } from "../workloads/records.ts";
import { SmallBank } from "../workloads/smallbank.ts";
import { Ycsb } from "../workloads/ycsb.ts";
import { ClusterStore } from "./cluster-store.ts";
import type { Ran, StoreSpec, WorkloadSpec } from "./messages.ts";

const MAX_RETRIES = 10_000;

export interface Driven {
  /** The callers continue where they stopped, so that no round repeats another. */
  run(count: number, callers: number): Promise<Ran>;
  check(): Promise<void>;
  close(): Promise<void>;
}

interface OpenStore<S extends Columns> {
  forCaller(caller: number): RecordStore<S>;
  close(): Promise<void>;
}

export function openDriven(store: StoreSpec, spec: WorkloadSpec): Promise<Driven> {
  if (spec.kind === "smallbank") return drive(store, new SmallBank(spec.options));
  return drive(store, new Ycsb(spec.letter, spec.records));
}

async function drive<S extends Columns>(spec: StoreSpec, workload: RecordWorkload<S>): Promise<Driven> {
  const store = await openStore(spec, workload.type);
  await workload.load(store.forCaller(0));
  const runs = new Map<number, Prepared["run"]>();
  return {
    run: async (count, width) => {
      const run =
        runs.get(width) ?? callers(workload, width, (unit, caller) => unit(store.forCaller(caller)));
      runs.set(width, run);
      const latencies: number[] = [];
      await run(count, latencies);
      return { kind: "ran", latencies };
    },
    check: () => workload.check(store.forCaller(0)),
    close: () => store.close(),
  };
}

async function openStore<S extends Columns>(spec: StoreSpec, type: RecordType<S>): Promise<OpenStore<S>> {
  switch (spec.kind) {
    case "embedded": {
      const db = await Khonsu.open({
        detectLeaks: false,
        isolation: spec.isolation,
        maxRetries: MAX_RETRIES,
      });
      return { forCaller: () => batchStore(type, db), close: () => db.close() };
    }
    case "cluster": {
      const cluster = new ClusterStore(await connectCluster({ addresses: spec.addresses }));
      return {
        forCaller: (caller) => batchStore(type, cluster.forCaller(caller)),
        close: () => cluster.close(),
      };
    }
    case "etcd":
      return shared<S>(await etcdRecords(spec.addresses));
    case "sqlite":
      return shared(await sqliteRecords(type));
    case "lmdb":
      return shared(await lmdbRecords(type));
  }
}

/** A peer that all callers use together. */
function shared<S extends Columns>(store: RecordStore<S> & (Disposable | AsyncDisposable)): OpenStore<S> {
  return {
    forCaller: () => store,
    close: async () =>
      Symbol.asyncDispose in store ? store[Symbol.asyncDispose]() : store[Symbol.dispose](),
  };
}

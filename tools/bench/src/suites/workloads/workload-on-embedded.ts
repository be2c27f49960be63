/**
 * A workload on the embedded store in memory, under serializable and under repeatable read. It also
 * runs on SQLite and lmdb.
 */
import { type CompareOptions, compare, type Subject } from "../../compare.ts";
import { DriverFork } from "../../driven/driver-fork.ts";
import type { StoreSpec } from "../../driven/messages.ts";
import type { MeasuredRow } from "../../report/row.ts";
import type { WorkloadCase } from "./workload-case.ts";

const CALLERS = 16;

type Named = readonly [name: string, store: StoreSpec];

const OURS: readonly Named[] = (["serializable", "repeatable-read"] as const).map((isolation) => [
  `khonsu ${isolation}`,
  { kind: "embedded", isolation },
]);
/** Both run one transaction at a time, which makes them serializable. */
const PEERS: readonly Named[] = [
  ["node:sqlite in memory", { kind: "sqlite" }],
  ["lmdb synchronous transactions, no sync", { kind: "lmdb" }],
];

export function onEmbedded(each: WorkloadCase, options: CompareOptions): Promise<MeasuredRow[]> {
  const name = `${each.name}; embedded, ${CALLERS} callers`;
  const subjects = [...OURS, ...PEERS].map((store) => subject(each, store));
  const { embedded: operations } = each;
  return compare([{ name, operations, slice: operations, subjects }], options);
}

function subject({ spec, embedded: operations }: WorkloadCase, [name, store]: Named): Subject {
  return {
    name,
    prepare: async () => {
      const driver = await DriverFork.open(store, spec);
      const run = (count: number, latencies: number[]) => driver.run(count, CALLERS, latencies);
      // The warm-up is as long as a round, so that V8 has compiled most of the code before the measurement.
      const warm = () => driver.run(operations, CALLERS);
      const close = async () => {
        await driver.check().finally(() => driver.close());
      };
      return { run, warm, close };
    },
  };
}

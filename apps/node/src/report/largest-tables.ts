/** Finds the largest tables in the replicas of a node, for the cluster report. */
import { type ShardStateMachine, summaryOf } from "@khonsu/cluster/internal";
import { decodeDefinition } from "@khonsu/core/tables";
import type { TableReport } from "./cluster-report.ts";

/** The maximum number of tables in a report. */
export const TABLES_MAX = 20;
/** A search scans all keys, so each key delays the next search by this time, in milliseconds. */
const PAUSE_MS_PER_KEY = 0.05;
const EVERYTHING = { low: "", high: undefined, isHighIncluded: false };

export class LargestTables {
  readonly #found = new WeakMap<
    ShardStateMachine,
    { readonly until: number; readonly tables: TableReport[] }
  >();

  /** @param now in milliseconds */
  of(machines: readonly ShardStateMachine[], now: number): TableReport[] {
    return largest(
      machines.flatMap((machine) => {
        const known = this.#found.get(machine);
        if (known !== undefined && now < known.until) return known.tables;
        const tables = search(machine);
        this.#found.set(machine, { until: now + PAUSE_MS_PER_KEY * machine.versions.keyCount, tables });
        return tables;
      }),
    );
  }
}

/** The largest of these tables. If a table is reported several times, the first report is used. */
export function largest(tables: readonly TableReport[]): TableReport[] {
  const distinct = new Map(tables.toReversed().map((table) => [table.name, table]));
  return [...distinct.values()]
    .sort((a, b) => b.bytes - a.bytes || (a.name < b.name ? -1 : 1))
    .slice(0, TABLES_MAX);
}

function search({ shard, versions }: ShardStateMachine): TableReport[] {
  const top: { readonly key: string; readonly bytes: number }[] = [];
  for (const { key, newest } of versions.chainsIn(EVERYTHING)) {
    const bytes = newest.value?.byteLength;
    if (bytes === undefined || bytes <= (top[TABLES_MAX - 1]?.bytes ?? -1)) continue;
    top.splice(top.findLastIndex((each) => each.bytes >= bytes) + 1, 0, { key, bytes });
    top.length = Math.min(top.length, TABLES_MAX);
  }
  return top.map(({ key }) => {
    const { rows, bytes, definition } = summaryOf(versions.newest(key)!.value!);
    const { key: primaryKey = [], indexes = [] } =
      definition === undefined ? {} : decodeDefinition(definition);
    return { name: key, shard, rows, bytes, primaryKey, indexes: indexes.map(({ name }) => name) };
  });
}

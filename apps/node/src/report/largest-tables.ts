/** Finds the largest tables in the replicas of a node, for the cluster report. */
import { type ShardStateMachine, summaryOf } from "@khonsu/cluster/internal";
import { decodeDefinition, isTextWithPartitioning, partitionNameOf } from "@khonsu/core/tables";
import type { TableReport } from "./cluster-report.ts";
import type { PartitionDigest } from "./node-digest.ts";

/** The maximum number of tables in a report. */
export const TABLES_MAX = 20;
/** A search scans all keys, so each key delays the next search by this time, in milliseconds. */
const PAUSE_MS_PER_KEY = 0.05;
const EVERYTHING = { low: "", high: undefined, isHighIncluded: false };

interface StoredTables {
  /** Without the partitioned ones. */
  readonly tables: readonly TableReport[];
  /** All of them, since only the whole cluster shows how large their tables are. */
  readonly partitions: readonly PartitionDigest[];
}

export class LargestTables {
  readonly #found = new WeakMap<ShardStateMachine, StoredTables & { readonly until: number }>();

  /** @param now in milliseconds */
  of(machines: readonly ShardStateMachine[], now: number): StoredTables {
    const all = machines.map((machine) => {
      const known = this.#found.get(machine);
      if (known !== undefined && now < known.until) return known;
      const found = { ...search(machine), until: now + PAUSE_MS_PER_KEY * machine.versions.keyCount };
      this.#found.set(machine, found);
      return found;
    });
    return {
      tables: largest(all.flatMap(({ tables }) => tables)),
      partitions: all.flatMap(({ partitions }) => partitions),
    };
  }
}

/** The largest of these tables. If a table is reported several times, the first report is used. */
export function largest(tables: readonly TableReport[]): TableReport[] {
  const distinct = new Map(tables.toReversed().map((table) => [table.name, table]));
  return [...distinct.values()]
    .sort((a, b) => b.bytes - a.bytes || (a.name < b.name ? -1 : 1))
    .slice(0, TABLES_MAX);
}

function search(machine: ShardStateMachine): StoredTables {
  const top: { readonly key: string; readonly bytes: number }[] = [];
  const partitions: PartitionDigest[] = [];
  for (const { key, newest } of machine.versions.chainsIn(EVERYTHING)) {
    const { value } = newest;
    if (value === undefined) continue;
    const [name, bytes] = [partitionNameOf(key), value.byteLength];
    if (name !== undefined) partitions.push({ ...name, ...describe(machine, key) });
    // The partitions of a table stand for it, so its marker is left out.
    else if (bytes > (top[TABLES_MAX - 1]?.bytes ?? -1) && !isTextWithPartitioning(value.definition)) {
      top.splice(top.findLastIndex((each) => each.bytes >= bytes) + 1, 0, { key, bytes });
      top.length = Math.min(top.length, TABLES_MAX);
    }
  }
  return { tables: top.map(({ key }) => ({ name: key, ...describe(machine, key) })), partitions };
}

function describe({ shard, versions }: ShardStateMachine, key: string): Omit<TableReport, "name"> {
  const { rows, bytes, definition } = summaryOf(versions.newest(key)!.value!);
  const { key: primaryKey = [], indexes = [] } = definition === undefined ? {} : decodeDefinition(definition);
  return { shard, rows, bytes, primaryKey, indexes: indexes.map(({ name }) => name) };
}

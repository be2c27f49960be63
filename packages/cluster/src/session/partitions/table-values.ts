/**
 * The reads of a table that later operations do not wait for: rows by key, and all rows. Each goes to the
 * partitions of a partitioned table, and is repeated if they are not where the client expected (PT-4).
 */
import type { MaybePromise, WantedPartitioning } from "@khonsu/core";
import type { Schema } from "@khonsu/core/apache-arrow";
import { andThen } from "@khonsu/core/internal";
import { doRowsFit, joinPartitions, keysToRead, layoutOf, type PartitionLayout } from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import { chunksOf, type StoredValue } from "../../values/stored-value.ts";
import type { ClusterState } from "../cluster-state.ts";
import { isPresent } from "../read-log.ts";
import type { FoundRow } from "../row-reads.ts";
import { findRow } from "../tables/find-row.ts";
import { certainOwnMetadata } from "../tables/own-metadata.ts";
import { converted } from "./layouts.ts";

interface TableRead<T> {
  readonly name: string;
  readonly wanted?: WantedPartitioning | undefined;
  /** Undefined for all partitions, or for one copy. */
  numberIn(layout: PartitionLayout): number | undefined;
  /** Undefined: the key is absent. */
  read(key: string): MaybePromise<T | undefined>;
  join(parts: readonly T[]): T;
}

/** The columns that a caller needs, and the key that it goes by. */
interface RowColumns {
  readonly keyColumn: string;
  readonly schema: Schema;
  readonly partitioning?: WantedPartitioning | undefined;
}

/** As `findRow`, by the name of the table. */
export function rowOfTable(
  state: ClusterState,
  name: string,
  { keyColumn, partitioning, schema }: RowColumns,
  row: KeyValue,
): MaybePromise<FoundRow | undefined> {
  return readTable<FoundRow>(state, {
    name,
    wanted: partitioning,
    numberIn: (layout) => layout.numberOfKey(keyColumn, row),
    read: (key) => findRow(state, key, keyColumn, certainOwnMetadata(state, key)?.schema ?? schema, row),
    join: (parts) => parts.find(({ cells }) => cells !== undefined) ?? parts[0]!,
  });
}

/** As `ClusterState.value`, by the name of the table. */
export async function valueOfTable(
  state: ClusterState,
  name: string,
  isLookup = false,
): Promise<StoredValue | undefined> {
  return await readTable<StoredValue>(state, {
    name,
    numberIn: () => undefined,
    async read(key) {
      const hasOwnRows = key !== name && state.writes.get(key)?.intent.kind === "merge";
      const value = await state.value(key, isLookup);
      // They would make an absent partition look present.
      return hasOwnRows && !isPresent(state.reads.get(key)!) ? undefined : value;
    },
    join(parts) {
      // Under read committed the columns may change between two partitions.
      const isMixed = parts.some(({ schema }) => !doRowsFit(parts[0]!.schema, schema));
      if (isMixed && state.isolation === "read-committed") throw converted(name);
      return parts.length === 1 ? parts[0]! : joinPartitions(parts.flatMap(chunksOf));
    },
  });
}

/** Whether a read of the committed key has shown a marker. */
export function isMarker(state: ClusterState, name: string): boolean {
  return (
    state.host.known.layouts.has(name) && layoutOf(name, state.tables.known(name)?.definition) !== undefined
  );
}

function readTable<T>(state: ClusterState, read: TableRead<T>): MaybePromise<T | undefined> {
  const { name } = read;
  const layout = state.layoutOf(name, read.wanted);
  if (layout === undefined) {
    const isOwn = state.writes.get(name)?.ownsDefinition === true;
    return andThen(read.read(name), (found) =>
      !isOwn && isMarker(state, name) ? readAgain(state, read) : found,
    );
  }
  const { layouts } = state;
  const keys = keysToRead(layouts, layout, read.numberIn(layout));
  const isOwn = state.writes.get(name)?.ownsDefinition === true;
  const fits = (key: string) =>
    isOwn || !state.tables.isKnown(key) || layout.fits(state.tables.known(key)?.definition);
  const reading =
    keys.length === 1 ? andThen(read.read(keys[0]!), (part) => [part]) : Promise.all(keys.map(read.read));
  return andThen(reading, (parts) => {
    const wrong = keys.find((key, i) => parts[i] === undefined || !fits(key));
    if (wrong === undefined) return read.join(parts as T[]);
    return layouts.refresh(layout, wrong).then(
      () => readAgain(state, read),
      (error: unknown) => {
        // A later operation has made the layout that this read has not found.
        throw !isOwn && state.writes.get(name)?.ownsDefinition === true ? converted(name) : error;
      },
    );
  });
}

/** IS-14: by now the read would show writes that were called after it. */
function readAgain<T>(state: ClusterState, read: TableRead<T>): MaybePromise<T | undefined> {
  if (state.layouts.isWritten(read.name, state.layoutOf(read.name))) throw converted(read.name);
  return readTable(state, read);
}

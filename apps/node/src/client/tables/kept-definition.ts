/** Decides what the flags that declare a table mean for one that exists. A load never drops a rule. */
import { isDeepStrictEqual } from "node:util";
import type { TableDefinition } from "@khonsu/core/tables";
import { matchNames } from "@khonsu/files/internal";
import { CommandError } from "../../failure.ts";
import type { TableFlags } from "../../flags/table-flags.ts";
import type { StoredTable } from "../../tables/stored-columns.ts";
import { defaultedColumns } from "./target-table.ts";

/** Whether the table has defaults, checks or references, or is referred to. */
export function hasRules(table: StoredTable | undefined): boolean {
  if (table?.definition === undefined) return false;
  const { checks = [], references = [], referrers = [] } = table.definition.rules ?? {};
  return [defaultedColumns(table), checks, references, referrers].some(({ length }) => length > 0);
}

/** The columns that the flags name. */
export function namedColumns({ primaryKey = [], index = [], unique = [] }: TableFlags): string[] {
  return [...primaryKey, ...[...index, ...unique].flatMap(({ on }) => on)];
}

/** The flags with the columns in the spelling of the table. */
export function withStoredNames(flags: TableFlags, { schema }: StoredTable): TableFlags {
  const stored = (columns: readonly string[]) => matchNames(columns, schema.names as string[]);
  const { primaryKey, index, unique, partitionBy } = flags;
  return {
    ...(primaryKey && { primaryKey: stored(primaryKey) }),
    ...(index && { index: index.map(({ name, on }) => ({ name, on: stored(on) })) }),
    ...(unique && { unique: unique.map(({ name, on }) => ({ name, on: stored(on) })) }),
    ...(partitionBy && { partitionBy: stored(partitionBy) }),
  };
}

/** @throws CommandError `KHONSU_INVALID_OPTION` unless the table has all that the flags ask for */
export function checkDeclared(key: string, { definition }: StoredTable, flags: TableFlags): void {
  const { primaryKey, index = [], unique = [], partitionBy, partitions } = flags;
  const { key: own, indexes, partitioning } = definition!;
  if (!isDeepStrictEqual(primaryKey, own)) throw wouldDropRules(key, "another primary key");
  for (const wanted of [...index, ...unique]) {
    const serves = indexes.filter(({ on }) => isDeepStrictEqual(on, wanted.on));
    if (!serves.some((each) => each.unique || !unique.includes(wanted)))
      throw wouldDropRules(key, `the index ${JSON.stringify(wanted.name)}`);
  }
  const isSame =
    isDeepStrictEqual(partitionBy, partitioning?.by) &&
    (partitions ?? partitioning?.count) === partitioning?.count;
  if (partitionBy !== undefined && !isSame) throw wouldDropRules(key, "other partitions");
}

/** @throws CommandError `KHONSU_INVALID_OPTION` if `wanted` lacks a unique index of the stored definition */
export function keepUniqueIndexes(
  key: string,
  stored: TableDefinition | undefined,
  wanted: TableDefinition,
): void {
  const kept = [wanted.key, ...wanted.indexes.filter(({ unique }) => unique).map(({ on }) => on)];
  const lost = stored?.indexes.find(
    ({ on, unique }) => unique && !kept.some((columns) => columns.every((name) => on.includes(name))),
  );
  if (lost === undefined) return;
  const advice = `Add --unique ${lost.on.join(",")}, or drop the index first with khonsu sql`;
  const message = `Cannot give ${JSON.stringify(key)} a new definition: it would lose the unique index ${JSON.stringify(lost.name)}. ${advice}`;
  throw new CommandError(message, { code: "KHONSU_INVALID_OPTION" });
}

export function wouldDropRules(key: string, change: string): CommandError {
  const why = "it has defaults, checks or references, which a new definition would drop";
  const advice = "Load it without --primary-key, and change its definition with khonsu sql";
  return new CommandError(`Cannot give ${JSON.stringify(key)} ${change}: ${why}. ${advice}`, {
    code: "KHONSU_INVALID_OPTION",
  });
}

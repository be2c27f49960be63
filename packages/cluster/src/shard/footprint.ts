/**
 * The keys and rows that a transaction uses in a shard, in the form used by the locks of prepared
 * transactions. The rows of a table are named after the column by which the table was last changed
 * (RW-9). A row accessed by any other column stands for its whole table.
 */

import { isKhonsuError } from "@khonsu/core";
import { anyRowOf, type KeyRange, nameOfRow } from "@khonsu/core/isolation";
import { decodeQuery, isSameKeyName } from "@khonsu/core/tables";
import { hasAddedRowInRange, hasRowInRange } from "../values/change-effects.ts";
import type { Rows } from "../values/rows.ts";
import type { RowsOperation } from "./row-conflicts.ts";
import { keysOfChange } from "./rows-change.ts";
import { withOwnKey } from "./tables/own-key.ts";
import { completedRows, uniqueLocks } from "./tables/unique-locks.ts";
import type { RowsRead, RowsStep, ShardTransaction } from "./transaction.ts";
import type { ShardValue } from "./values/shard-value.ts";
import type { Versions } from "./versions.ts";

/** @internal */
export interface RowFootprint {
  readonly key: string;
  /** Undefined for a new row without a key. */
  readonly name: string | undefined;
}

/** @internal */
export interface LockFootprint {
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  readonly ranges: readonly KeyRange[];
  readonly rowReads: readonly RowFootprint[];
  readonly rowWrites: readonly RowFootprint[];
  /** The index ranges that were read in declared tables. Each of these tables is also in `rowReads`. */
  readonly indexReads?: readonly IndexRead[];
  /** Whether the changed rows affect a range. It is only called for tables in `rowWrites`. */
  readonly affects?: (read: IndexRead) => boolean;
}

/** @internal */
export interface IndexRead {
  readonly key: string;
  /** A result of `encodeQuery`. */
  readonly query: string;
  /** Whether the reader needs only that the range keeps a row (TB-23). */
  readonly isParent?: boolean;
}

/** A change of more rows and unique values affects every range, so that a test of a range stays cheap. */
const TESTED_NAMES_MAX = 4096;

type Reads = Pick<ShardTransaction, "reads" | "ranges" | "rows">;
type Uses = Reads & Pick<ShardTransaction, "guards" | "takesDefaults" | "writes">;

export function footprintOf(
  { writes: given, guards, takesDefaults = false, ...read }: Uses,
  versions: Versions,
): LockFootprint {
  const written = given.map((write) => withOwnKey(write, versions));
  const writes: string[] = [];
  const rowWrites: RowFootprint[] = [];
  for (const { key, operation } of written) {
    const names =
      operation.kind === "rows" ? namesWritten(versions, key, operation, takesDefaults) : undefined;
    if (names === undefined) {
      writes.push(key);
      continue;
    }
    rowWrites.push({ key, name: undefined });
    for (const name of names) rowWrites.push({ key, name });
  }
  const affects = (read: IndexRead): boolean => {
    const { key } = read;
    if (rowWrites.length > TESTED_NAMES_MAX) return true;
    const { operation } = written.find((write) => write.key === key)!;
    return affectsRange(versions.newest(key)!.value!, operation as RowsOperation, read, takesDefaults);
  };
  const indexReads: IndexRead[] = [];
  let rowsRead = read.rows;
  for (const { key, parents, ranges } of guards ?? []) {
    const keyColumn = versions.newest(key)?.value?.keyColumn ?? "";
    rowsRead = [
      ...(rowsRead ?? []),
      ...["", ...ranges].map((query) => ({ key, keyColumn, rows: [], query })),
    ];
    for (const query of parents) indexReads.push({ key, query, isParent: true });
  }
  const rows = rowsRead?.map((each): RowsRead => {
    const { key, query = "" } = each;
    const table = versions.newest(key)?.value;
    if (query === "" || table?.definition === undefined) return each;
    indexReads.push({ key, query });
    // The range depends on the definition.
    return { ...each, keyColumn: table.keyColumn!, query: "" };
  });
  return { ...readFootprint({ ...read, rows }, versions), writes, rowWrites, indexReads, affects };
}

/**
 * The footprint in the keys that have locks. It meets the same obstacle as the whole one, and a batch of
 * calls has thousands of rows in other tables.
 */
export function footprintBeside(
  locks: { mayConcern(key: string): boolean },
  transaction: Uses,
  versions: Versions,
): LockFootprint {
  const isConcerned = ({ key }: { readonly key: string }) => locks.mayConcern(key);
  const { guards, ranges, reads, rows, takesDefaults, writes } = transaction;
  const concerned = {
    guards: guards?.filter(isConcerned),
    rows: rows?.filter(isConcerned),
    writes: writes.filter(isConcerned),
  };
  const part = footprintOf({ ...concerned, ranges, reads, takesDefaults }, versions);
  // `TESTED_NAMES_MAX` counts the rows of all tables, and replicas of all releases must agree on the verdict.
  let hasManyNames: boolean | undefined;
  const affects = (read: IndexRead): boolean => {
    hasManyNames ??=
      footprintOf({ reads: [], ranges: [], takesDefaults, writes }, versions).rowWrites.length >
      TESTED_NAMES_MAX;
    return hasManyNames || part.affects!(read);
  };
  return { ...part, affects };
}

/** For a transaction that is not in the log yet. Tables with uploaded rows count as written as a whole. */
export function estimatedUses(transaction: ShardTransaction): Uses {
  if (transaction.uploads === undefined) return transaction;
  const writes = transaction.writes.map((write) => ({ ...write, operation: { kind: "ensure" } as const }));
  return { ...transaction, writes };
}

/** The names of the rows and of their unique values. Undefined: the whole table is locked. */
function namesWritten(
  versions: Versions,
  key: string,
  operation: RowsOperation,
  takesDefaults: boolean,
): string[] | undefined {
  const { keyColumn, steps } = operation;
  if (!hasNames(versions, key, keyColumn)) return undefined;
  try {
    const rows = steps.flatMap((step) => keysOfChange({ ...step, keyColumn }));
    const unique = uniqueLocks(versions.newest(key)!.value!, key, operation, takesDefaults);
    return rows.map((row) => nameOfRow(key, row)).concat(unique);
  } catch (error) {
    // The transaction may still be prepared, because a conflict can drop the rows that do not fit.
    if (isKhonsuError(error)) return undefined;
    throw error;
  }
}

export function readFootprint({ ranges, reads, rows = [] }: Reads, versions: Versions): LockFootprint {
  const whole = reads.map(({ key }) => key);
  const rowReads: RowFootprint[] = [];
  for (const read of rows) {
    // A range stands for its whole table here. The definition is a row that no write names.
    if ((read.query ?? "") !== "" || !hasNames(versions, read.key, read.keyColumn)) whole.push(read.key);
    else if (read.rows.length === 0) rowReads.push({ key: read.key, name: anyRowOf(read.key) });
    else for (const name of namesIn(read)) rowReads.push(name);
  }
  return { ranges, reads: whole, rowReads, writes: [], rowWrites: [] };
}

function namesIn({ key, rows }: RowsRead): RowFootprint[] {
  return rows.map((row) => ({ key, name: nameOfRow(key, row) }));
}

function hasNames(versions: Versions, key: string, keyColumn: string): boolean {
  return isSameKeyName(versions.newest(key)?.value?.keyColumn, keyColumn);
}

/** Otherwise a later change may undo a row that an earlier one has put. */
function changesRowsOnce({ keyColumn, steps }: RowsOperation): boolean {
  if (steps.length > 1) return false;
  const keys = keysOfChange({ ...steps[0]!, keyColumn });
  return new Set(keys).size === keys.length;
}

/**
 * Whether a row change affects an index range that another transaction has read (TB-8). A prepared writer
 * locks its rows and the definition, so the result is the same at every time until its decision.
 *
 * @param value a declared table, whose key is that of the operation
 */
function affectsRange(
  value: ShardValue,
  operation: RowsOperation,
  { key, query, isParent }: IndexRead,
  takesDefaults: boolean,
): boolean {
  const { keyColumn, steps } = operation;
  const table = value.decode() as Rows;
  try {
    const range = decodeQuery(query);
    const changesRow = (step: RowsStep) =>
      hasRowInRange(table, keysOfChange({ ...step, keyColumn }), range, key);
    const putsRow = (step: RowsStep) => {
      const rows = completedRows(table, key, keyColumn, step, takesDefaults);
      return rows !== undefined && hasAddedRowInRange(table, rows, range, key);
    };
    if (isParent === true)
      return steps.some(changesRow) && !(changesRowsOnce(operation) && putsRow(steps[0]!));
    return steps.some((step) => changesRow(step) || putsRow(step));
  } catch (error) {
    // A conflict may drop the rows that do not match the table, and keep the others.
    if (isKhonsuError(error)) return true;
    throw error;
  }
}

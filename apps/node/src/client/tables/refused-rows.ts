/**
 * Finds the rows of the input that a store has refused. Its error names them by a value, since it knows no
 * lines. They are searched only after a refusal, so a load that succeeds pays nothing.
 */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { codeOf } from "@khonsu/core/errors";
import { conformGiven, keyNameOf, RuledTable, SQL_HIDDEN } from "@khonsu/core/tables";
import { describeKey, keyColumnIndex, keysIn } from "@khonsu/core/values";
import type { LocationOf } from "@khonsu/files/internal";
import type { StoredTable } from "../../tables/stored-columns.ts";

export interface LocatedRows {
  readonly batch: RecordBatch;
  readonly locationOf: LocationOf;
}

/** Reads the input from its beginning. */
export type Input = () => AsyncIterable<LocatedRows> | Iterable<LocatedRows>;

/** The table as the write has met it. */
export interface RefusingTable extends StoredTable {
  readonly name: string;
  /** The key of a table without a definition. */
  readonly keyColumn: string;
}

/** The details of `KHONSU_CONSTRAINT_VIOLATED`. */
interface Violation {
  readonly table?: string;
  readonly index?: string;
  readonly rule?: string;
  readonly row?: string;
  readonly value?: string;
}

interface Search {
  /** How many rows the refusal is about, at most. */
  readonly count: number;
  /** Is called for each batch in turn, and returns a test of its rows. */
  test(batch: RecordBatch): (row: number) => boolean;
}

/**
 * @param input is called only for an error that is about single rows
 * @returns the locations of the refused rows; none if the input does not have them
 */
export async function locationsOfRefused(
  error: unknown,
  table: RefusingTable,
  input: Input,
): Promise<string[]> {
  const search =
    codeOf(error) === "KHONSU_KEY_COLUMN_DUPLICATE"
      ? await repeatedKey(table, input)
      : searchFor(error, table);
  const locations: string[] = [];
  if (search === undefined) return locations;
  for await (const { batch, locationOf } of input()) {
    const isRefused = search.test(batch);
    for (let row = 0; row < batch.numRows; row++)
      if (isRefused(row) && locations.push(locationOf(row)) === search.count) return locations;
  }
  return locations;
}

function searchFor(error: unknown, table: RefusingTable): Search | undefined {
  const { table: name, index, rule, row, value } = error as Violation;
  const { definition, schema } = table;
  if (codeOf(error) !== "KHONSU_CONSTRAINT_VIOLATED" || name !== table.name || definition === undefined)
    return undefined;
  const { indexes, key, rules } = definition;
  if (index !== undefined) {
    const on = indexes.find((each) => each.name === index)?.on;
    return on === undefined && value === "null" ? withNull(key) : withValue(on ?? key, value, 2);
  }
  const reference = rules?.references.find((each) => each.name === rule);
  if (reference !== undefined) return withValue(reference.on, value, 1);
  if (rule === undefined) return undefined;
  // An upsert may fail a check because of a stored value, so the key is the better clue.
  const isHidden = schema.fields.some(({ metadata }) => metadata.has(SQL_HIDDEN));
  const [byKey, byCheck] = [withValue(key, row, 1), failing(RuledTable.of(name, schema, definition), rule)];
  return { count: 1, test: (batch) => (hasAll(batch, key) && !isHidden ? byKey : byCheck).test(batch) };
}

function hasAll({ schema }: RecordBatch, columns: readonly string[]): boolean {
  return columns.every((column) => schema.names.includes(column));
}

/** @param value as messages show it */
function withValue(columns: readonly string[], value: string | undefined, count: number): Search {
  const name = keyNameOf(columns);
  return {
    count,
    test(batch) {
      if (!hasAll(batch, columns)) return () => false;
      const [keys, positions] = [keysIn(batch, name, ""), keyColumnIndex(batch.schema, name, "")];
      return (row) => keys[row] !== null && describeKey(batch.schema, positions, keys[row]!) === value;
    },
  };
}

function withNull(columns: readonly string[]): Search {
  return {
    count: 1,
    test(batch) {
      const given = columns.flatMap((column) => batch.getChild(column) ?? []);
      return (row) => given.some((column) => !column.isValid(row));
    },
  };
}

/** `KHONSU_KEY_COLUMN_DUPLICATE` does not have the value. */
async function repeatedKey(
  { definition, keyColumn }: RefusingTable,
  input: Input,
): Promise<Search | undefined> {
  const columns = definition?.key ?? [keyColumn];
  const name = keyNameOf(columns);
  const seen = new Set<unknown>();
  for await (const { batch } of input()) {
    const key = keysIn(batch, name, "").find((each) => each !== null && seen.size === seen.add(each).size);
    if (key === undefined) continue;
    return withValue(columns, describeKey(batch.schema, keyColumnIndex(batch.schema, name, ""), key!), 2);
  }
  return undefined;
}

/** New rows that fail a check. An omitted column has its default, or the first value of its sequence. */
function failing(table: RuledTable, check: string): Search {
  const omitted = new Map(
    table.fillers.map((filler) => [filler.position, filler.sequence ? filler.sequence.start : filler.make()]),
  );
  return {
    count: 1,
    test(batch) {
      const read = table.readerOf(conformGiven(table, batch));
      return (row) => {
        try {
          table.check(read(row).map((cell, i) => (cell === undefined ? (omitted.get(i) ?? null) : cell)));
          return false;
        } catch (error) {
          return (error as Violation).rule === check;
        }
      };
    },
  };
}

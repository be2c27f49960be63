/** Generates tables, as Arrow batches for Khonsu and as statements for plain DuckDB. */
import { batchForIpc } from "@khonsu/core/internal";
import { batchOf } from "@khonsu/files/internal/values";
import { parseSchema } from "@khonsu/files/values";
import {
  type DataType,
  Field,
  Int32,
  LargeList,
  type RecordBatch,
  RecordBatchStreamWriter,
  Schema,
  tableFromIPC,
  Utf8View,
} from "apache-arrow";
import { COLUMN_KINDS, type ColumnKind, ID, type Sample } from "./column-kinds.ts";
import type { Random } from "./random.ts";

export interface TestColumn {
  readonly name: string;
  readonly kind: ColumnKind;
}

export interface TestTable {
  readonly name: string;
  /** The first one is `id`, which is distinct and not null. */
  readonly columns: readonly TestColumn[];
  /** The first is written and the others are appended. */
  readonly batches: readonly RecordBatch[];
  readonly create: string;
}

const NULL: Sample = { plain: null, literal: "NULL" };

export function generateTable(random: Random, name: string): TestTable {
  const columns = [
    { name: "id", kind: ID },
    ...["a", "b", "c", "d"].map((letter) => ({ name: name + letter, kind: random.pick(COLUMN_KINDS) })),
  ];
  // From 1,000 rows on changes are written by row, and a vector of the engine has 2,048.
  const length = random.oneIn(12) ? random.pick([1100, 2300]) : random.below(9);
  const rows = Array.from({ length }, (_, id) =>
    columns.map(({ kind }, i) => {
      if (i === 0) return { plain: id, literal: String(id) };
      return random.oneIn(5) ? NULL : random.pick(kind.samples);
    }),
  );
  const schema = new Schema(columns.map(({ name, kind }, i) => new Field(name, typeOf(kind), i > 0)));
  const built = batchOf(
    schema,
    columns.map((_, i) => rows.map((row) => row[i]!.plain)),
  );
  const batch = random.oneIn(2) ? built : decoded(built);
  const cut = random.below(length + 1);
  const definitions = columns.map(
    (column, i) => `${column.name} ${column.kind.sql}${i === 0 ? " NOT NULL" : ""}`,
  );
  return {
    name,
    columns,
    batches: random.oneIn(2) ? [batch] : [batch.slice(0, cut), batch.slice(cut, length)],
    create: `CREATE OR REPLACE TABLE ${name} (${definitions.join(", ")}); ${insertOf(name, columns, rows)}`,
  };
}

function typeOf({ arrow }: ColumnKind): DataType {
  if (arrow === "utf8_view") return new Utf8View();
  if (arrow === "large_list<int32>") return new LargeList(new Field("item", new Int32(), true));
  return parseSchema(`column: ${arrow}`).fields[0]!.type;
}

/** Each value is an index into a list of literals, since DuckDB binds thousands of casts slowly. */
function insertOf(
  name: string,
  columns: readonly TestColumn[],
  rows: readonly (readonly Sample[])[],
): string {
  const values = columns.slice(1).map(({ kind }, i) => {
    const indexes = rows.map((row) => kind.samples.indexOf(row[i + 1]!)).join();
    const cases = kind.samples.map(({ literal }, index) => `WHEN ${index} THEN [${literal}]`).join(" ");
    return `(CASE string_split('${indexes}', ',')[id + 1]::INTEGER ${cases} END)[1]`;
  });
  return `INSERT INTO ${name} SELECT id, ${values.join(", ")} FROM range(${rows.length}) AS ids(id)`;
}

/** The batch as a node has it: with its own type objects and dictionary ids. */
function decoded(batch: RecordBatch): RecordBatch {
  const bytes = RecordBatchStreamWriter.writeAll([batchForIpc(batch)]).toUint8Array(true);
  return batch.numRows === 0 ? batch : tableFromIPC(bytes).batches[0]!;
}

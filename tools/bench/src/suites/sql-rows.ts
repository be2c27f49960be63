/** Statements on single rows of a table with a primary key, prepared and as text, beside DuckDB. */
import duckdb from "@duckdb/node-bindings";
import { Khonsu } from "@khonsu/core";
import { SqlDatabase } from "@khonsu/sql";
import { tableFromArrays } from "apache-arrow";
import type { BenchCase, Prepared, Subject } from "../compare.ts";

const UPDATE = "update t set v = v + 1 where id = ?";

/** The statements of one operation. All of them get the same key. */
const BY_KEY = [
  ["select", ["select v from t where id = ?"]],
  ["update", [UPDATE]],
  ["insert", ["insert into t values (?, 0)"]],
  ["delete", ["delete from t where id = ?"]],
] as const;

interface Workload {
  readonly rows: number;
  readonly texts: readonly string[];
  /** Otherwise each statement is a new text, with its key as a literal. */
  readonly isPrepared: boolean;
}

/** @param operations all rounds together must delete fewer rows than the table has */
export function rowCases(rows: number, operations: number): BenchCase[] {
  const caseOf = (name: string, workload: Workload, count: number): BenchCase => ({
    name: `${name}, ${rows.toLocaleString("en")} rows`,
    operations: count,
    subjects: [khonsu(workload), plainDuckDb(workload)],
  });
  const byKey = [true, false].flatMap((isPrepared) =>
    BY_KEY.map(([name, texts]) =>
      caseOf(
        `${name} by key, ${isPrepared ? "prepared" : "unprepared"}`,
        { rows, texts, isPrepared },
        operations,
      ),
    ),
  );
  const texts = [UPDATE, "select sum(v) from t"];
  return [
    ...byKey,
    caseOf("update by key, then sum", { rows, texts, isPrepared: true }, Math.ceil(operations / 2)),
  ];
}

function setupOf(rows: number): readonly string[] {
  return [
    "create table t (id int primary key, v double)",
    `insert into t select range, range from range(${rows})`,
  ];
}

/** Keys do not repeat and are spread over the table. Those of INSERT are new. */
function runOf(
  { rows, texts }: Workload,
  run: (index: number, key: number) => Promise<void>,
): Prepared["run"] {
  let done = 0;
  const first = texts[0]!.startsWith("insert") ? rows : 0;
  return async (count) => {
    for (let i = 0; i < count; i++) {
      const key = first + ((++done * 7919) % rows);
      for (const index of texts.keys()) await run(index, key);
    }
  };
}

function khonsu(workload: Workload): Subject {
  const { rows, texts, isPrepared } = workload;
  return {
    name: "khonsu",
    prepare: async () => {
      const db = await Khonsu.open();
      const database = new SqlDatabase(db);
      const session = database.openSession();
      for (const text of setupOf(rows)) await session.execute(text);
      const statements = await Promise.all(texts.map((text) => session.prepare(text)));
      const prepared = async (index: number, key: number) => {
        const statement = statements[index]!;
        const hasKey = statement.parameters.fields.length > 0;
        const parameters = hasKey ? tableFromArrays({ id: Int32Array.of(key) }).batches[0] : undefined;
        if (statement.kind === "change") await statement.change(parameters);
        else for await (const _ of await statement.run(parameters));
      };
      const unprepared = async (index: number, key: number) => {
        const { rows: result } = await session.execute(texts[index]!.replace("?", String(key)));
        for await (const _ of result ?? []);
      };
      return {
        run: runOf(workload, isPrepared ? prepared : unprepared),
        close: async () => {
          await database.close();
          await db.close();
        },
      };
    },
  };
}

function plainDuckDb(workload: Workload): Subject {
  const { rows, texts, isPrepared } = workload;
  return {
    name: "duckdb, primary key",
    prepare: async () => {
      const database = await duckdb.open(":memory:");
      const connection = await duckdb.connect(database);
      for (const text of setupOf(rows)) await duckdb.query(connection, text);
      const statements: duckdb.PreparedStatement[] = [];
      for (const text of texts) statements.push(await duckdb.prepare(connection, text));
      const resultOf = (index: number, key: number) => {
        if (!isPrepared) return duckdb.query(connection, texts[index]!.replace("?", String(key)));
        const statement = statements[index]!;
        if (duckdb.nparams(statement) > 0) duckdb.bind_int32(statement, 1, key);
        return duckdb.execute_prepared(statement);
      };
      return {
        run: runOf(
          workload,
          async (index, key) => void (await duckdb.fetch_chunk(await resultOf(index, key))),
        ),
        close: () => {
          duckdb.disconnect_sync(connection);
          duckdb.close_sync(database);
        },
      };
    },
  };
}

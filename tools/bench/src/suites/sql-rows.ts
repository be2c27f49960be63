/** Statements on single rows of a table with a primary key, prepared and as text, beside DuckDB. */
import duckdb from "@duckdb/node-bindings";
import { Khonsu } from "@khonsu/core";
import { type SqlCall, SqlDatabase } from "@khonsu/sql";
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
  /** The number of operations that run at a time. Default: 1. */
  readonly callers?: number;
  /** Whether the table also has a column `e` of vectors. */
  readonly hasVector?: boolean;
  /** Whether the statements of an operation share a transaction. */
  readonly isTransaction?: boolean;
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
  const sum = (variant: string, more: Partial<Workload>, share: number) =>
    caseOf(
      `update by key, then sum${variant}`,
      { rows, texts, isPrepared: true, ...more },
      Math.ceil(operations / share),
    );
  return [
    ...byKey,
    sum("", {}, 2),
    sum(", four at a time", { callers: 4 }, 2),
    sum(" with a vector", { hasVector: true, texts: [UPDATE, "select sum(v), sum(e[1]) from t"] }, 8),
    sum(" in one transaction", { isTransaction: true }, 2),
  ];
}

function setupOf({ rows, hasVector }: Workload): readonly string[] {
  const [column, value] = hasVector ? [", e real[8]", ", [range, 1, 2, 3, 4, 5, 6, 7]"] : ["", ""];
  return [
    `create table t (id int primary key, v double${column})`,
    `insert into t select range, range${value} from range(${rows})`,
  ];
}

/** Keys do not repeat and are spread over the table. Those of INSERT are new. */
function runOf(
  { rows, texts, callers = 1 }: Workload,
  operation: (key: number, caller: number) => Promise<void>,
): Prepared["run"] {
  let done = 0;
  const first = texts[0]!.startsWith("insert") ? rows : 0;
  return async (count) => {
    const end = done + count;
    const call = async (_: unknown, caller: number) => {
      while (done < end) await operation(first + ((++done * 7919) % rows), caller);
    };
    await Promise.all(Array.from({ length: callers }, call));
  };
}

function khonsu(workload: Workload): Subject {
  const { texts, isPrepared, isTransaction } = workload;
  return {
    name: "khonsu",
    prepare: async () => {
      const db = await Khonsu.open();
      const database = new SqlDatabase(db);
      const session = database.openSession();
      for (const text of setupOf(workload)) await session.execute(text);
      const statements = await Promise.all(texts.map((text) => session.prepare(text)));
      const prepared = async (index: number, key: number, call: SqlCall) => {
        const statement = statements[index]!;
        const hasKey = statement.parameters.fields.length > 0;
        const parameters = hasKey ? tableFromArrays({ id: Int32Array.of(key) }).batches[0] : undefined;
        if (statement.kind === "change") await statement.change(parameters, call);
        else for await (const _ of await statement.run(parameters, call));
      };
      const unprepared = async (index: number, key: number, call: SqlCall) => {
        const { rows: result } = await session.execute(texts[index]!.replace("?", String(key)), [], call);
        for await (const _ of result ?? []);
      };
      const operation = async (key: number) => {
        const transaction = isTransaction ? await session.begin() : undefined;
        for (const index of texts.keys())
          await (isPrepared ? prepared : unprepared)(index, key, { transaction });
        await transaction?.commit();
      };
      return {
        run: runOf(workload, operation),
        close: async () => {
          await database.close();
          await db.close();
        },
      };
    },
  };
}

function plainDuckDb(workload: Workload): Subject {
  const { texts, isPrepared, isTransaction, callers = 1 } = workload;
  return {
    name: "duckdb, primary key",
    prepare: async () => {
      const database = await duckdb.open(":memory:");
      const connections = await Promise.all(Array.from({ length: callers }, () => duckdb.connect(database)));
      for (const text of setupOf(workload)) await duckdb.query(connections[0]!, text);
      const statements = connections.map((): duckdb.PreparedStatement[] => []);
      for (const [caller, connection] of connections.entries())
        for (const text of texts) statements[caller]!.push(await duckdb.prepare(connection, text));
      const resultOf = (index: number, key: number, caller: number) => {
        if (!isPrepared) return duckdb.query(connections[caller]!, texts[index]!.replace("?", String(key)));
        const statement = statements[caller]![index]!;
        if (duckdb.nparams(statement) > 0) duckdb.bind_int32(statement, 1, key);
        return duckdb.execute_prepared(statement);
      };
      const operation = async (key: number, caller: number) => {
        if (isTransaction) await duckdb.query(connections[caller]!, "begin");
        for (const index of texts.keys()) await duckdb.fetch_chunk(await resultOf(index, key, caller));
        if (isTransaction) await duckdb.query(connections[caller]!, "commit");
      };
      return {
        run: runOf(workload, operation),
        close: () => {
          for (const connection of connections) duckdb.disconnect_sync(connection);
          duckdb.close_sync(database);
        },
      };
    },
  };
}

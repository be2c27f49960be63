/**
 * A database that records its calls. `select N` returns the numbers below N, `select ?` those below a
 * parameter, and any other statement is a change of one row for each row of parameters.
 */
import { Field, Int32, type RecordBatch, Schema, type Table, tableFromArrays, Utf8 } from "apache-arrow";
import type {
  IngestTarget,
  SqlCall,
  SqlDatabase,
  SqlRows,
  SqlSession,
  SqlStatement,
  SqlTable,
  SqlTransaction,
} from "../src/index.ts";
import { all } from "./flight-data.ts";

const numbers = (count: number): Table =>
  tableFromArrays({ n: Int32Array.from({ length: count }, (_, i) => i) });
const { schema } = numbers(1);

interface Recorded extends SqlTransaction {
  readonly number: number;
}

export class RecordedSql implements SqlDatabase, SqlSession {
  /** Such as `1: insert` for a statement in the first transaction, and `-: insert` for one without any. */
  readonly log: string[] = [];
  /** How many results are open. */
  open = 0;
  /** The next call of this kind fails. */
  failing: "commit" | "validate" | undefined;
  #transactions = 0;

  openSession({ isolation = "serializable" } = {}): SqlSession {
    this.log.push(`session ${isolation}`);
    return this;
  }

  async prepare(text: string, call?: SqlCall): Promise<SqlStatement> {
    this.#note(`prepare ${text}`, call);
    const isQuery = text.startsWith("select");
    return {
      kind: isQuery ? "query" : "change",
      schema: isQuery ? schema : new Schema([]),
      parameters: new Schema(text.includes("?") ? [new Field("1", new Int32(), true)] : []),
      run: async (parameters, sqlCall) => {
        this.#note(text, sqlCall);
        const count = parameters?.getChildAt(0)?.get(0) ?? Number(text.split(" ")[1]);
        return this.#rows(count, sqlCall?.signal);
      },
      change: async (parameters, sqlCall) => {
        this.#note(text, sqlCall);
        return parameters?.numRows ?? 1;
      },
      close: async () => {},
    };
  }

  async begin(): Promise<SqlTransaction> {
    const number = ++this.#transactions;
    const step = (kind: "commit" | "rollback" | "validate") => async () => {
      if (kind !== "validate") this.log.push(`${number}: ${kind}`);
      if (kind !== this.failing) return;
      this.failing = undefined;
      throw Object.assign(new Error(`no ${kind}`), { code: "KHONSU_WRITE_CONFLICT" });
    };
    const transaction: Recorded = {
      number,
      commit: step("commit"),
      rollback: step("rollback"),
      validate: step("validate"),
    };
    return transaction;
  }

  async ingest(
    { ifAbsent, ifPresent, schema: name, table }: IngestTarget,
    _schema: Schema,
    batches: AsyncIterable<RecordBatch>,
    call?: SqlCall,
  ): Promise<number> {
    const rows = (await all(batches)).reduce((sum, { numRows }) => sum + numRows, 0);
    this.#note(`ingest ${name}.${table} ${ifAbsent} ${ifPresent}`, call);
    return rows;
  }

  async tables({ columns = false } = {}): Promise<readonly SqlTable[]> {
    const shape = new Schema([new Field("id", new Utf8(), false)]);
    return ["b_1", "b%1", "a"].map((name) => ({
      schema: name === "a" ? "main" : "x",
      name,
      primaryKey: ["id"],
      foreignKeys:
        name === "a"
          ? []
          : [
              {
                name: `${name} to a`,
                columns: ["p", "q"],
                parent: { schema: "main", name: "a", keyName: "a_key", columns: ["m", "n"] },
                onDelete: name === "b_1" ? "set null" : "restrict",
                onUpdate: "cascade",
              },
            ],
      ...(columns && { columns: shape }),
    }));
  }

  async close(): Promise<void> {}

  #rows(count: number, signal: AbortSignal | undefined): SqlRows {
    this.open++;
    let isOpen = true;
    const close = async () => {
      if (isOpen) this.open--;
      isOpen = false;
    };
    return {
      schema,
      close,
      async *[Symbol.asyncIterator]() {
        try {
          signal?.throwIfAborted();
          yield* numbers(count).batches;
        } finally {
          await close();
        }
      },
    };
  }

  #note(what: string, call: SqlCall | undefined): void {
    const transaction = call?.transaction as Recorded | undefined;
    this.log.push(`${transaction?.number ?? "-"}: ${what}`);
  }
}

/** Runs a program on a store, and compares every result, the tables and a watch with the model. */
import assert from "node:assert/strict";
import type { TransactionContext } from "@khonsu/core";
import { sql } from "@khonsu/sql";
import { Random } from "@khonsu/testkit/values";
import { Field, Int32, type RecordBatch, Schema } from "apache-arrow";
import { Calls } from "./calls.ts";
import {
  type Action,
  type BatchStep,
  generateProgram,
  type Range,
  type Step,
  TABLES,
  type WholeRow,
  withSchemaChanges,
} from "./program.ts";
import { SqliteModel, VIOLATED } from "./sqlite-model.ts";
import type { Commit, Events, Subject } from "./subjects.ts";
import { Narrow, TableValues } from "./table-values.ts";

/** It shares the shard of the tables, since a watch orders only the commits of one shard. */
const MARKER = "t/marker";
const MOVED = "t/moved";
const ABORTED = "aborted by the program";

export async function runProgram(
  subject: Subject,
  seed: number,
  length: number,
  schemaChanges = 0,
): Promise<void> {
  const run = new Run(subject, seed);
  try {
    await run.begin();
    const actions = withSchemaChanges(generateProgram(new Random(seed), length), schemaChanges, seed);
    for (const [at, action] of actions.entries()) {
      await run.perform(action).catch((cause) => {
        throw new Error(`KHONSU_SEED=${seed}, action ${at}: ${JSON.stringify(action)}\n${cause}`, { cause });
      });
    }
  } finally {
    await run.end();
  }
}

class Run {
  readonly #subject: Subject;
  readonly #values: TableValues;
  readonly #calls: Calls;
  readonly #model = new SqliteModel();
  /** The tables as a consumer of the watch knows them. */
  readonly #watched = new Map<string, Map<unknown, WholeRow>>();
  #watch: Events | undefined;

  constructor(subject: Subject, seed: number) {
    this.#subject = subject;
    this.#calls = new Calls(subject);
    this.#values = new TableValues(seed, subject.blobBytesMax ?? 1000);
  }

  async begin(): Promise<void> {
    await this.#startWatch();
    await this.#transact((tx) => {
      for (const table of TABLES) tx.delete(table);
    });
    await this.#transact(async (tx) => {
      for (const table of TABLES) tx.write(table, this.#input([]));
      const indexes = { byN: { on: ["n"] }, byU: { on: ["u"], unique: true } };
      await tx.defineTable("t/declared", { key: "id", indexes });
    });
  }

  async end(): Promise<void> {
    if (this.#watch !== undefined) await this.#subject.settle(this.#watch.return());
  }

  async perform(action: Action): Promise<void> {
    if (action.kind === "transaction") await this.#transaction(action);
    else if (action.kind === "sql") await this.#statement(action.text);
    else if (action.kind === "load") await this.#load(action.step);
    else if (action.kind === "alter") await this.#alter(action);
    else await this.#restart();
    await this.#followWatch();
    for (const table of TABLES) {
      const expected = this.#model.rows(table);
      assert.deepEqual(this.#values.check((await this.#transact((tx) => tx.read(table)))!), expected);
      const watched = [...this.#watched.get(table)!.values()].sort((a, b) => a.id - b.id);
      assert.deepEqual(watched, expected, `The watch of ${table} differs`);
    }
  }

  #transact<R>(body: (tx: TransactionContext) => R | Promise<R>, options = {}): Promise<R> {
    return this.#subject.settle(this.#subject.store.transact(body, options));
  }

  async #transaction(action: Extract<Action, { kind: "transaction" }>): Promise<void> {
    const { steps, results, isRefused } = this.#model.transaction(action.steps, action.isAborted);
    const isCall = action.isolation === "serializable" && action.steps.length % 2 === 1;
    const body = async (tx: TransactionContext) => {
      // A savepoint would take a call out of its batch.
      if (!isCall || steps.some(({ kind }) => kind === "rollback")) tx.savepoint("s");
      for (const [at, step] of steps.entries()) {
        if (isRefused && at === steps.length - 1) return void (await this.#step(tx, step));
        assert.deepEqual(await this.#step(tx, step).catch(violation), results[at], `Step ${at} differs`);
      }
      if (action.isAborted) throw ABORTED;
    };
    const running = isCall
      ? this.#calls.transact(body)
      : this.#transact(body, { isolation: action.isolation });
    const outcome = await running.catch(violation);
    assert.equal(outcome, isRefused ? VIOLATED : action.isAborted ? ABORTED : undefined);
  }

  async #step(tx: TransactionContext, step: Step): Promise<unknown> {
    const table = tx.table(step.table, Narrow);
    const indexOf = ({ index }: Range) => (index === undefined ? table : table.by(index as never));
    const plain = (row: object | undefined) => row && { ...row };
    switch (step.kind) {
      case "get":
        return plain(await table.get(step.id));
      case "find":
        return plain(await table.by("byU" as never).get(step.u));
      case "delete":
        return table.delete(step.id);
      case "insert":
        return table.insert(step.row);
      case "put":
        return table.upsert(step.row);
      case "update":
        return table.update(step.id, step.changes);
      case "page": {
        const { range, reverse, limit } = step;
        return (await indexOf(range).page({ ...boundsOf(range), reverse, limit })).rows.map(plain);
      }
      case "count":
        return indexOf(step.range).count(boundsOf(step.range));
      case "deleteRange": {
        const { index } = step.range;
        const bounds = boundsOf(step.range);
        return index === undefined ? table.deleteRange(bounds) : table.by(index as never).delete(bounds);
      }
      case "read":
        return this.#values.check((await tx.read(step.table))!);
      case "savepoint":
        return void tx.savepoint("s");
      case "rollback":
        return void tx.rollbackTo("s");
      default:
        return tx[step.kind](step.table, this.#input(step.rows));
    }
  }

  #input(rows: readonly WholeRow[]): RecordBatch {
    const batch = this.#values.batch(rows);
    return this.#subject.convert?.(batch) ?? batch;
  }

  async #alter({ table, change }: Extract<Action, { kind: "alter" }>): Promise<void> {
    const subject = this.#subject;
    const alter = (name: string, how: string) => () => {
      const text = `alter table "${name}" ${how}`;
      return subject.command?.(text) ?? subject.settle(sql(subject.store, text), true);
    };
    const defineN = (nullable: boolean) => () => {
      const schema = new Schema([new Field("n", new Int32(), nullable)]);
      return this.#transact((tx) => tx.defineTable(table, { schema, key: "id" }));
    };
    const [apply, undo] = {
      "add column": [alter(table, "add column extra double default 1.5"), alter(table, "drop column extra")],
      "rename table": [
        alter(table, "rename to moved"),
        alter(MOVED, `rename to ${table.slice("t/".length)}`),
      ],
      "rename column": [alter(table, "rename column n to m"), alter(table, "rename column m to n")],
      nullability: [defineN(true), defineN(false)],
    }[change];
    await this.#followWatch();
    await this.end();
    await apply!();
    await subject.restart();
    const changed = (await this.#transact((tx) => tx.read(change === "rename table" ? MOVED : table)))!;
    const { name, nullable } = changed.schema.fields[1]!;
    const others = changed.select(changed.schema.names.filter((each) => each !== "extra"));
    assert.deepEqual(this.#values.check(others), this.#model.rows(table));
    assert.equal(name, change === "rename column" ? "m" : "n");
    if (change === "nullability") assert.equal(nullable, true);
    if (change === "add column")
      assert.deepEqual([...changed.getChild("extra")!], Array(changed.numRows).fill(1.5));
    await undo!();
    await subject.restart();
    await this.#startWatch();
  }

  async #statement(text: string): Promise<void> {
    const running = sql(this.#subject.store, text).then((table) =>
      text.startsWith("select")
        ? table.toArray().map((row) => row.toJSON())
        : Number(table.getChild("count")!.get(0)),
    );
    const result = await this.#subject.settle(running, true).catch((error) => {
      // SQL rejects writes of the few types that DuckDB lacks with a specific error, and then changes
      // nothing.
      return /^SQL cannot write the \w+ column/.test(error.message) ? undefined : violation(error);
    });
    if (result !== undefined) assert.deepEqual(result, this.#model.statement(text));
  }

  async #load(step: BatchStep): Promise<void> {
    const { isRefused } = this.#model.transaction([step], false);
    const loading =
      this.#subject.load?.(step.table, this.#values.batch(step.rows), step.kind) ??
      this.#transact((tx) => this.#step(tx, step));
    assert.equal(await loading.catch(violation), isRefused ? VIOLATED : undefined);
    for (const batch of (await this.#subject.download?.(step.table)) ?? []) {
      assert.deepEqual(this.#values.check(batch), this.#model.rows(step.table));
    }
  }

  async #restart(): Promise<void> {
    await this.#followWatch();
    await this.end();
    await this.#subject.restart();
    await this.#startWatch();
    await this.#calls.resendAll();
  }

  async #startWatch(): Promise<void> {
    const watch = this.#subject.store.watch({ prefix: "t/" });
    this.#watch = watch;
    await this.#subject.settle(Promise.resolve(watch.started));
  }

  /** Applies the events up to a marker that is committed now. */
  async #followWatch(): Promise<void> {
    await this.#transact((tx) => tx.write(MARKER, Narrow.toBatch([])));
    for (;;) {
      const { value } = await this.#subject.settle(this.#watch!.next());
      for (const change of (value as Commit).changes) {
        if (change.key === MARKER) return;
        const { key, rows } = change;
        if (rows === undefined) this.#watched.set(key, new Map());
        const table = this.#watched.get(key)!;
        const put = rows === undefined ? change.batch : rows.put;
        for (const id of rows?.deletedKeys ?? []) table.delete(id);
        if (put !== undefined && put.numRows > 0)
          for (const row of this.#values.check(put)) table.set(row.id, row);
      }
    }
  }
}

const boundsOf = ({ from, to }: Range) => ({ from: [from], to: [to] });

/** Turns an expected failure into a result. */
function violation(error: unknown): string {
  if (error === ABORTED) return ABORTED;
  if ((error as { code?: unknown }).code === VIOLATED) return VIOLATED;
  throw error;
}

/** Runs a program on a store, and compares every result, the tables and a watch with the model. */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { OpenTransaction, TransactionContext } from "@khonsu/core";
import { sql } from "@khonsu/sql";
import { Random } from "@khonsu/testkit/internal";
import { Field, Int32, Schema } from "apache-arrow";
import { keysOf } from "../../../../packages/testkit/src/transaction-suite/steps.ts";
import { layoutFaults } from "../../../../packages/testkit/src/transaction-suite/tables/shops.ts";
import { Calls } from "./calls.ts";
import {
  type Action,
  type BatchStep,
  generateProgram,
  indexesWith,
  KEYS,
  type Layout,
  type ProgramOptions,
  type Step,
  TABLES,
  type TableName,
  uniqueWith,
  type WholeRow,
} from "./program.ts";
import { type Results, retriedResults } from "./retried-results.ts";
import { Steps, violation } from "./run-step.ts";
import { ABORTED, type Expectation, SqliteModel, VIOLATED } from "./sqlite-model.ts";
import type { Commit, Events, Subject } from "./subjects.ts";
import { type Columns, EXTRA, TableValues, withExtra, withoutExtra } from "./table-values.ts";
import { WatchedTables } from "./watched-tables.ts";

/** It shares the shard of the tables, since a watch orders only the commits of one shard. */
const MARKER = "t/marker";
const FILLED = 7;
const MOVED = "t/moved";
/** A whole read gives the columns another form, so most actions must follow one without it. */
const ACTIONS_PER_WHOLE_READ = 6;

interface Snapshot {
  readonly tx: OpenTransaction;
  readonly expected: Expectation;
  /** The actions until it is read. */
  actions: number;
}

export async function runProgram(
  subject: Subject,
  seed: number,
  options: ProgramOptions & Pick<Columns, "hasEveryType">,
): Promise<void> {
  const run = new Run(subject, new TableValues({ ...options, seed }));
  try {
    await run.begin();
    const actions = generateProgram(new Random(seed), options);
    for (const [at, action] of actions.entries()) {
      const readsWhole = (actions.length - 1 - at) % ACTIONS_PER_WHOLE_READ === 0;
      await run.perform(action, readsWhole).catch((cause) => {
        throw new Error(`KHONSU_SEED=${seed}, action ${at}: ${JSON.stringify(action)}\n${cause}`, { cause });
      });
    }
    await run.pause();
  } finally {
    await run.end();
  }
}

class Run {
  readonly #subject: Subject;
  readonly #values: TableValues;
  readonly #steps: Steps;
  readonly #calls: Calls;
  readonly #model: SqliteModel;
  readonly #indexes: ReturnType<typeof indexesWith>;
  #layout: Layout = { kind: "none" };
  readonly #watched: WatchedTables;
  #watch: Events | undefined;
  #snapshots: Snapshot[] = [];
  #live: { readonly step: Step; readonly query: Results; result?: unknown }[] = [];

  constructor(subject: Subject, values: TableValues) {
    this.#subject = subject;
    this.#calls = new Calls(subject);
    this.#values = values;
    this.#steps = new Steps(subject, values);
    this.#watched = new WatchedTables(values);
    this.#model = new SqliteModel(values.keyKind, uniqueWith(values.columns));
    this.#indexes = indexesWith(uniqueWith(values.columns));
  }

  async begin(): Promise<void> {
    await this.#startWatch();
    await this.#transact((tx) => {
      for (const table of TABLES) tx.delete(table);
    });
    await this.#transact(async (tx) => {
      for (const table of TABLES) tx.write(table, this.#steps.input([]));
      await tx.defineTable("t/declared", { key: KEYS[this.#values.keyKind], indexes: this.#indexes });
    });
  }

  /** Checks and ends all readers, for a restart. */
  async pause(): Promise<void> {
    await this.#followWatch();
    await this.#readSnapshots(() => true);
    await this.end();
  }

  async end(): Promise<void> {
    await this.#replaceLive(undefined);
    if (this.#watch !== undefined) await this.#subject.settle(this.#watch.return());
  }

  async perform(action: Action, readsWhole: boolean): Promise<void> {
    if (needsFixedColumns(action)) await this.#transact((tx) => tx.defineTable("t/plain", { key: "id" }));
    if (action.kind === "transaction") await this.#transaction(action);
    else if (action.kind === "snapshot") await this.#takeSnapshot(action);
    else if (action.kind === "race") await this.#race(action);
    else if (action.kind === "refusals") await this.#refusals(action);
    else if (action.kind === "column race") await this.#columnRace(action);
    else if (action.kind === "live") await this.#replaceLive(action.step);
    else if (action.kind === "sql") await this.#statement(action.text);
    else if (action.kind === "load") await this.#load(action.step);
    else if (action.kind === "alter") await this.#alter(action);
    else if (action.kind === "convert") await this.#convert(action.layout);
    else await this.#restart();
    if (readsWhole && this.#values.columns.isPartitioned === true)
      assert.deepEqual(await this.#transact((tx) => layoutFaults(tx, "t/declared")), []);
    if (readsWhole) await this.#writeUnfit();
    await this.#followWatch();
    await this.#followLive();
    await this.#readSnapshots((snapshot) => snapshot.actions-- === 0);
    for (const table of TABLES) {
      const expected = this.#model.rows(table);
      if (readsWhole) assert.deepEqual(await this.#readWhole(table), expected);
      const { rows } = await this.#transact((tx) => tx.table(table, this.#values.narrow[table]).page());
      assert.deepEqual(
        rows,
        expected.map((row) => this.#values.stored(row)),
      );
      assert.deepEqual(this.#watched.rowsOf(table), expected, `The watch of ${table} differs`);
    }
  }

  /** A write through a row type is refused if the table lacks one of its rules (TB-33). */
  async #writeUnfit(): Promise<void> {
    const [type, row] = [this.#values.checked["t/declared"], this.#values.stored({ id: 0, n: -1, u: null })];
    await assert.rejects(
      this.#transact((tx) => tx.table("t/declared", type).upsert(row)),
      /defineTable/,
    );
  }

  async #convert(layout: Layout): Promise<void> {
    const partitionBy = layout.kind === "copied" ? [] : uniqueWith(this.#values.columns);
    const options =
      layout.kind === "none" ? { partitionBy: null } : { partitionBy, partitions: layout.partitions };
    await this.#transact((tx) => tx.alterTable("t/declared", options));
    this.#layout = layout;
  }

  /** PT-7: no policy resolves a conflict of its rows. */
  #isCopied(table: TableName): boolean {
    return table === "t/declared" && this.#layout.kind === "copied";
  }

  async #readWhole(table: TableName): Promise<WholeRow[]> {
    return this.#values.check((await this.#transact((tx) => tx.read(table)))!);
  }

  #transact<R>(body: (tx: TransactionContext) => R | Promise<R>, options = {}): Promise<R> {
    return this.#subject.settle(this.#subject.store.transact(body, options));
  }

  async #transaction(action: Extract<Action, { kind: "transaction" }>): Promise<void> {
    const expected = this.#model.transaction(action.steps, action.isAborted);
    const { isRefused } = expected;
    const running =
      this.#subject.call?.(this.#values.columns, expected, action.isAborted) ??
      this.#runHere(action, expected);
    const outcome = await running.catch(violation);
    assert.equal(outcome, isRefused ? VIOLATED : action.isAborted ? ABORTED : undefined);
  }

  #runHere(action: Extract<Action, { kind: "transaction" }>, expected: Expectation): Promise<void> {
    const { isolation, steps, isAborted } = action;
    const body = (tx: TransactionContext) => this.#steps.transaction(tx, expected, isAborted);
    const isCall = isolation === "serializable" && steps.length % 2 === 1;
    if (isCall) return this.#calls.transact(body);
    const withSavepoint = (tx: TransactionContext) => {
      tx.savepoint("s");
      return body(tx);
    };
    return this.#transact(withSavepoint, { isolation });
  }

  async #takeSnapshot({ steps, actions }: Extract<Action, { kind: "snapshot" }>): Promise<void> {
    const expected = this.#model.transaction(steps, true);
    // Only a commit is certain to refuse such a step.
    const kept = expected.isRefused ? expected.steps.slice(0, -1) : expected.steps;
    const tx = await this.#beginSnapshot();
    this.#snapshots.push({ tx, expected: { ...expected, steps: kept, isRefused: false }, actions });
  }

  async #beginSnapshot(): Promise<OpenTransaction> {
    const tx = this.#subject.store.begin({ isolation: "repeatable-read" });
    // In a cluster, the first read takes the snapshot.
    await this.#subject.settle(Promise.resolve(tx.has(MARKER)));
    // TX-59: a shard that is first read later may count the next commit as an earlier one.
    if (this.#values.columns.isPartitioned === true)
      await this.#subject.settle(keysOf(tx, { prefix: "none" }));
    return tx;
  }

  async #readSnapshots(isDue: (snapshot: Snapshot) => boolean): Promise<void> {
    const due = this.#snapshots.filter(isDue);
    this.#snapshots = this.#snapshots.filter((each) => !due.includes(each));
    for (const { tx, expected } of due) {
      tx.savepoint("s");
      await this.#subject.settle(this.#steps.compare(tx, expected)).catch((cause) => {
        throw new Error(`On an old snapshot: ${JSON.stringify(expected)}\n${cause}`, { cause });
      });
      tx.rollback();
    }
  }

  async #race({ first, second, onConflict }: Extract<Action, { kind: "race" }>): Promise<void> {
    using late = await this.#beginSnapshot();
    await this.#subject.settle(this.#steps.run(late, second, { onConflict }));
    using reader = this.#subject.store.begin({ isolation: "serializable" });
    const count = () => reader.table(first.table, this.#values.narrow[first.table]).count();
    const before = await this.#subject.settle(Promise.resolve(count()));
    await this.#transact((tx) => this.#steps.run(tx, first));
    assert.equal(await this.#subject.settle(Promise.resolve(count())), before);
    // A transaction that has only read commits, unless it has read several shards (TX-71).
    if (this.#layout.kind === "none") await this.#subject.settle(reader.commit());
    const outcome = await this.#subject.settle(late.commit()).then(
      () => late.ignoredKeys,
      (error) => error.code,
    );
    const applied = this.#isCopied(first.table) ? "fail" : onConflict;
    assert.deepEqual(outcome, { fail: "KHONSU_WRITE_CONFLICT", ignore: [first.table], replace: [] }[applied]);
    this.#model.transaction(applied === "replace" ? [first, second] : [first], false);
  }

  async #refusals({ refused, remedy }: Extract<Action, { kind: "refusals" }>): Promise<void> {
    await this.#commitAfterRefusals(refused, (tx) => this.#steps.run(tx, remedy));
    this.#model.transaction([remedy], false);
  }

  /**
   * Each refused transaction writes a key that the remedy has read. No serial order explains both commits,
   * and the refusal is the only read from which a store can know that.
   */
  async #commitAfterRefusals(
    refused: readonly Step[],
    remedy: (tx: TransactionContext) => unknown,
  ): Promise<void> {
    const subject = this.#subject;
    const open = refused.map((step, i) => ({
      step,
      key: `t/refused${i}`,
      tx: subject.store.begin({ isolation: "serializable" }),
    }));
    for (const { step, tx } of open)
      await subject.settle(this.#steps.compare(tx, this.#model.transaction([step], true)));
    await this.#transact(
      async (tx) => {
        await Promise.all(open.map(({ key }) => tx.read(key)));
        await remedy(tx);
      },
      { isolation: "serializable" },
    );
    for (const { step, key, tx } of open) {
      tx.write(key, this.#values.narrow["t/plain"].toBatch([]));
      await assert.rejects(
        subject.settle(tx.commit()),
        { code: "KHONSU_SERIALIZATION_FAILURE" },
        `The refusal of ${JSON.stringify(step)} must count as a read`,
      );
    }
  }

  async #columnRace({ table, refused, writers }: Extract<Action, { kind: "column race" }>): Promise<void> {
    const subject = this.#subject;
    const isIndexed = table === "t/declared";
    if (this.#isCopied(table)) await this.#convert({ kind: "partitioned", partitions: 4 });
    const open = [];
    for (const { steps, isolation } of writers) {
      const options = { isolation, onConflict: "replace" };
      const tx = subject.store.begin(options);
      for (const step of steps) await subject.settle(this.#steps.run(tx, step));
      open.push(tx);
    }
    await this.#commitAfterRefusals(refused, async (tx) => {
      const filled = withExtra((await tx.read(table))!, FILLED);
      const key = isIndexed ? KEYS[this.#values.keyKind] : "id";
      await tx.defineTable(table, { schema: new Schema([EXTRA]), key }, { reuseNames: true });
      tx.write(table, filled);
    });
    for (const tx of open) await subject.settle(tx.commit());
    const steps = writers.flatMap((writer) => writer.steps);
    const expected = this.#model.extrasAfter(table, FILLED, steps);
    // Each replica of a shared store converts the rows itself, and three turns reach both.
    for (const store of new Set([subject.store, subject.store, subject.store])) {
      const reading = store.transact((tx) => tx.table(table, this.#values.extended[table]).page(), {});
      const extras = (await subject.settle(reading)).rows.map(({ id, extra }) => ({ id, extra }));
      assert.deepEqual(extras, expected);
    }
    const dropIndexes = isIndexed ? ["byK"] : [];
    await this.#transact((tx) => tx.alterTable(table, { drop: [EXTRA.name], dropIndexes }));
  }

  async #replaceLive(step: Step | undefined): Promise<void> {
    for (const { query } of this.#live) await this.#subject.settle(query.return());
    this.#live = [];
    if (step === undefined) return;
    const { store } = this.#subject;
    const body = (tx: TransactionContext) => this.#steps.run(tx, step);
    this.#live = [store.live(body), retriedResults(store, body)].map((query) => ({ step, query }));
  }

  /** A query that has missed a change never returns, so the test runs out of time. */
  async #followLive(): Promise<void> {
    for (const live of this.#live) {
      const [expected] = this.#model.transaction([live.step], true).results;
      while (!isDeepStrictEqual(live.result, expected))
        live.result = (await this.#subject.settle(live.query.next())).value;
    }
  }

  async #alter({ table, change, steps }: Extract<Action, { kind: "alter" }>): Promise<void> {
    const subject = this.#subject;
    const key = KEYS[this.#values.keyKind];
    const alter = (name: string, how: string) => () => {
      const text = `alter table "${name}" ${how}`;
      return subject.command?.(text) ?? subject.settle(sql(subject.store, text), true);
    };
    const defineN = (nullable: boolean) => () => {
      const schema = new Schema([new Field("n", new Int32(), nullable)]);
      return this.#transact((tx) => tx.defineTable(table, { schema, key }));
    };
    const [apply, undo] = {
      "drop indexes": [
        () => this.#transact((tx) => tx.alterTable(table, { dropIndexes: ["byN", "byNU"] })),
        () =>
          this.#transact((tx) =>
            tx.defineTable(table, { key, indexes: this.#indexes }, { reuseNames: true }),
          ),
      ],
      "add column": [alter(table, "add column extra double default 1.5"), alter(table, "drop column extra")],
      "rename table": [
        alter(table, "rename to moved"),
        alter(MOVED, `rename to ${table.slice("t/".length)}`),
      ],
      "rename column": [alter(table, "rename column n to m"), alter(table, "rename column m to n")],
      nullability: [defineN(true), defineN(false)],
    }[change];
    await this.pause();
    await apply!();
    await subject.restart();
    const changed = (await this.#transact((tx) => tx.read(change === "rename table" ? MOVED : table)))!;
    const { name, nullable } = changed.schema.fields[1]!;
    assert.deepEqual(this.#values.check(withoutExtra(changed)), this.#model.rows(table));
    assert.equal(name, change === "rename column" ? "m" : "n");
    if (change === "nullability") assert.equal(nullable, true);
    if (change === "add column")
      assert.deepEqual([...changed.getChild("extra")!], Array(changed.numRows).fill(1.5));
    await this.#transaction({ kind: "transaction", steps, isolation: "repeatable-read", isAborted: false });
    await undo!();
    await subject.restart();
    await this.#resumeWatch(table);
  }

  async #statement(text: string): Promise<void> {
    const running = sql(this.#subject.store, text).then((table) =>
      text.startsWith("select")
        ? table.toArray().map((row) => row.toJSON())
        : Number(table.getChild("count")!.get(0)),
    );
    const result = await this.#subject.settle(running, true).catch((error) => {
      // SQL rejects the few types and times that DuckDB lacks with a specific error, and changes nothing.
      return /^SQL cannot write the \w+ column|^A time is more than/.test(error.message)
        ? undefined
        : violation(error);
    });
    if (result !== undefined) assert.deepEqual(result, this.#model.statement(text));
  }

  async #load(step: BatchStep): Promise<void> {
    const { isRefused } = this.#model.transaction([step], false);
    const loading =
      this.#subject.load?.(step.table, this.#values.batch(step.rows), step.kind) ??
      this.#transact((tx) => this.#steps.run(tx, step));
    assert.equal(await loading.catch(violation), isRefused ? VIOLATED : undefined);
    for (const batch of (await this.#subject.download?.(step.table)) ?? []) {
      assert.deepEqual(this.#values.check(batch), this.#model.rows(step.table));
    }
    // The table loses its definition, so that further batches, statements and first writes meet it without.
    if (step.table === "t/plain") await this.#transact((tx) => undeclare(tx, step.table));
  }

  async #restart(): Promise<void> {
    await this.pause();
    await this.#subject.restart();
    await this.#resumeWatch();
    await this.#calls.resendAll();
  }

  /** The last watch may have ended before it reported a conversion, which leaves the rows as they are. */
  async #resumeWatch(changed?: TableName): Promise<void> {
    for (const table of TABLES) {
      if (table === changed || (table === "t/declared" && this.#values.columns.isPartitioned === true))
        await this.#transact((tx) => this.#watched.load(tx, table));
    }
    await this.#startWatch();
  }

  async #startWatch(): Promise<void> {
    const watch = this.#subject.store.watch({ prefix: "t/" });
    this.#watch = watch;
    // A watch reports its own client's next commit, without waiting for `started` (TX-73).
    await this.#followWatch();
    await this.#subject.settle(Promise.resolve(watch.started));
  }

  /**
   * Applies the events up to a marker that is committed now. Those of partitions in other shards may follow
   * it, so a watch that has missed one makes the test run out of time.
   */
  async #followWatch(): Promise<void> {
    await this.#transact((tx) => tx.write(MARKER, this.#values.narrow["t/plain"].toBatch([])));
    const mayLag = () =>
      this.#values.columns.isPartitioned === true &&
      !isDeepStrictEqual(this.#watched.rowsOf("t/declared"), this.#model.rows("t/declared"));
    for (let isMarked = false; !isMarked || mayLag();) {
      const { value } = await this.#subject.settle(this.#watch!.next());
      for (const change of (value as Commit).changes) {
        if (change.key === MARKER) isMarked = true;
        // An app keeps the outcomes of its calls beside the tables.
        else if (!change.key.includes("khonsu.")) this.#watched.apply(change);
      }
    }
  }
}

async function undeclare(tx: TransactionContext, table: TableName): Promise<void> {
  const rows = (await tx.read(table))!;
  tx.delete(table);
  tx.write(table, rows);
}

/**
 * A write that declares its table adds the columns of its row type, and conflicts with any other writer. The
 * actions that expect a refusal for a missing column, or the verdict on one row, need a declared table.
 */
function needsFixedColumns(action: Action): boolean {
  if ("steps" in action) return action.steps.some(({ kind }) => kind === "refused");
  return action.kind === "race" || action.kind === "refusals" || action.kind === "column race";
}

/** Runs a program on a store, and compares every result, the tables and a watch with the model. */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { OpenTransaction, TransactionContext } from "@khonsu/core";
import { sql } from "@khonsu/sql";
import { Random } from "@khonsu/testkit/values";
import { Field, Int32, Schema } from "apache-arrow";
import { Calls } from "./calls.ts";
import {
  type Action,
  type BatchStep,
  generateProgram,
  INDEXES,
  KEYS,
  type ProgramOptions,
  type Step,
  TABLES,
  type TableName,
  type WholeRow,
} from "./program.ts";
import { type Results, retriedResults } from "./retried-results.ts";
import { Steps, violation } from "./run-step.ts";
import { ABORTED, type Expectation, SqliteModel, VIOLATED } from "./sqlite-model.ts";
import type { Commit, Events, Subject } from "./subjects.ts";
import { type Columns, EXTRA, TableValues, withExtra, withoutExtra } from "./table-values.ts";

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
  readonly #model = new SqliteModel();
  /** The tables as a consumer of the watch knows them. */
  readonly #watched = new Map<string, Map<number, WholeRow>>();
  #watch: Events | undefined;
  #snapshots: Snapshot[] = [];
  #live: { readonly step: Step; readonly query: Results; result?: unknown }[] = [];

  constructor(subject: Subject, values: TableValues) {
    this.#subject = subject;
    this.#calls = new Calls(subject);
    this.#values = values;
    this.#steps = new Steps(subject, values);
  }

  async begin(): Promise<void> {
    await this.#startWatch();
    await this.#transact((tx) => {
      for (const table of TABLES) tx.delete(table);
    });
    await this.#transact(async (tx) => {
      for (const table of TABLES) tx.write(table, this.#steps.input([]));
      await tx.defineTable("t/declared", { key: KEYS[this.#values.keyKind], indexes: INDEXES });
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
    if (action.kind === "transaction") await this.#transaction(action);
    else if (action.kind === "snapshot") await this.#takeSnapshot(action);
    else if (action.kind === "race") await this.#race(action);
    else if (action.kind === "refusals") await this.#refusals(action);
    else if (action.kind === "column race") await this.#columnRace(action);
    else if (action.kind === "live") await this.#replaceLive(action.step);
    else if (action.kind === "sql") await this.#statement(action.text);
    else if (action.kind === "load") await this.#load(action.step);
    else if (action.kind === "alter") await this.#alter(action);
    else await this.#restart();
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
      const watched = [...this.#watched.get(table)!.values()].sort((a, b) => a.id - b.id);
      assert.deepEqual(watched, expected, `The watch of ${table} differs`);
    }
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
    await this.#transact((tx) => this.#steps.run(tx, first));
    const outcome = await this.#subject.settle(late.commit()).then(
      () => late.ignoredKeys,
      (error) => error.code,
    );
    assert.deepEqual(
      outcome,
      { fail: "KHONSU_WRITE_CONFLICT", ignore: [first.table], replace: [] }[onConflict],
    );
    this.#model.transaction(onConflict === "replace" ? [first, second] : [first], false);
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
    const isDeclared = table === "t/declared";
    const open = [];
    for (const { steps, isolation } of writers) {
      const options = { isolation, onConflict: "replace" };
      const tx = subject.store.begin(options);
      for (const step of steps) await subject.settle(this.#steps.run(tx, step));
      open.push(tx);
    }
    await this.#commitAfterRefusals(refused, async (tx) => {
      const filled = withExtra((await tx.read(table))!, FILLED);
      const definition = { schema: new Schema([EXTRA]), key: KEYS[this.#values.keyKind] };
      if (isDeclared) await tx.defineTable(table, definition, { reuseNames: true });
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
    await this.#transact(async (tx) =>
      isDeclared
        ? tx.alterTable(table, { drop: [EXTRA.name], dropIndexes: ["byK"] })
        : tx.write(table, withoutExtra((await tx.read(table))!)),
    );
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
        () => this.#transact((tx) => tx.defineTable(table, { key, indexes: INDEXES }, { reuseNames: true })),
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
    this.#watched.set(table, new Map((await this.#readWhole(table)).map((row) => [row.id, row])));
    await this.#startWatch();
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
  }

  async #restart(): Promise<void> {
    await this.pause();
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
    await this.#transact((tx) => tx.write(MARKER, this.#values.narrow["t/plain"].toBatch([])));
    for (;;) {
      const { value } = await this.#subject.settle(this.#watch!.next());
      for (const change of (value as Commit).changes) {
        if (change.key === MARKER) return;
        const { key, rows } = change;
        // An app keeps the outcomes of its calls beside the tables.
        if (key.includes("khonsu.")) continue;
        if (rows === undefined) this.#watched.set(key, new Map());
        const table = this.#watched.get(key)!;
        const put = rows === undefined ? change.batch : rows.put;
        if (put !== undefined && put.numRows > 0)
          for (const row of this.#values.check(withoutExtra(put))) table.set(row.id, row);
        for (const deleted of rows?.deletedKeys ?? []) {
          const isDeleted = (id: number) =>
            isDeepStrictEqual(this.#values.keyOf(key as TableName, id), [deleted].flat());
          table.delete([...table.keys()].find(isDeleted)!);
        }
      }
    }
  }
}

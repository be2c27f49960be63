/**
 * Mixes explicit and generated values of a sequence, in keys of every shape and through every writer. The
 * values themselves depend on gaps, so the model learns each from the store, and checks what is promised of
 * it (TB-20, TB-28, TB-30).
 */
import type { TransactionContext } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import { sql } from "@khonsu/sql";
import { Random } from "@khonsu/testkit/internal";
import { expect } from "vitest";
import { Calls } from "../calls.ts";
import { batchOfValues } from "../rules/steps.ts";
import { VIOLATED } from "../sqlite-model.ts";
import type { Subject } from "../subjects.ts";
import { type KeyColumn, type KeyStep, type NewOrder, ORDERS, runKeyStep } from "./steps.ts";

interface Shape {
  readonly key: readonly KeyColumn[];
  readonly unique?: readonly KeyColumn[];
  readonly clause?: string;
  /** Whether its partitions generate values from ranges of their own, in a store that has such ranges. */
  readonly usesRanges?: boolean;
}

const SHAPES: readonly Shape[] = [
  { key: ["id"] },
  { key: ["shop", "id"] },
  { key: ["id", "shop"] },
  { key: ["shop", "id"], clause: "partition by hash (shop) partitions 4", usesRanges: true },
  { key: ["id"], clause: "partition by hash (id) partitions 2" },
  { key: ["tag"], unique: ["shop", "id"] },
  { key: ["tag"] },
];

const INT32_MAX = 2 ** 31 - 1;
/** More than all blocks that the stores of a subject can hold. */
const LEAP = 100_000;

type Order = Required<NewOrder>;

/** The rows of one table, and what its sequence must no longer generate. */
class Orders {
  readonly shape: Shape;
  rows: Order[] = [];
  /** Generated values, and explicit ones that lay above every block. */
  spent = new Set<number>();
  /** The largest explicit value. A store without earlier blocks continues above it. */
  largest = 0;
  /** What `largest` was when all stores lost their blocks. */
  floor = 0;
  lastGenerated = 0;
  /** No value that was ever generated or tried is larger, except that at the end of the range. */
  top = 0;
  /** The explicit values above every block. */
  readonly leaps = new Set<number>();

  constructor(shape: Shape) {
    this.shape = shape;
  }

  find(
    row: NewOrder,
    columns = this.shape.key,
    among: readonly NewOrder[] = this.rows,
  ): NewOrder | undefined {
    return among.find((each) => columns.every((name) => row[name] !== undefined && each[name] === row[name]));
  }

  /** The rows after a write, some still without ids. Undefined if it has to be refused. */
  after(added: readonly NewOrder[], onConflict: "fail" | "replace" | "skip"): NewOrder[] | undefined {
    const { key, unique } = this.shape;
    let rows: NewOrder[] = this.rows;
    for (const row of added) {
      const old = this.find(row, key, rows);
      const other = unique && this.find(row, unique, rows);
      if (onConflict === "skip" && (old ?? other) !== undefined) continue;
      if (other !== undefined || (old !== undefined && onConflict === "fail")) return undefined;
      rows = [...rows.filter((each) => each !== old), row];
    }
    return rows;
  }

  /** Compares the stored rows with the expected ones, and takes over their ids. */
  follow(
    expected: readonly NewOrder[],
    stored: readonly (Order & { state: unknown })[],
    label: string,
  ): void {
    const byTag = (a: NewOrder, b: NewOrder) => a.tag - b.tag;
    expect(stored.toSorted(byTag), label).toEqual(
      expected.toSorted(byTag).map((row) => ({ id: expect.any(Number), ...row, state: "open" })),
    );
    // A row that replaces a stored one has no new value.
    const added = expected.filter((row) => this.find(row) === undefined && !this.find(row, ["tag"]));
    this.rows = stored.map(({ shop, id, tag }) => ({ shop, id, tag }));
    for (const { id: given, tag } of added) {
      const { id } = this.rows.find((row) => row.tag === tag)!;
      if (id === INT32_MAX) continue;
      if (given === undefined) {
        expect(this.spent.has(id), `${label}: ${id} is generated again`).toBe(false);
        expect(id, label).toBeGreaterThan(this.floor);
        this.lastGenerated = id;
      } else this.largest = Math.max(this.largest, id);
      if (given === undefined || this.leaps.has(id)) this.spent.add(id);
    }
    this.top = Math.max(this.top, this.lastGenerated, ...this.spent);
  }

  leap(): number {
    this.top += LEAP;
    this.leaps.add(this.top);
    return this.top;
  }

  setBack(): void {
    this.spent.clear();
    this.leaps.clear();
    this.largest = this.floor = 0;
  }
}

interface KeysOptions {
  readonly seed: number;
  /** The number of writes of each shape of key. */
  readonly length: number;
  /** Runs a step in an app of another process. */
  readonly call?: (step: KeyStep) => Promise<unknown>;
}

export async function runKeys(subject: Subject, { seed, length, call }: KeysOptions): Promise<void> {
  const random = new Random(seed);
  const calls = new Calls(subject);
  const run = (text: string) =>
    subject.settle(sql(subject.store, text.replace("TABLE", `"${ORDERS}"`)), true);
  const transact = <T>(body: (tx: TransactionContext) => Promise<T>) =>
    subject.settle(subject.store.transact(body, {}));
  let tags = 0;

  /** Explicit values are stored ones, those that a block may hold, or far above all others. */
  function rowsFor(orders: Orders, isMixed: boolean): NewOrder[] {
    const hasIds = random.chance();
    const ids = random.shuffle([
      orders.lastGenerated + 1,
      orders.lastGenerated + 2,
      orders.rows.length === 0 ? -1 : random.pick(orders.rows).id,
      random.chance(4) ? INT32_MAX : orders.leap(),
    ]);
    const rows = [...new Set(ids)].slice(0, 1 + random.below(3)).map((id) => {
      const isGiven = isMixed ? random.chance() : hasIds;
      return { shop: random.below(2), ...(isGiven && { id }), tag: ++tags };
    });
    // The ids of earlier rows of the same program are not known yet, and an explicit one might meet them.
    return rows.toSorted((a, b) => Number(a.id === undefined) - Number(b.id === undefined));
  }

  function writeFor(orders: Orders): [string, NewOrder[] | undefined, () => Promise<unknown>] {
    const { key } = orders.shape;
    if (random.chance(3)) {
      const rows = random.shuffle(rowsFor(orders, true));
      const assignment = key.includes("tag")
        ? "state = 'changed'"
        : "shop = excluded.shop, tag = excluded.tag";
      const [verb, clause, onConflict] = random.pick([
        ["insert", "", "fail"],
        ["insert or replace", "", "replace"],
        ["insert", "on conflict do nothing", "skip"],
        [
          "insert",
          `on conflict (${key}) do update set ${key.includes("shop") ? "tag = excluded.tag" : assignment}`,
          "replace",
        ],
      ] as const);
      const values = rows.map(({ shop, id = "default", tag }) => `(${shop}, ${id}, ${tag}, default)`);
      const text = `${verb} into TABLE values ${values} ${clause}`;
      return [text, orders.after(rows, onConflict), () => run(text)];
    }
    const kind = random.pick(["insert", "upsert", "append", "upsert batch"] as const);
    const isBatch = kind === "append" || kind === "upsert batch";
    const step = { kind, key, rows: rowsFor(orders, !isBatch) };
    const way = random.below(3);
    const perform = () => {
      if (way === 0 && isBatch && subject.load !== undefined)
        return subject.load(ORDERS, batchOfValues(step.rows), kind === "append" ? kind : "upsert");
      const body = (tx: TransactionContext) => runKeyStep(tx, step);
      return way === 1 ? (call?.(step) ?? calls.transact(body)) : transact(body);
    };
    const expected = orders.after(step.rows, kind.startsWith("upsert") ? "replace" : "fail");
    return [`way ${way}, ${JSON.stringify(step)}`, expected, perform];
  }

  for (const shape of SHAPES) {
    const orders = new Orders(shape);
    const constraints = `primary key (${shape.key})${shape.unique ? `, unique (${shape.unique})` : ""}`;
    await run("drop table if exists TABLE");
    await run(
      `create table TABLE (shop int not null, id serial, tag int not null, state text default 'open', ${constraints}) ${shape.clause ?? ""}`,
    );
    const restartAt = random.chance(3) ? length >> 1 : -1;
    for (let number = 0; number < length; number++) {
      if (number === restartAt) {
        await subject.restart().then(() => calls.resendAll());
        const keepsValues = subject.keepsBlocks || (subject.hasRanges && shape.usesRanges);
        if (!keepsValues) orders.floor = orders.largest;
      }
      if (random.chance(8)) {
        const next = orders.rows.find(({ id }) => id > 0 && id < INT32_MAX)?.id ?? 1;
        await run(`alter table TABLE alter id restart with ${next}`);
        orders.setBack();
      }
      if (random.chance(5)) {
        const from = random.pick([orders.largest, orders.lastGenerated]);
        await run(`delete from TABLE where id >= ${from}`);
        orders.rows = orders.rows.filter(({ id }) => id < from);
      }
      const [text, expected, perform] = writeFor(orders);
      const label = `seed ${seed}, ${JSON.stringify(shape)}, write ${number}: ${text}`;
      const outcome = await perform().then(
        () => undefined,
        (error: unknown) => (codeOf(error) === VIOLATED ? VIOLATED : error),
      );
      expect(outcome, label).toBe(expected === undefined ? VIOLATED : undefined);
      const { rows } = await transact(async (tx) => tx.table(ORDERS).page());
      orders.follow(expected ?? orders.rows, rows as never, label);
    }
  }
}

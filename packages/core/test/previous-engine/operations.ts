/** Random tables, and random operations on them that run in either engine. */
import { Bool, Dictionary, Float64, Int8, Int32, Int64, Utf8 } from "apache-arrow";
import type { Random } from "../../../testkit/src/values/index.ts";
import type { KeyedTable, PageOptions, Row, RowType, Transaction } from "../../src/index.ts";
import type { Engine } from "./load.ts";

export const TABLES = ["a", "b"] as const;
export const POLICIES = ["fail", "ignore", "replace", "append"] as const;

/** What all operations of one program agree on. */
export interface Shape {
  readonly key: readonly string[];
  /** The number of different keys. */
  readonly keys: number;
  /** Whether it has the operations for which this engine finds fewer conflicts. */
  readonly hasFinerConflicts: boolean;
  readonly hasWholeWrites: boolean;
  /** Few programs have it, because the previous engine misses many of its conflicts. */
  readonly hasEnsure: boolean;
  /**
   * Whether one transaction runs at a time. Only then does it mix row types, for which the previous engine
   * writes the whole table.
   */
  readonly isSerial: boolean;
}

export function randomShape(random: Random): Shape {
  const key = random.pick([["id"], ["id"], ["code"], ["region", "id"]]);
  return {
    key,
    keys: random.pick([3, 6, 40]),
    hasFinerConflicts: random.chance(),
    hasWholeWrites: random.chance(),
    hasEnsure: random.chance(6),
    isSerial: random.chance(5),
  };
}

type AnyType = RowType<Row, string, unknown>;
export type Types = Readonly<Record<"full" | "narrow" | "wide", AnyType>>;

export function typesOf({ rowType, optional }: Engine, { key }: Shape): Types {
  const narrow = { id: new Int32(), code: new Utf8(), region: new Utf8(), n: new Int32() };
  const full = {
    ...narrow,
    price: optional(new Float64()),
    email: optional(new Utf8()),
    kind: optional(new Dictionary(new Utf8(), new Int8(), 1)),
    big: optional(new Int64()),
    flag: optional(new Bool()),
  };
  const indexes = {
    byPrice: { on: ["price"] },
    byKind: { on: ["kind", "n"] },
    byEmail: { on: ["email"], unique: true },
  };
  const type = (columns: object, key: readonly string[], indexes?: object) =>
    rowType(columns as never, { key: key.length > 1 ? key : key[0], indexes } as never) as unknown as AnyType;
  return {
    full: type(full, key, indexes),
    // The previous engine declares a table only through a row type that has more than a key column.
    narrow: type(narrow, key, { byN: { on: ["n"] } }),
    wide: type({ ...full, extra: optional(new Int32()) }, key, { ...indexes, byBig: { on: ["big"] } }),
  };
}

/** One transaction in one engine. */
export interface Session {
  readonly tx: Transaction;
  readonly types: Types;
  /** Handles are used again, because they cache what they see. */
  readonly handles: Map<string, KeyedTable<Row, string, unknown>>;
  /** Whether its rows may have duplicates that only the commit has to find. */
  hasUncheckedRows: boolean;
}

export interface Operation {
  readonly name: string;
  readonly run: (session: Session) => unknown;
}

export function show(value: unknown): string {
  const replace = (_: string, each: unknown) => {
    if (Object.is(each, -0)) return "-0";
    return typeof each === "bigint" || (typeof each === "number" && !Number.isFinite(each))
      ? `${each}`
      : each;
  };
  return JSON.stringify(value, replace) ?? "undefined";
}

const VALUES: Readonly<Record<string, readonly unknown[]>> = {
  n: [0, 1, 2, -7],
  price: [null, 0, -0, 1.5, 2, Number.NaN, Number.POSITIVE_INFINITY],
  email: [null, null, null, ...Array.from("abcdefgh", (letter) => `a long common prefix ${letter}`), "", "é"],
  kind: [null, "x", "y", "ünïcode"],
  big: [null, 1n, -5n, 2n ** 62n + 1n],
  flag: [null, true, false],
};

export class Operations {
  readonly #random: Random;
  readonly #shape: Shape;

  constructor(random: Random, shape: Shape) {
    this.#random = random;
    this.#shape = shape;
  }

  /** Creates a table, as a plain value or with a key. */
  create(table: string): Operation {
    const rows = this.#rows(this.#shape.keys).map((row): Row => ({ ...row, email: null }));
    const isKeyed = !this.#shape.hasWholeWrites || this.#random.chance();
    const run = ({ tx, types }: Session) => {
      tx.write(table, types.full.toBatch(rows));
      if (isKeyed) tx.table(table, types.full).upsert(rows[0]!);
    };
    return { name: `create ${table} ${show({ isKeyed, rows })}`, run };
  }

  /** @param isNarrow whether the transaction uses the row type that lacks columns */
  next(isNarrow: boolean): Operation {
    const random = this.#random;
    const table = TABLES[random.chance(5) ? 1 : 0];
    const choice = random.below(20);
    if (choice < 15) return this.#onRows(table, this.#shape.isSerial ? random.chance(6) : isNarrow);
    if (choice < 16) return this.#onSavepoints();
    return this.#onTable(table);
  }

  #onRows(table: string, isNarrow: boolean): Operation {
    const [random, shape] = [this.#random, this.#shape];
    const type = isNarrow ? "narrow" : "full";
    const onConflict = random.chance(6) ? random.pick(POLICIES) : undefined;
    const full = this.#row(random.below(shape.keys));
    const row = type === "narrow" ? { id: full.id, code: full.code, region: full.region, n: full.n } : full;
    const parts = shape.key.map((name) => row[name]);
    const key = parts.length > 1 ? parts : parts[0];
    const column = type === "narrow" ? "n" : random.pick(Object.keys(VALUES));
    const changes = { [column]: row[column] } as never;
    const handle = `${table} ${type} ${onConflict ?? ""}`;
    const operation = (
      name: string,
      input: unknown,
      run: (rows: KeyedTable<Row, string, unknown>) => unknown,
    ) => ({
      name: `${handle} ${name} ${show(input)}`,
      run: ({ tx, types, handles }: Session) => {
        if (!handles.has(handle))
          handles.set(handle, tx.table(table, types[type], onConflict && { onConflict }));
        return run(handles.get(handle)!);
      },
    });
    const choices = [
      operation("get", key, (rows) => rows.get(key)),
      operation("get", key, (rows) => rows.get(key)),
      operation("insert", row, (rows) => rows.insert(row)),
      operation("upsert", row, (rows) => rows.upsert(row)),
      operation("update", [key, changes], (rows) => rows.update(key, changes)),
      operation("update", [key, changes], (rows) => rows.update(key, changes)),
      operation("delete", key, (rows) => rows.delete(key)),
    ];
    if (!random.chance(3)) return random.pick(choices);
    const index = type === "full" ? random.pick(["", "byPrice", "byKind", "byEmail"]) : "";
    const values =
      { byPrice: [full.price], byKind: [full.kind, full.n], byEmail: [full.email] }[index] ?? parts;
    const bound = values.slice(0, 1 + random.below(values.length));
    const range = random.pick([{}, { prefix: bound }, { from: bound }, { to: bound }]);
    const page: PageOptions = { ...range, limit: random.pick([1, 2, 5, 100]), reverse: random.chance() };
    const twoPages = (rows: KeyedTable<Row, string, unknown>) => {
      const source = index === "" ? rows : rows.by(index);
      const first = source.page(page);
      return [first, page.limit === 2 && first.cursor && source.page({ ...page, after: first.cursor })];
    };
    return random.pick([
      operation(`page ${index}`, page, twoPages),
      operation(`page ${index}`, page, twoPages),
      operation(`count ${index}`, range, (rows) => (index === "" ? rows : rows.by(index)).count(range)),
      operation(`deleteRange ${index}`, bound, (rows) =>
        index === "" ? rows.deleteRange({ prefix: bound }) : rows.by(index).delete({ prefix: bound }),
      ),
    ]);
  }

  #onSavepoints(): Operation {
    return this.#random.pick<Operation>([
      { name: "savepoint", run: ({ tx }) => tx.savepoint("s") },
      { name: "rollback to savepoint", run: ({ tx }) => tx.rollbackTo("s") },
    ]);
  }

  #onTable(table: string): Operation {
    const [random, shape] = [this.#random, this.#shape];
    const rows = this.#rows(random.pick([1, 1, 2, 12]));
    const added = random.chance(4)
      ? rows
      : rows.map(() => ({ ...this.#row(100 + random.below(999)), email: null }));
    const operation = (name: string, run: Operation["run"]) => ({ name: `${table} ${name}`, run });
    const choices = [
      operation("read", ({ tx }) => tx.read(table)),
      operation("readTable", ({ tx, types }) =>
        tx.readTable(table)?.batches.flatMap((batch) => types.narrow.rows(batch)),
      ),
      operation("rows", ({ tx, types }) => [...tx.table(table, types.narrow).rows()]),
      operation("scan", ({ tx }) => Array.from(tx.scan(), ([key, batch]) => [key, batch.numRows])),
    ];
    if (shape.hasEnsure) choices.push(operation("ensure", ({ tx }) => tx.ensure(table)));
    if (shape.hasFinerConflicts) {
      choices.push(
        operation("has", ({ tx }) => tx.has(table)),
        operation("describe", ({ tx }) => {
          const description = tx.describeTable(table);
          const { columns, indexes, rowCount, isDeclared } = description ?? {};
          return [columns?.map(({ name }) => name), indexes, rowCount, isDeclared];
        }),
        operation(`append ${show(added)}`, ({ tx, types }) => tx.append(table, types.full.toBatch(added))),
        operation(`upsert ${show(rows)}`, ({ tx, types }) => tx.upsert(table, types.full.toBatch(rows))),
      );
    }
    if (shape.hasWholeWrites) {
      choices.push(
        operation(`write ${show(rows)}`, ({ tx, types }) => tx.write(table, types.full.toBatch(rows))),
      );
      if (random.chance(3)) choices.push(operation("drop", ({ tx }) => tx.delete(table)));
    }
    if (shape.hasWholeWrites) {
      const change = random.pick([
        { drop: ["flag"] },
        { rename: { flag: "mark" } },
        { dropIndexes: ["byPrice"] },
      ]);
      choices.push(
        operation("define", ({ tx, types }) => tx.defineTable(table, types.wide)),
        operation(`alter ${show(change)}`, ({ tx }) => tx.alterTable(table, change)),
      );
    }
    return random.pick(choices);
  }

  /** Rows with different keys. */
  #rows(count: number): Row[] {
    const ids = new Set(Array.from({ length: count }, () => this.#random.below(this.#shape.keys)));
    return Array.from(ids, (id) => this.#row(id));
  }

  #row(id: number): Row {
    const values = Object.entries(VALUES).map(([name, each]) => [name, this.#random.pick(each)]);
    return { id, code: `ç${id}`, region: id % 2 === 0 ? "east" : "west", ...Object.fromEntries(values) };
  }
}

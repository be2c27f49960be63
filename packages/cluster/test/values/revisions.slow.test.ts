/**
 * Compares many revisions of a table, which branch and are read in any order, with lists of their rows. They
 * share one table, so each read goes through its undo log, or through a copy.
 */

import { collectGarbage } from "@khonsu/properties/collect-garbage";
import { howMany } from "@khonsu/properties/how-many";
import { Float64, Int32, Utf8 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { ByteReader } from "../../../core/src/engine/cells/cell-codec.ts";
import { RowStore } from "../../../core/src/engine/rows/row-store.ts";
import { UndoLog } from "../../../core/src/engine/undo/undo-log.ts";
import { isKhonsuError, list, optional, RowCodec, rowType, struct } from "../../../core/src/index.ts";
import { FIRST, firstWith, type IndexQuery, isInRange, LAST } from "../../../core/src/table/index-range.ts";
import { comparePrefixes } from "../../../core/src/table/sort-value.ts";
import { finish } from "../../../core/src/table/steps.ts";
import { Random } from "../../../testkit/src/values/random.ts";
import { mergeInSteps } from "../../src/values/merge-in-steps.ts";
import { RowList } from "../../src/values/row-list.ts";
import { Rows } from "../../src/values/rows.ts";
import { toBatch } from "../../src/values/stored-value.ts";
import { declaredTable, withDefinition } from "../../src/values/table-writes.ts";
import { deletionOf, encodeList, upsertOf } from "./row-changes.ts";

const Item = rowType({ id: new Int32(), group: new Int32(), code: optional(new Utf8()) }, { key: "id" });
const DEFINITION = {
  key: ["id"],
  indexes: [
    { name: "byGroup", on: ["group"], unique: false },
    { name: "byCode", on: ["code"], unique: true },
    { name: "byBoth", on: ["group", "code"], unique: true },
  ],
  retiredColumns: [],
  retiredIndexes: [],
};
const ALL: IndexQuery = { index: "", low: FIRST, high: LAST, isReverse: false, limit: Infinity };

type Row = { id: number; group: number; code: string | null };
type Version = { table: Rows; rows: Map<number, Row> };

const declared = (rows: Row[] = []) => declaredTable(Item.toBatch(rows), DEFINITION, "t");
const shown = (rows: Iterable<object>) => Array.from(rows, (row) => Object.values(row).join()).join(" ");

function checkOneRead({ table, rows }: Version, random: Random, size: number): void {
  const { name: index, on } = random.pick([{ name: "", on: [] }, ...DEFINITION.indexes]);
  const entryOf = (row: Row) => [...on.map((column) => row[column as keyof Row]), row.id];
  const all = [...rows.values()];
  const bound = () => ({
    values: all.length === 0 ? [] : entryOf(random.pick(all)).slice(0, random.below(3)),
    isAfter: random.chance(2),
  });
  const query = {
    index,
    low: bound(),
    high: bound(),
    isReverse: random.chance(2),
    limit: random.pick([1, 9, Infinity]),
  };
  const inRange = all.filter((row) => isInRange(entryOf(row), query));
  inRange.sort((a, b) => comparePrefixes(entryOf(a), entryOf(b)) * (query.isReverse ? -1 : 1));
  expect(shown(Item.rows(table.select(query, "t")))).toBe(shown(inRange.slice(0, query.limit)));
  expect([table.count(query, "t"), table.count(ALL, "t")]).toEqual([inRange.length, rows.size]);
  const id = random.below(size);
  const row = rows.get(id);
  expect(Item.rows(table.lookUp([id], "t").rows)).toEqual(row === undefined ? [] : [row]);
  if (row !== undefined && row.code !== null)
    expect(Item.rows(table.select(firstWith("byBoth", [row.group, row.code]), "t"))).toEqual([row]);
  if (random.chance(20)) expect(shown(Item.rows(table.toBatch()))).toBe(shown(all));
}

/** Undefined if a unique value is taken. */
function changed({ table, rows: before }: Version, random: Random, size: number): Version | undefined {
  const rows = new Map(before);
  const next = Math.max(-1, ...rows.keys()) + 1;
  const count = 1 + random.below(random.pick([2, 2, 40]));
  // Keys that count up like their row ids have no hash entry.
  const ids = new Set(Array.from({ length: count }, (_, i) => (size === 50 ? next + i : random.below(size))));
  if (size === 50) ids.add(random.below(next + 1));
  const writes = [...ids].map((id) => {
    if (random.chance(4) && rows.delete(id)) return deletionOf(id);
    const code = random.chance(9) ? null : `c${random.below(20_000)}`;
    rows.set(id, {
      id,
      group: random.below(9),
      code: random.chance(2) ? (rows.get(id)?.code ?? code) : code,
    });
    return upsertOf(Item, rows.get(id)!);
  });
  const codes = [...rows.values()].flatMap(({ code }) => code ?? []);
  let result: Version | undefined;
  try {
    result = { table: table.apply(writes, [], "t"), rows };
  } catch (error) {
    if (!isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")) throw error;
  }
  expect(result !== undefined).toBe(new Set(codes).size === codes.length);
  return result;
}

test.each(Array.from({ length: howMany(4, 200) }, (_, seed) => seed))(
  "TB-6, TB-11: every revision keeps its rows and index entries (seed %i)",
  (seed) => {
    const random = new Random(seed);
    const size = [20, 50, 100, 300][seed % 4]!;
    const path: Version[] = [{ table: declared(), rows: new Map() }];
    const dropped: Version[] = [];
    const recent = (most: number) => random.below(Math.min(path.length, most));
    // Enough changes to trim the undo log, and to cut the chain.
    for (let step = 0; step < (size === 50 ? 200 : 1200); step++) {
      if (random.chance(8)) dropped.push(...path.splice(path.length - recent(random.chance(20) ? 50 : 3)));
      const next = changed(path.at(-1)!, random, size);
      if (next !== undefined) path.push(next);
      if (random.chance(3)) checkOneRead(path.at(-1 - recent(random.pick([2, 30, 30, 300])))!, random, size);
      if (random.chance(100)) checkOneRead(random.pick([...path, ...dropped]), random, size);
    }
  },
);

test.each(Array.from({ length: howMany(4, 200) }, (_, seed) => seed))(
  "TX-39: a change before later ones shows in all of these, and in no revision that existed (seed %i)",
  (seed) => {
    const random = new Random(seed);
    const size = [40, 400][seed % 2]!;
    const path: (Version & { readonly writes: [number, Row | undefined][] })[] = [
      { table: declared(), rows: new Map(), writes: [] },
    ];
    const replaced: Version[] = [];
    let [late, fresh] = [0, 0];
    for (let step = 0; step < 300; step++) {
      const at = path.length - 1 - (random.chance(2) ? 0 : random.below(Math.min(path.length, 25)));
      const [base, ...later] = path.splice(at);
      const locked = new Set(later.flatMap(({ writes }) => writes.map(([id]) => id)));
      const ids = Array.from({ length: random.pick([1, 2, 12]) }, () => random.below(size));
      const writes = [...new Set([...ids, size + fresh++])]
        .filter((id) => !locked.has(id))
        .map((id): [number, Row | undefined] => [
          id,
          random.chance(4) ? undefined : { id, group: random.below(9), code: `c${id}` },
        ]);
      const parts = writes.map(([id, row]) => ({
        list: new RowList(encodeList(Item.toBatch([row ?? { id, group: 0, code: null }]))),
        isDeletion: row === undefined,
      }));
      const laterTables = later.map(({ table }) => table);
      const tables =
        later.length === 0
          ? [base!.table.changeAll(parts, "t")!]
          : base!.table.changeBefore(laterTables, parts, "t");
      path.push(base!);
      if (tables === undefined) path.push(...later);
      else replaced.push(...later);
      for (const [i, table] of tables?.entries() ?? []) {
        const own = later[i - 1]?.writes ?? writes;
        const rows = new Map(path.at(-1)!.rows);
        for (const [id, row] of own) row === undefined ? rows.delete(id) : rows.set(id, row);
        table.install();
        path.push({ table, rows, writes: own });
        if (i === 1) late++;
      }
      if (random.chance(20)) path.at(-60)?.table.expireEarlier();
      checkOneRead(path.at(-1 - random.below(Math.min(path.length, random.pick([3, 80]))))!, random, size);
      if (random.chance(30)) checkOneRead(random.pick([...path, ...replaced]), random, size);
    }
    expect(late).toBeGreaterThan(50);
    expect(shown(Item.rows(path.at(-1)!.table.toBatch()))).toBe(shown(path.at(-1)!.rows.values()));
  },
);

test("TB-6: the reported duplicate does not depend on changes that were never committed", () => {
  const writes = (...codes: string[]) => codes.map((code, id) => upsertOf(Item, { id, group: id, code }));
  const [fresh, used] = [declared(), declared()];
  used.apply(writes("w", "x", "y", "a"), [], "t");
  for (const table of [fresh, used])
    expect(() => table.apply(writes("a", "b", "b", "a"), [], "t")).toThrow('"b"');
});

test("a row that gets the id of one in another branch is found by its own key", () => {
  const rowOf = (id: number) => upsertOf(Item, { id, group: 0, code: null });
  const table = declared().apply([rowOf(0)], [], "t");
  table.apply([rowOf(1)], [], "t").install();
  const other = table.apply([rowOf(7)], [], "t");
  expect([1, 7].map((id) => other.find(id, "t"))).toEqual([-1, 1]);
});

test("rows without a key, or with the same one, leave the tree of a copy", () => {
  const codec = new RowCodec<Row>(Item.schema);
  const rowsOf = (from: number, codes: (string | null)[]) =>
    codec.toBatch(codes.map((code, i) => ({ id: from + i, group: 0, code })));
  const idsOf = (table: Rows) => codec.rows(table.select(ALL, "t")).map(({ id }) => id);
  for (const code of [null, "a"]) {
    const first = Rows.over(rowsOf(0, [code, code]), 2);
    const second = first.append(rowsOf(2, Array(100).fill(code)), "t");
    const third = second.append(rowsOf(102, [code, "b"]), "t");
    expect([third, second, first].map((table) => idsOf(table).length)).toEqual([104, 102, 2]);
    expect(idsOf(first.append(rowsOf(7, [code]), "t"))).toEqual([0, 1, 7]);
    expect(idsOf(third)).toHaveLength(104);
  }
});

test("a change of most rows goes to a copy, so that no old cells are kept for it", () => {
  const rowsOf = (count: number, group: number) =>
    Item.toBatch(Array.from({ length: count }, (_, id) => ({ id, group, code: `c${id}` })));
  const table = declaredTable(rowsOf(9000, 0), DEFINITION, "t");
  const results = [9, 5000, 9100].map(
    (count) => finish(mergeInSteps(table, rowsOf(count, 1), "id", "t")) as Rows,
  );
  expect(results.map((each) => each.changesRange(table, ALL, "t"))).toEqual([true, undefined, undefined]);
  const group = { ...firstWith("byGroup", [1]), limit: Infinity };
  expect([...results, table].map((each) => each.count(group, "t"))).toEqual([9, 5000, 9100, 0]);
});

test("TB-13: an index build starts again if the rows change during a pause", () => {
  const rows = Array.from({ length: 20_000 }, (_, id) => ({ id, group: id % 7, code: `c${id}` }));
  const table = withDefinition(Item.toBatch(rows), DEFINITION, "t");
  const steps = table.verifying("t");
  for (let i = 0; i < 4; i++) steps.next();
  const next = table.apply([deletionOf(3)], [], "t");
  for (const _ of steps);
  const group = { ...firstWith("byGroup", [3]), limit: Infinity };
  expect([next.count(group, "t"), table.count(group, "t")]).toEqual([2856, 2857]);
});

test("a large range is copied from the columns, also where rows were changed since its version", () => {
  const rows = Array.from({ length: 13_000 }, (_, id) => ({
    id,
    group: id % 7,
    code: id % 5 ? `c${id}` : null,
  }));
  const first = declared(rows);
  const changed = { id: 9000, group: 1, code: "changed" };
  const second = first.upsert(Item.toBatch([changed]), "t");
  const cellsRead = vi.spyOn(RowStore.prototype, "row");
  const reversed = Item.rows(second.select({ ...ALL, isReverse: true }, "t"));
  expect(cellsRead.mock.calls.length).toBeLessThan(4096);
  cellsRead.mockRestore();
  expect(shown(reversed)).toBe(shown(rows.with(9000, changed).reverse()));
  expect(shown(Item.rows(first.select(ALL, "t")))).toBe(shown(rows));
});

test("TB-8: an update keeps only its changed cells, and its new index entries are still found", () => {
  const first = declared([{ id: 1, group: 1, code: "kept" }]);
  const added = vi.spyOn(UndoLog.prototype, "add");
  const second = first.apply([upsertOf(Item, { id: 1, group: 2, code: "kept" })], [], "t");
  const isChanged = (group: number) => second.changesRange(first, firstWith("byBoth", [group, "kept"]), "t");
  expect([1, 2, 3].map(isChanged)).toEqual([true, true, false]);
  expect(added.mock.calls.map(([{ after }]) => after)).toEqual([[undefined, 2, undefined]]);
  added.mockRestore();
});

test("paging through an old revision passes the rows that have changed since only once", () => {
  const ids = Array.from({ length: 2_000 }, (_, id) => id);
  const old = declared(ids.map((id) => ({ id, group: 0, code: null })));
  old
    .apply(
      ids.map((id) => upsertOf(Item, { id, group: 1, code: null })),
      [],
      "t",
    )
    .toBatch();
  using checking = vi.spyOn(UndoLog.prototype, "newestAfter");
  for (let id = 0; id < ids.length; id += 20) {
    const page = old.select({ ...ALL, low: { values: [id], isAfter: false }, limit: 20 }, "t");
    expect(Item.rows(page)).toEqual(ids.slice(id, id + 20).map((id) => ({ id, group: 0, code: null })));
  }
  expect(checking.mock.calls.length).toBeLessThan(5 * ids.length);
});

test("RW-22: what an old revision has cached does not outlive a change before it", () => {
  const change = (id: number, group: number) => [
    { list: new RowList(encodeList(Item.toBatch([{ id, group, code: null }]))), isDeletion: false },
  ];
  const path = [declared(Array.from({ length: 1_000 }, (_, id) => ({ id, group: 0, code: null })))];
  for (let group = 1; group <= 200; group++) path.push(path.at(-1)!.changeAll(change(0, group), "t")!);
  path.at(-1)!.install();
  const moved = { ...ALL, index: "byGroup", low: { values: [0], isAfter: true } };
  const read = (table: Rows) => [table.cellsAt(0, "t")![1], table.count(moved, "t")];
  for (let n = 0; n < 20; n++) expect(read(path[10]!)).toEqual([10, 1]);
  const later = path[0]!.changeBefore(path.slice(1), change(1, 1), "t")!;
  expect([later[9]!, later[10]!].map(read)).toEqual([
    [9, 2],
    [10, 2],
  ]);
});

function heapUsed() {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

const Page = rowType({ id: new Int32(), text: new Utf8() }, { key: "id" });
const page = (id: number, round: number) => ({ id, text: String(round).padEnd(100_000) });

test.each([
  ["few of them fill the heap", 200, 100],
  ["their small table is copied again and again", 2, 200],
])("very large old cells leave the heap if %s", (_, rows, changes) => {
  const load = () => Page.toBatch(Array.from({ length: rows }, (_, id) => page(id, 0)));
  const before = heapUsed();
  const revisions = [Rows.over(load(), 0)];
  for (let round = 1; round <= changes; round++)
    revisions.push(revisions.at(-1)!.apply([upsertOf(Page, page(0, round))], [], "t"));
  // The old and new cells take at least 20 MB.
  expect(heapUsed() - before).toBeLessThan(5e6);
  for (const round of [0, 7, changes - 1, changes])
    expect(Page.rows(toBatch(revisions[round]!).slice(0, 1))).toEqual([page(0, round)]);
});

test.each<[string, (table: Rows, round: number) => Rows]>([
  ["many tables", () => Rows.over(Page.toBatch([page(0, 0)]), 0)],
  [
    "copies for a load",
    (table, id) => finish(table.drafting("t", (draft) => draft.loading(Page.toBatch([{ id, text: "" }])))),
  ],
  [
    "copies for a second successor",
    (table) => {
      table.apply([deletionOf(0)], [], "t").count(ALL, "t");
      return table;
    },
  ],
])("the newest old cells of %s do not add up in the heap", (_, nextTable) => {
  const before = heapUsed();
  const revisions = [Rows.over(Page.toBatch([page(0, 0)]), 0)];
  for (let round = 1; round <= 200; round++) {
    const table = round % 5 === 0 ? nextTable(revisions.at(-1)!, round) : revisions.at(-1)!;
    revisions.push(table.apply([upsertOf(Page, page(0, round))], [], "t"));
    revisions[round]!.count(ALL, "t");
  }
  expect(heapUsed() - before).toBeLessThan(5e6);
  for (const [round, table] of revisions.entries())
    expect(Page.rows(table.lookUp([0], "t").rows)).toEqual([page(0, round)]);
});

test("the old cells of large rows leave the heap, and earlier revisions still have them", () => {
  const names = Array.from({ length: 60 }, (_, i) => `f${i}`);
  const floats = Object.fromEntries(names.map((name) => [name, optional(new Float64())]));
  const Wide = rowType(
    { id: new Int32(), group: new Int32(), code: optional(new Utf8()), ...floats },
    { key: "id" },
  );
  const rowOf = (id: number, round: number) => ({
    id,
    group: (id + round) % 9,
    code: `é${id}`.padEnd(id % 500 === 0 ? 9_000 : 0),
    ...Object.fromEntries(
      names.map((name, i) => [name, [null, -0, Number.NaN][i - round] ?? id + round + i / 64]),
    ),
  });
  const ids = Array.from({ length: 4_000 }, (_, id) => id);
  const rowsOf = (round: number) => ids.map((id) => rowOf(id, round));
  const first = declaredTable(Wide.toBatch(rowsOf(0)), DEFINITION, "t");
  const before = heapUsed();
  const changed = first.apply(
    ids.map((id) => upsertOf(Wide, rowOf(id, 1))),
    [],
    "t",
  );
  const emptied = changed.apply(ids.map(deletionOf), [], "t");
  expect(emptied.count(ALL, "t")).toBe(0);
  // As arrays of numbers, the cells would take 17 MB.
  expect(heapUsed() - before).toBeLessThan(8e6);
  for (const [round, table] of [first, changed].entries()) {
    const inGroup = rowsOf(round).filter(({ group }) => group === 3);
    const query = { ...firstWith("byGroup", [3]), limit: Infinity };
    expect([...Wide.each([table.select(query, "t")])]).toEqual(inGroup);
    expect([...Wide.each([table.toBatch()])]).toEqual(rowsOf(round));
  }
});

const NUMBERS = Array.from({ length: 400 }, (_, i) => `n${i}`);

test.for([
  {
    what: "one of many columns",
    columns: Object.fromEntries(NUMBERS.map((name) => [name, new Int32()])),
    cellsOf: (round: number) => Object.fromEntries(NUMBERS.map((name, i) => [name, i === 0 ? round : i])),
  },
  {
    what: "a list of structs",
    columns: { path: list(struct({ x: new Float64() })) },
    cellsOf: (round: number) => ({ path: Array.from({ length: 60 }, (_, i) => ({ x: round + i / 64 })) }),
  },
])("the undo records of a change of $what leave the heap", ({ columns, cellsOf }) => {
  const Row = rowType({ id: new Int32(), ...columns }, { key: "id" });
  const [old, changed] = [cellsOf(0), cellsOf(1)];
  const ids = Array.from({ length: 2_000 }, (_, id) => id);
  const first = Rows.over(Row.toBatch(ids.map((id) => ({ id, ...old }))), 0);
  const before = heapUsed();
  let table = first;
  for (const id of ids) table = table.apply([upsertOf(Row, { id, ...changed })], [], "t");
  expect(table.count(ALL, "t")).toBe(ids.length);
  // As arrays, the cells would take over 12 MB.
  expect(heapUsed() - before).toBeLessThan(6e6);
  expect(Row.rows(first.lookUp([0], "t").rows)).toEqual([{ id: 0, ...old }]);
});

test("a table of large rows is copied only after changes of about its size", () => {
  const rowOf = (id: number, round: number) => ({ id, group: 0, code: `${id} ${round}`.padEnd(2_000) });
  const first = Rows.over(Item.toBatch(Array.from({ length: 4_000 }, (_, id) => rowOf(id, 0))), 0);
  using copying = vi.spyOn(RowStore.prototype, "copy");
  let table = first;
  for (let round = 1; round <= 3_000; round++)
    table = table.apply([upsertOf(Item, rowOf(0, round))], [], "t");
  expect([table.count(ALL, "t"), first.numRows, copying.mock.calls.length]).toEqual([4_000, 4_000, 0]);
});

test("an old read of a large row that has changed often decodes few of its versions", () => {
  const Note = rowType({ id: new Int32(), a: new Utf8(), b: new Utf8() }, { key: "id" });
  const rowOf = (round: number) => ({
    id: 0,
    a: `${round >> 1}`.padEnd(round % 50 < 2 ? 0 : 600),
    b: `${(round + 1) >> 1}`.padEnd(600),
  });
  const tables = [Rows.over(Note.toBatch([rowOf(0)]), 0)];
  for (let round = 1; round <= 600; round++)
    tables.push(tables.at(-1)!.apply([upsertOf(Note, rowOf(round))], [], "t"));
  expect(tables.at(-1)!.count(ALL, "t")).toBe(1);
  for (const [round, table] of tables.entries())
    expect(Note.rows(table.lookUp([0], "t").rows)).toEqual([rowOf(round)]);
  using decoding = vi.spyOn(ByteReader.prototype, "byteString");
  tables[0]!.lookUp([0], "t");
  expect(decoding.mock.calls.length).toBeLessThan(10);
});

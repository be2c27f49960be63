/** Compares the indexes of many versions of a table, read in any order, with sorted lists of their rows. */

import { howMany } from "@khonsu/properties/how-many";
import { Int32, Utf8 } from "apache-arrow";
import fc from "fast-check";
import { expect, test } from "vitest";
import { isKhonsuError } from "../errors.ts";
import { optional, rowType } from "../index.ts";
import { firstWith } from "../row-api/range-query.ts";
import { deletionOf, upsertOf } from "../row-api/row-changes.ts";
import { Rows } from "../table/rows.ts";
import { FIRST, LAST } from "./index-range.ts";
import { comparePrefixes } from "./sort-value.ts";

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
type Row = { id: number; group: number; code: string | null };
type Version = { table: Rows; rows: Map<number, Row> };

function check({ table, rows }: Version): void {
  const idsOf = (places: number[]) => places.map((place) => table.keyAt(place));
  for (const { name, on } of [{ name: "", on: [] }, ...DEFINITION.indexes]) {
    const entryOf = (row: Row) => [...on.map((column) => row[column as keyof Row]), row.id];
    const expected = [...rows.values()].sort((a, b) => comparePrefixes(entryOf(a), entryOf(b)));
    const all = { index: name, low: FIRST, high: LAST, isReverse: false, limit: Infinity };
    expect(idsOf(table.indexes.select(all, "t")).join()).toBe(expected.map(({ id }) => id).join());
  }
  const lost = [...rows.values()].filter(({ id, group, code }) => {
    const found = (index: string, values: (string | number)[]) =>
      idsOf(table.indexes.select(firstWith(index, values), "t"))[0] === id;
    return code !== null && !(found("byCode", [code]) && found("byBoth", [group, code]));
  });
  expect(lost).toEqual([]);
}

test("TB-6, TB-11: every version has its own entries, whenever its trees catch up", () => {
  const property = fc.property(fc.constantFrom(50, 3000), fc.integer(), (size, seed) => {
    let state = seed | 1;
    const below = (limit: number) => {
      state = (Math.imul(state, 1_664_525) + 1_013_904_223) | 0;
      return (state >>> 8) % limit;
    };
    const table = Rows.over(Item.toBatch([]), 0).declared(DEFINITION).verify("t");
    let head: Version = { table, rows: new Map() };
    const kept = [head];
    for (let step = 0; step < 250; step++) {
      const base = below(20) === 0 ? kept[below(kept.length)]! : head;
      const rows = new Map(base.rows);
      const ids = new Set(Array.from({ length: 1 + below(size / 50 + 2) }, () => below(size)));
      const writes = [...ids].map((id) => {
        if (below(4) === 0) {
          rows.delete(id);
          return deletionOf(Item, id);
        }
        rows.set(id, { id, group: below(9), code: below(9) === 0 ? null : `c${below(size * size)}` });
        return upsertOf(Item, rows.get(id)!);
      });
      const codes = [...rows.values()].flatMap(({ code }) => code ?? []);
      let next: Version | undefined;
      try {
        next = { table: base.table.apply(writes, "t"), rows };
      } catch (error) {
        if (!isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")) throw error;
      }
      expect(next !== undefined).toBe(new Set(codes).size === codes.length);
      if (next === undefined) continue;
      if (base === head) head = next;
      if (below(40) === 0) kept.push(next);
      if (below(120) === 0) check(kept[below(kept.length)]!);
    }
    for (const version of [head, ...kept]) check(version);
  });
  fc.assert(property, { numRuns: howMany(3, 40) });
});

test("TB-6: the reported duplicate does not depend on changes that were never committed", () => {
  const open = () => Rows.over(Item.toBatch([]), 0).declared(DEFINITION).verify("t");
  const writes = (...codes: string[]) => codes.map((code, id) => upsertOf(Item, { id, group: id, code }));
  const [fresh, used] = [open(), open()];
  used.apply(writes("w", "x", "y", "a"), "t");
  for (const table of [fresh, used])
    expect(() => table.apply(writes("a", "b", "b", "a"), "t")).toThrow('"b"');
});

import { createHash } from "node:crypto";
import { Bool, Decimal, Float64, Int32, Int64, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { rowType } from "../../index.ts";
import type { TableDefinition } from "../../table/definition.ts";
import { finish } from "../../table/steps.ts";
import { declaredTable } from "../draft.ts";
import { RowStore } from "../rows/row-store.ts";
import type { Table } from "../table.ts";
import { INDEX_VERSION, IndexImage } from "./index-image.ts";

const COLUMNS = {
  text: new Utf8(),
  small: new Int32(),
  large: new Int64(),
  float: new Float64(),
  flag: new Bool(),
  price: new Decimal(2, 18),
};
const Row = rowType(COLUMNS, { key: "text" });
const INDEXES = [["small"], ["large"], ["float"], ["price"], ["flag", "text"], ["small", "large", "float"]];

const scattered = (number: number) => Math.imul(number, 0x9e3779b1);

function batchOf(first: number, count: number) {
  return Row.toBatch(
    Array.from({ length: count }, (_, i) => {
      const small = scattered(first + i);
      const text = `règle ${small}`.padEnd(8 + (i % 30), "ü");
      return {
        text,
        small,
        large: BigInt(small) << 25n,
        float: small / 7,
        flag: i % 3 === 0,
        price: Uint32Array.of(small, 0, 0, 0),
      };
    }),
  );
}

function tableOf(rows: RowStore): Table {
  const indexes = [true, false].flatMap((unique) =>
    INDEXES.map((on) => ({ name: `${unique} ${on}`, on, unique })),
  );
  return declaredTable(rows, { key: ["text"], indexes } as unknown as TableDefinition, "t");
}

function builtTable(count: number): Table {
  const table = tableOf(RowStore.over(batchOf(0, count))).verify();
  for (const index of table.indexes) finish(index.buildTree());
  return table;
}

const hashOf = (pieces: readonly (Uint8Array | string)[]) =>
  pieces.reduce((hash, piece) => hash.update(piece), createHash("sha1")).digest("hex");

/** If the hash changes, stored indexes no longer fit this code. Raise `INDEX_VERSION`, and then the hash. */
test("the bytes of indexes change only with their version", () => {
  const images = IndexImage.of(builtTable(3000));
  const pieces = images.flatMap((image) => [JSON.stringify(image.description), ...image.pages().flat()]);
  expect([INDEX_VERSION, hashOf(pieces)]).toEqual([1, "c45908e28b072ac0b6ea27d334d5645ca310ee1e"]);
});

test("an image of another version, or of an index that the table lacks, is not taken", () => {
  const table = builtTable(10);
  const { description } = IndexImage.of(table)[1]!;
  const other = tableOf(table.rows);
  expect(IndexImage.allocate(other, { ...description, version: INDEX_VERSION + 1 })).toBeUndefined();
  expect(IndexImage.allocate(other, { ...description, shape: `${description.shape},5` })).toBeUndefined();
  expect(other.indexes.some(({ isBuilt }) => isBuilt)).toBe(false);
  expect(IndexImage.allocate(other, description)).toBeDefined();
});

test.each([20, 30_000])(
  "RW-24: a page keeps its version only while it keeps its bytes, with %i rows",
  (count) => {
    const table = builtTable(count);
    const { rows } = table;
    const known = new Map<object, string>();
    let kept = 0;
    for (let round = 0, next = count; round < 30; round++) {
      const pages = IndexImage.of(table).flatMap((image) => {
        const views = image.pages();
        return image
          .blocks()
          .map((block, page) => ({ block, hash: hashOf(views[page]!), read: block.hold() }));
      });
      for (const { block, hash } of pages) {
        if (known.has(block.version)) kept++;
        expect(known.getOrInsert(block.version, hash)).toBe(hash);
      }
      // Few changes leave most pages as they are, and many split nodes and enlarge the arrays.
      const batch = batchOf(next, round % 10 === 9 ? count >> 2 : 2);
      for (let row = 0; row < batch.numRows; row++, next++) {
        table.replay(rows.nextRowId, { rowId: -1, cells: rows.cellsOf(batch, row), key: undefined });
        const rowId = (scattered(next) >>> 0) % rows.nextRowId;
        if (row % 2 === 0 && rows.has(rowId))
          table.replay(rowId, { rowId, cells: undefined, key: undefined });
      }
      for (const { hash, read } of pages) expect(hashOf(read())).toBe(hash);
    }
    if (count > 20) expect(kept).toBeGreaterThan(100);
  },
);

/** Compares the indexes that a storage has loaded with those that are built from the same rows (RW-25). */
import assert from "node:assert/strict";
import type { Storage, StoredEntry } from "@khonsu/core";
import { claimTable, Table, viewOfLoaded } from "@khonsu/core/internal";

type Index = Table["primary"];

const ALL = { index: "", low: { values: [], isAfter: false }, high: { values: [], isAfter: true } };

/** The storage, whose `load` fails if an index differs. `counts.indexes` tells how many it has compared. */
export function checkingIndexes<S extends Storage>(storage: S, counts = { indexes: 0 }): S {
  const load = storage.load!.bind(storage);
  const visitWith = (visit: (entry: StoredEntry) => void) => (entry: StoredEntry) => {
    const table = entry.table && claimTable(entry.table);
    if (table === undefined) return visit(entry);
    counts.indexes += compareIndexes(table);
    visit(Object.create(entry, { table: { value: viewOfLoaded(table) } }));
  };
  storage.load = (visit, options) => load(visitWith(visit), options);
  return storage;
}

/** @returns the number of the indexes that were built already */
export function compareIndexes(table: Table): number {
  const fresh = new Table(table.name, table.rows, table.keyColumn, table.definition);
  const loaded = table.indexes.filter(({ isBuilt }) => isBuilt);
  for (const index of loaded) {
    const name = `index "${index.layout.definition.name}" of table "${table.name}"`;
    const built = fresh.indexes[table.indexes.indexOf(index)]!;
    if (index.hasTree) compareTrees(index, built, name);
    if (index.layout.definition.unique) compareHashes(index, built, table, name);
  }
  return loaded.length;
}

function compareTrees(index: Index, built: Index, name: string): void {
  const order = orderOf(built);
  assert.deepEqual(orderOf(index), order, `the order of ${name}`);
  // A scan follows the leaves, and only a search uses the keys and sizes above them.
  for (let rank = 0; rank < order.length; rank += 1 + (order.length >> 9)) {
    const high = { values: built.entryAt(order[rank]!), isAfter: false };
    assert.equal(index.count({ ...ALL, high }), built.count({ ...ALL, high }), `a rank in ${name}`);
  }
}

function orderOf(index: Index): number[] {
  const rowIds: number[] = [];
  index.scan(ALL, false, (rowId) => rowIds.push(rowId) > 0);
  return rowIds;
}

function compareHashes(index: Index, built: Index, { rows }: Table, name: string): void {
  const { hash, consecutive } = index.state;
  let hashed = 0;
  for (const rowId of rows.rowIds()) {
    const key = built.rowKeyAt(rowId);
    if (key === null) continue;
    if (index.find(key) !== rowId) assert.fail(`${name} does not find row ${rowId}`);
    if (rowId >= consecutive.end) hashed++;
  }
  const slots = index.arrays[0]!;
  const entries = slots.filter((target, at) => at % 2 === 1 && target !== 0).length;
  assert.deepEqual([hash!.size, entries], [hashed, hashed], `the entries of ${name}`);
}

/**
 * Verifies references (TB-22). A write that gives a row a value, or takes a value from a parent, leaves the
 * same obligation: if a row refers to that value, a parent has it. Obligations are verified later, against
 * the transaction's state at that time, so the order of its writes is free.
 */
import type { RecordBatch } from "apache-arrow";
import { each, type Flow } from "../access/flow.ts";
import { LOOKUPS_MAX } from "../access/table-access.ts";
import type { TableMetadata } from "../access/table-metadata.ts";
import { type CellRow, type Cells, withMissingCells } from "../cells/cell.ts";
import { cellsOf } from "../engine/table-reader.ts";
import type { KhonsuError } from "../errors.ts";
import type { Reference } from "../schema/rules.ts";
import { firstWith } from "../table/index-range.ts";
import { andThen } from "../transaction/promise.ts";
import { guardedRows, type RuleStore, tableIn } from "./rule-store.ts";
import { type BoundReference, identityOf, isSameValue, RuledTable, valueIn } from "./ruled-table.ts";

/** @internal */
export interface Obligation {
  /** The table that has the reference. */
  readonly child: string;
  readonly reference: Reference;
  readonly values: readonly CellRow[];
  /** For rows that the transaction cannot read: one with each value, with at least the cells of its key. */
  readonly rows?: readonly Cells[] | undefined;
}

/** More obligations are combined first, since they often have the same values. */
const AT_ONCE_MAX = 8;

export class Obligations {
  readonly #store: RuleStore;
  #open: Obligation[] = [];

  constructor(store: RuleStore) {
    this.#store = store;
  }

  get size(): number {
    return this.#open.length;
  }

  add(obligation: Obligation): void {
    // The first `push` to an empty array allocates room for 17.
    if (this.#open.length === 0) this.#open = [obligation];
    else this.#open.push(obligation);
    if (this.#store.stored.writes.savepoints > 0) this.#removeOnRollback();
  }

  /** Adds those of a row. @param old the row before, whose values need no verification */
  addRow({ name, references }: RuledTable, cells: Cells, old: Cells | undefined): void {
    for (let i = 0; i < references.length; i++) {
      const bound = references[i]!;
      const value = valueIn(bound, cells);
      if (value !== undefined && !isSameValue(value, old && valueIn(bound, old)))
        this.add({ child: name, reference: bound.reference, values: [value] });
    }
  }

  /**
   * Whether nothing is left to verify. An embedded store looks up the parents of a few rows here, which is
   * cheaper than a flow. Every other case is left to `verify`. The references must be unchanged.
   */
  verifyAtOnce(): boolean {
    const open = this.#open;
    const store = this.#store;
    if (!store.stored.isLocal || open.length > AT_ONCE_MAX || store.stored.writes.savepoints > 0)
      return false;
    while (open.length > 0 && hasLocalParent(store, open[open.length - 1]!)) open.pop();
    return open.length === 0;
  }

  /**
   * @param from leaves those that were added while `size` was smaller
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`. All obligations stay open then.
   */
  *verify(from: number, skipsDeferred: boolean): Flow<void> {
    const all = this.#open;
    const later = from === 0 ? all : all.slice(from);
    const due = skipsDeferred ? later.filter(({ reference }) => !reference.deferred) : later;
    for (const obligation of due.length > 1 ? combined(due) : due) yield* verify(this.#store, obligation);
    const left = skipsDeferred ? later.filter(({ reference }) => reference.deferred) : [];
    if (due.length === 0) return;
    // Only the end is replaced, since each statement of a long transaction would otherwise copy the list.
    const removed = all.splice(from);
    for (const obligation of left) all.push(obligation);
    if (this.#store.stored.writes.savepoints > 0) this.#restoreOnRollback(from, removed);
  }

  /** These are separate methods, because their closures would make each call allocate a context. */
  #removeOnRollback(): void {
    this.#store.stored.writes.onRollback(() => this.#open.pop());
  }

  #restoreOnRollback(from: number, removed: readonly Obligation[]): void {
    this.#store.stored.writes.onRollback(() => {
      this.#open.length = from;
      for (const obligation of removed) this.#open.push(obligation);
    });
  }
}

/** One obligation with distinct values for each reference, so that a client looks them up together. */
function combined(obligations: readonly Obligation[]): Obligation[] {
  const groups = Map.groupBy(obligations, (each) => each.rows ?? each.reference);
  return [...groups.values()].flatMap((group) =>
    group.length === 1
      ? group
      : Array.from(Map.groupBy(group, ({ child }) => child).values(), (same) => {
          const values = new Map(
            same.flatMap((each) => each.values).map((value) => [identityOf(value), value]),
          );
          return { ...same[0]!, values: [...values.values()] };
        }),
  );
}

function hasLocalParent(store: RuleStore, { reference, values }: Obligation): boolean {
  if (values.length !== 1) return false;
  const metadata = store.metadata(reference.table) as TableMetadata | undefined;
  if (metadata?.definition === undefined) return false;
  const parent = RuledTable.of(reference.table, metadata.schema, metadata.definition);
  const end = parent.parentEnd(reference);
  return store.hasParent(parent, end.index, parent.cellsWith(end, values[0]!)) === true;
}

export function* verify(store: RuleStore, { child: name, reference, values, rows }: Obligation): Flow<void> {
  const child = yield* tableIn(store, name);
  // The transaction may have changed the reference since, or dropped it or its table.
  const bound = child?.references.find(
    ({ reference: { name, on } }) => name === reference.name && on.length === reference.on.length,
  );
  if (bound === undefined) return;
  const parent = yield* tableIn(store, bound.reference.table);
  const end = parent?.parentEnd(bound.reference);
  const found = yield* each(
    values,
    (value) => end !== undefined && store.hasParent(parent!, end.index, parent!.cellsWith(end, value)),
  );
  if (!found.includes(false)) return;
  const missing = values.filter((_, i) => !found[i]);
  const orphan = rows?.[found.indexOf(false)] ?? (yield* childrenOf(store, child!, bound, missing, 1))[0];
  if (orphan !== undefined) throw orphaned(child!, bound, orphan);
}

function orphaned(child: RuledTable, { reference, positions }: BoundReference, row: Cells): KhonsuError {
  const value = child.show(positions, row);
  const parent = `${value}, which ${JSON.stringify(reference.table)} does not have`;
  const what = `breaks the reference ${JSON.stringify(reference.name)}: it would refer to ${parent}`;
  return Object.assign(child.violation(reference.name, row, what), { value });
}

/**
 * The rows that refer to one of some distinct values. No other commit may add or change one before this one.
 *
 * @param limit for each value
 */
export function* childrenOf(
  store: RuleStore,
  child: RuledTable,
  bound: BoundReference,
  values: readonly CellRow[],
  limit: number,
): Flow<CellRow[]> {
  if (values.length > LOOKUPS_MAX && !store.stored.isLocal) {
    const wanted = new Set(values.map(identityOf));
    return (yield* guardedRows(store, child.name)).flatMap((batch) =>
      child.rowsOf(batch, (cells) => {
        const value = valueIn(bound, cells);
        return value !== undefined && wanted.has(identityOf(value));
      }),
    );
  }
  const layout = child.indexes[bound.index]!;
  const found = yield* each(values, (value) => {
    const cells = child.cellsWith(bound, value);
    const query = { ...firstWith(layout.definition.name, layout.entryOf(cells, cells, value.length)), limit };
    return andThen(store.guardRange(child.name, query, layout.definition.on), () =>
      store.use(child, (open) =>
        open.select(bound.index, query, true).map((row) => cellsOf(open.table, row)),
      ),
    );
  });
  return found.flat();
}

/** Checks the rows of batches, and collects the distinct values that they refer to. @internal */
export class CheckedBatches {
  readonly table: RuledTable;
  readonly #references: readonly BoundReference[];
  readonly #rows: readonly Map<unknown, Cells>[];

  constructor(table: RuledTable, references = table.references) {
    this.table = table;
    this.#references = references;
    this.#rows = references.map(() => new Map());
  }

  /**
   * @param oldOf the row that one replaces, which supplies the cells that the batch lacks
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`
   */
  add(batch: RecordBatch, oldOf?: (row: number) => Cells | undefined): this {
    const { table } = this;
    if (table.ruledPositions.length + table.rules.checks.length === 0) return this;
    const read = table.readerOf(batch);
    for (let row = 0; row < batch.numRows; row++) {
      const old = oldOf?.(row);
      const cells = old === undefined ? read(row) : withMissingCells(read(row), old);
      table.check(cells);
      for (const [i, bound] of this.#references.entries()) {
        const value = valueIn(bound, cells);
        if (value === undefined || isSameValue(value, old && valueIn(bound, old))) continue;
        const identity = identityOf(value);
        if (!this.#rows[i]!.has(identity)) this.#rows[i]!.set(identity, cells);
      }
    }
    return this;
  }

  /** @param areFinal whether no later write can change the rows */
  obligations(areFinal = false): Obligation[] {
    return this.#references.flatMap((bound, i) => {
      const rows = [...this.#rows[i]!.values()];
      const values = rows.map((cells) => valueIn(bound, cells)!);
      const obligation = { child: this.table.name, reference: bound.reference, values };
      return rows.length === 0 ? [] : [areFinal ? { ...obligation, rows } : obligation];
    });
  }
}

/** Verifies the checks of a table and some of its references on all its rows, or on one partition's. */
export function* verifyRows(
  store: RuleStore,
  table: RuledTable,
  references = table.references,
  key = table.name,
): Flow<void> {
  const checked = new CheckedBatches(table, references);
  for (const batch of yield* guardedRows(store, key)) checked.add(batch);
  for (const obligation of checked.obligations(true)) yield* verify(store, obligation);
}

/** The references to a table, each with the table that has it. An absent referrer has none. */
export function* referencesTo(
  store: RuleStore,
  { name, rules }: Pick<RuledTable, "name" | "rules">,
): Flow<{ readonly child: RuledTable; readonly bound: BoundReference }[]> {
  const found = [];
  for (const referrer of rules.referrers) {
    const child = yield* tableIn(store, referrer);
    for (const bound of child?.references ?? [])
      if (bound.reference.table === name) found.push({ child: child!, bound });
  }
  return found;
}

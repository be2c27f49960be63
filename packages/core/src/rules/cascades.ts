/**
 * What the deletion or change of parents does to the rows that refer to them (TB-24). The work is a queue of
 * levels, so a deep cascade needs no stack. Each level reads all its rows before it writes one, so that
 * parents which exchange their values keep their own children.
 */

import { each, type Flow, wait } from "../access/flow.ts";
import { HEAP_BYTES } from "../access/heap-use.ts";
import { isSameKey } from "../arrow/key-value.ts";
import type { Cell, CellRow, Cells } from "../cells/cell.ts";
import { cellTypeOf } from "../cells/cell-types.ts";
import { PendingRow } from "../engine/row-buffer.ts";
import type { Reference } from "../schema/rules.ts";
import { constraintViolated, PRIMARY_KEY } from "../table/definition.ts";
import { childrenOf, type Obligations, referencesTo } from "./references.ts";
import { policyFor, type RuleStore } from "./rule-store.ts";
import { type BoundReference, identityOf, isSameValue, type RuledTable, valueIn } from "./ruled-table.ts";

/** A row before and after a write, with at least the cells of the unique indexes. */
export interface RowMove {
  readonly old: Cells;
  /** Only a real deletion cascades. A row that has made way for another one is "replaced". */
  readonly now: Cells | "deleted" | "replaced";
}

/** The value that the children of `value` get. Undefined deletes them. */
interface ValueMove {
  readonly value: CellRow;
  readonly next: CellRow | undefined;
}

/** Call it after the write, above a savepoint. @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED` */
export function* cascade(
  store: RuleStore,
  obligations: Obligations,
  table: RuledTable,
  moves: readonly RowMove[],
): Flow<void> {
  /** The values that each reference has followed. It follows none twice, so cycles end. */
  const followed = new Map<BoundReference, Set<unknown>>();
  let written = 0;
  for (let level = levelOf(table, moves); level.length > 0;) {
    const next: typeof level = [];
    for (const { table: parent, moves: ofParent } of level) {
      for (const { child, bound } of yield* referencesTo(store, parent)) {
        const seen = followed.get(bound) ?? new Set();
        followed.set(bound, seen);
        const { moved, restricted } = effectsOf(parent, bound, ofParent, seen);
        if (restricted.length > 0)
          obligations.add({ child: child.name, reference: bound.reference, values: restricted });
        const values = Array.from(moved.values(), ({ value }) => value);
        const rows = yield* childrenOf(store, child, bound, values, Number.POSITIVE_INFINITY);
        if (rows.length === 0) continue;
        written += rows.length;
        store.stored.heap?.checkHeap(written * HEAP_BYTES.deletion);
        const ofChild = rows.map((old) =>
          moveOf(child, bound, old, moved.get(identityOf(valueIn(bound, old)!))!),
        );
        yield* writeMoves(store, obligations, child, ofChild);
        store.cascades?.add(child, ofChild);
        next.push(...levelOf(child, ofChild));
      }
    }
    level = next;
  }
}

/** Empty if no value that a row could refer to is lost, so that the referrers take no part in the commit. */
function levelOf(
  table: RuledTable,
  all: readonly RowMove[],
): { table: RuledTable; moves: readonly RowMove[] }[] {
  if (table.rules.referrers.length === 0) return [];
  const moves = all.filter(
    ({ old, now }) => typeof now === "string" || table.uniquePositions.some((at) => old[at] !== now[at]),
  );
  return moves.length === 0 ? [] : [{ table, moves }];
}

function effectsOf(
  parent: RuledTable,
  { reference }: BoundReference,
  moves: readonly RowMove[],
  followed: Set<unknown>,
): { readonly moved: ReadonlyMap<unknown, ValueMove>; readonly restricted: CellRow[] } {
  const end = parent.parentEnd(reference);
  const moved = new Map<unknown, ValueMove>();
  const restricted: CellRow[] = [];
  for (const { old, now } of moves) {
    const value = valueIn(end, old);
    const next = end.positions.map((position) => (typeof now === "string" ? null : (now[position] ?? null)));
    if (value === undefined || isSameValue(value, next)) continue;
    const action =
      now === "deleted" ? reference.onDelete : now === "replaced" ? "restrict" : reference.onUpdate;
    const identity = identityOf(value);
    if (action === "restrict" || followed.has(identity)) restricted.push(value);
    else moved.set(identity, { value, next: now === "deleted" ? afterDeletion(reference, value) : next });
    followed.add(identity);
  }
  return { moved, restricted };
}

/** The value that the children of a deleted parent get. Undefined deletes them. */
function afterDeletion({ on, onDelete, setNull = on }: Reference, value: CellRow): CellRow | undefined {
  return onDelete === "cascade"
    ? undefined
    : value.map((cell, i) => (setNull.includes(on[i]!) ? null : cell));
}

function moveOf(child: RuledTable, bound: BoundReference, old: CellRow, { next }: ValueMove): RowMove {
  if (next === undefined) return { old, now: "deleted" };
  const now: Cell[] = old.slice();
  for (const [i, position] of bound.positions.entries()) {
    const { name, nullable, type } = child.schema.fields[position]!;
    const cell = next[i]!;
    now[position] = cell;
    if (cell === null ? nullable && !child.definition.key.includes(name) : cellTypeOf(type).accepts(cell))
      continue;
    const rule = bound.reference.name;
    const why = `its column ${JSON.stringify(name)} cannot hold the new value ${cell}`;
    throw child.violation(rule, old, `cannot follow the reference ${JSON.stringify(rule)}: ${why}`);
  }
  child.check(now);
  return { old, now };
}

/** A row whose key changes is deleted and inserted. The commit checks the other unique indexes. */
function* writeMoves(
  store: RuleStore,
  obligations: Obligations,
  table: RuledTable,
  moves: readonly RowMove[],
): Flow<void> {
  const { primary } = table;
  const policy = policyFor(table, store.stored.policy);
  const inserted: PendingRow[] = [];
  const rows = moves.map(({ old, now }) => {
    const key = primary.keyOf(old)!;
    if (typeof now === "string") {
      store.sequences.noteRemoval(table);
      return new PendingRow(key, undefined, -1, "fail");
    }
    store.sequences.noteChange(table, now, old);
    obligations.addRow(table, now, old);
    const row = new PendingRow(primary.keyOf(now), now, -1, "fail");
    if (isSameKey(row.key, key)) return row;
    row.origin = "insert";
    inserted.push(row);
    return new PendingRow(key, undefined, -1, "fail");
  });
  const write = (some: readonly PendingRow[]) =>
    store.use(table, (open) => {
      for (const row of some) open.write(row, policy);
    });
  yield* wait(write(rows));
  if (inserted.length === 0) return;
  const areTaken = yield* each(inserted, ({ key }) =>
    store.use(table, (open) => open.find(key!, true) !== undefined),
  );
  const keys = new Set<unknown>();
  const duplicate = inserted.find(({ key }, i) => areTaken[i] || keys.size === keys.add(key).size);
  if (duplicate !== undefined)
    throw constraintViolated(table.name, PRIMARY_KEY, table.show(primary.positions, duplicate.cells!));
  yield* wait(write(inserted));
}

// Determines the known part of a register's version order, and the edges that follow from it.
//
// A read of a register shows one version and not those before it, so only a part of the order is known:
//
// - RO-1 The initial version is before all others, unless the same value is written again or a delete brings
//   it back.
// - RO-2 If a transaction read u and then wrote v, v comes after u. (If v came before u, reading u would be a
//   cycle of ww and wr, G1c.)
// - RO-3 For real time only: u is before v if the write of u, or a read of it, had completed before the write
//   of v was invoked.
// - RO-4 The resulting edges are sound, but not complete. Deciding the serializability of registers is
//   NP-complete (Papadimitriou 1979), so a history of blind writes can pass although it has no serial order.
import type { History } from "../../history/operation.ts";
import { addFan } from "./fan.ts";
import { BY_REAL_TIME, EDGE, type GraphBuilder } from "./graph.ts";
import { AMBIGUOUS, type RegisterHistory } from "./key-history.ts";
import { completionOf } from "./order-edges.ts";

/** Placeholders for a write: the initial version, and a version whose write is unknown. */
export const INITIAL = -1;
export const UNKNOWN = -3;

export interface RegisterOrder {
  readonly register: RegisterHistory;
  /** The write that each read saw, or INITIAL, or UNKNOWN. */
  readonly seen: Int32Array;
  /** The writes that are known to come after a write or INITIAL by RO-2, and after a write by RO-3. */
  readonly after: ReadonlyMap<number, readonly number[]>;
  readonly afterByTime: ReadonlyMap<number, readonly number[]>;
}

/** The write that each read saw. */
export function writesSeen(register: RegisterHistory): Int32Array {
  return Int32Array.from(register.readValues, (value) => {
    const write = register.writeOf.get(value);
    if (write === AMBIGUOUS) return UNKNOWN;
    return write ?? (value === register.initial ? INITIAL : UNKNOWN);
  });
}

/** Marks transactions with unknown outcome as committed if one of their writes was read. */
export function markSeenWrites(
  register: RegisterHistory,
  seen: Int32Array,
  history: History,
  committed: Uint8Array,
): void {
  for (const write of seen) {
    if (write < 0) continue;
    const writer = register.writtenBy[write]!;
    if (history[writer]!.outcome === "unknown") committed[writer] = 1;
  }
}

/** Determines the order. `committed` must be complete. RO-3 is used only if `isByTime` is set. */
export function registerOrder(
  register: RegisterHistory,
  seen: Int32Array,
  history: History,
  committed: Uint8Array,
  isByTime: boolean,
): RegisterOrder {
  const after = new Map<number, number[]>();
  const isOrdered = new Set<number>();
  for (const [read, write] of register.readThenWrite) {
    if (seen[read]! < 0) continue;
    append(after, seen[read]!, write);
    isOrdered.add(register.writtenBy[write]!);
  }
  for (const [write, writer] of register.writtenBy.entries()) {
    if (committed[writer] === 1 && register.isLast[write] && !isOrdered.has(writer))
      append(after, INITIAL, write);
  }
  const afterByTime = isByTime ? orderByTime(register, seen, history, committed) : new Map();
  return { register, seen, after, afterByTime };
}

function append(after: Map<number, number[]>, earlier: number, later: number): void {
  const known = after.get(earlier);
  if (known === undefined) after.set(earlier, [later]);
  else known.push(later);
}

/** Applies RO-3. Each version gets only its immediate successors, which is enough for an interval order. */
function orderByTime(
  register: RegisterHistory,
  seen: Int32Array,
  history: History,
  committed: Uint8Array,
): Map<number, number[]> {
  const visibleBy = Float64Array.from(register.writtenBy, (writer) => completionOf(history[writer]!));
  for (const [read, write] of seen.entries()) {
    if (write >= 0)
      visibleBy[write] = Math.min(visibleBy[write]!, completionOf(history[register.readBy[read]!]!));
  }
  const invoked = (write: number): number => history[register.writtenBy[write]!]!.invoke;
  const writes = [...register.writtenBy.keys()]
    .filter((write) => committed[register.writtenBy[write]!] === 1 && register.isLast[write])
    .sort((a, b) => invoked(a) - invoked(b));
  const after = new Map<number, number[]>();
  for (const write of writes) {
    let earliest = Number.POSITIVE_INFINITY;
    for (let at = firstAfter(writes, invoked, visibleBy[write]!); at < writes.length; at++) {
      const later = writes[at]!;
      if (invoked(later) > earliest) break;
      append(after, write, later);
      earliest = Math.min(earliest, visibleBy[later]!);
    }
  }
  return after;
}

function firstAfter(writes: readonly number[], invoked: (write: number) => number, time: number): number {
  let low = 0;
  let high = writes.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (invoked(writes[middle]!) <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Adds wr, ww and rw edges. */
export function addRegisterEdges(graph: GraphBuilder, order: RegisterOrder, committed: Uint8Array): void {
  const { register, seen, after, afterByTime } = order;
  const readers = new Map<number, { item: number[]; predicate: number[] }>();
  for (const [read, write] of seen.entries()) {
    if (write === UNKNOWN) continue;
    const reader = register.readBy[read]!;
    const group = readers.getOrInsertComputed(write, () => ({ item: [], predicate: [] }));
    (register.isPredicate[read] ? group.predicate : group.item).push(reader);
    const writer = register.writtenBy[write];
    if (writer !== undefined && committed[writer] === 1)
      graph.addEdge(writer, reader, EDGE.wr, register.number);
  }
  const writersAfter = (map: RegisterOrder["after"], write: number): number[] => [
    ...new Set((map.get(write) ?? []).map((later) => register.writtenBy[later]!)),
  ];
  for (const [write, { item, predicate }] of readers) {
    const data = writersAfter(after, write);
    addFan(graph, item, data, EDGE.rw, register.number);
    addFan(graph, predicate, data, EDGE.predicateRw, register.number);
    const time = writersAfter(afterByTime, write);
    addFan(graph, item, time, EDGE.rw + BY_REAL_TIME, register.number);
    addFan(graph, predicate, time, EDGE.predicateRw + BY_REAL_TIME, register.number);
  }
  for (const write of after.keys()) {
    const writer = register.writtenBy[write];
    if (writer === undefined || committed[writer] === 0) continue;
    for (const later of writersAfter(after, write)) graph.addEdge(writer, later, EDGE.ww, register.number);
  }
}

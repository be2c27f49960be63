/**
 * Determines after a run whether an abort was necessary.
 *
 * An abort was necessary if committing the transaction at the moment of its abort would have closed a cycle
 * in the dependency graph of the transactions committed until then (Adya 1999). The versions of a key have
 * the order of their commits. Real-time order is not considered, so an abort that only real-time order
 * requires counts as unnecessary.
 *
 * The graph has an edge from X to Y if Y must come after X:
 * - Y read or overwrote a version that X wrote.
 * - Y wrote, after X's snapshot, a key that X read.
 *
 * Edges lead to all later writers and not only to the next one. This adds no cycle.
 */
import { contains, type KeyRange } from "@khonsu/core/isolation";
import type { Attempt } from "./attempt.ts";

/**
 * @param attempts in the order in which they ended
 * @param since the event from which a committed transaction counts when a later abort is classified. "ended"
 * is the moment at which its client learned of the commit. In a cluster the commit may have taken effect long
 * before that, but not before "sent", when the client requested it. The more transactions count, the fewer
 * aborts are unnecessary.
 */
export function unnecessaryAborts(attempts: readonly Attempt[], since: "ended" | "sent"): Attempt[] {
  const committed = attempts.filter((attempt) => attempt.committedAt !== undefined);
  const aborted = attempts.filter((attempt) => attempt.abortedBy !== undefined);
  committed.sort((a, b) => a[since] - b[since]);
  const graph = new DependencyGraph();
  const unnecessary: Attempt[] = [];
  let next = 0;
  for (const attempt of aborted) {
    while (next < committed.length && committed[next]![since] < attempt.ended) graph.add(committed[next++]!);
    if (!graph.closesCycle(attempt)) unnecessary.push(attempt);
  }
  return unnecessary;
}

/**
 * The graph of the transactions committed so far. Every list is in commit order. A reader that wrote nothing
 * is positioned at its snapshot.
 */
class DependencyGraph {
  readonly #writersOf = new Map<string, Attempt[]>();
  readonly #readersOf = new Map<string, Attempt[]>();
  readonly #writers: Attempt[] = [];
  readonly #scanners: Attempt[] = [];

  add(attempt: Attempt): void {
    for (const key of attempt.writes) insert(listOf(this.#writersOf, key), attempt);
    for (const key of attempt.reads) insert(listOf(this.#readersOf, key), attempt);
    if (attempt.writes.size > 0) insert(this.#writers, attempt);
    if (attempt.ranges.length > 0) insert(this.#scanners, attempt);
  }

  /** Whether a path leads from a transaction that `aborted` must precede to one that it must follow. */
  closesCycle(aborted: Attempt): boolean {
    const seen = new Set<Attempt>();
    const waiting: Attempt[] = [];
    const reach = (attempt: Attempt) => {
      if (seen.has(attempt)) return;
      seen.add(attempt);
      waiting.push(attempt);
    };
    this.#eachOverwriter(aborted, reach);
    for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
      if (precedes(next, aborted)) return true;
      this.#eachOverwriter(next, reach);
      this.#eachFollower(next, reach);
    }
    return false;
  }

  /** Visits the transactions that wrote, after the snapshot of `attempt`, something that it read. */
  #eachOverwriter(attempt: Attempt, visit: (attempt: Attempt) => void): void {
    const { snapshot, reads, ranges } = attempt;
    const isAfter = (writer: Attempt) => writer.committedAt! > snapshot;
    const visitOther = (writer: Attempt) => {
      if (writer !== attempt) visit(writer);
    };
    for (const key of reads) eachLast(this.#writersOf.get(key), isAfter, visitOther);
    if (ranges.length === 0) return;
    eachLast(this.#writers, isAfter, (writer) => {
      if (hasWrittenIn(writer, ranges)) visitOther(writer);
    });
  }

  /** Visits the transactions that overwrote or saw what `attempt` wrote. */
  #eachFollower(attempt: Attempt, visit: (attempt: Attempt) => void): void {
    const { committedAt, writes } = attempt;
    if (writes.size === 0) return;
    const sees = (reader: Attempt) => reader !== attempt && reader.snapshot >= committedAt!;
    const isLater = (other: Attempt) => other.committedAt! > committedAt!;
    const isNotEarlier = (other: Attempt) => other.committedAt! >= committedAt!;
    for (const key of writes) {
      eachLast(this.#writersOf.get(key), isLater, visit);
      eachLast(this.#readersOf.get(key), isNotEarlier, (reader) => {
        if (sees(reader)) visit(reader);
      });
    }
    eachLast(this.#scanners, isNotEarlier, (scanner) => {
      if (sees(scanner) && hasWrittenIn(attempt, scanner.ranges)) visit(scanner);
    });
  }
}

/** Whether `aborted`, which comes last, must follow `attempt`. */
function precedes(attempt: Attempt, aborted: Attempt): boolean {
  for (const key of aborted.writes) {
    if (attempt.writes.has(key) || attempt.reads.has(key)) return true;
    if (attempt.ranges.some((range) => contains(range, key))) return true;
  }
  if (attempt.writes.size === 0 || attempt.committedAt! > aborted.snapshot) return false;
  for (const key of aborted.reads) if (attempt.writes.has(key)) return true;
  return hasWrittenIn(attempt, aborted.ranges);
}

function hasWrittenIn(writer: Attempt, ranges: readonly KeyRange[]): boolean {
  for (const key of writer.writes) if (ranges.some((range) => contains(range, key))) return true;
  return false;
}

/** Visits the attempts from the last one backwards, as long as `isIn` holds. */
function eachLast(
  attempts: readonly Attempt[] | undefined,
  isIn: (attempt: Attempt) => boolean,
  visit: (attempt: Attempt) => void,
): void {
  if (attempts === undefined) return;
  for (let i = attempts.length - 1; i >= 0 && isIn(attempts[i]!); i--) visit(attempts[i]!);
}

function listOf(map: Map<string, Attempt[]>, key: string): Attempt[] {
  let list = map.get(key);
  if (list === undefined) {
    list = [];
    map.set(key, list);
  }
  return list;
}

/**
 * Inserts an attempt at its sorted position. Most attempts arrive in order, so the search begins at the end.
 */
function insert(list: Attempt[], attempt: Attempt): void {
  let place = list.length;
  while (place > 0 && list[place - 1]!.committedAt! > attempt.committedAt!) place--;
  list.splice(place, 0, attempt);
}

// Monotonic atomic view (Bailis et al. 2014): a reader that sees part of a transaction sees all of it.
import { describeOperation, operationName } from "../../history/describe.ts";
import type { History, Key } from "../../history/operation.ts";
import { type CheckResult, Judgement } from "../violation.ts";
import { type SessionTransaction, sessionsOf } from "./session.ts";
import { SessionVersions } from "./versions.ts";

/** A transaction that wrote two keys, with the ranks of its versions. */
interface Together {
  readonly rank: number;
  readonly otherRank: number;
  readonly index: number;
}

/** For each pair of keys: the transactions that wrote both, in the version order of the first key. */
type Pairs = Map<Key, Map<Key, Together[]>>;

/**
 * Checks that no transaction sees what another wrote to one key, or a later version, and misses what it wrote
 * to another key (AN-27).
 */
export function checkAtomicView(history: History): CheckResult {
  const judgement = new Judgement();
  const transactions = [...sessionsOf(history, new SessionVersions(history)).values()].flat();
  const pairs = pairsOf(transactions);
  for (const reader of transactions) {
    const seen = new Map<Key, number>();
    for (const { kind, key, rank } of reader.events) {
      // A key that changes between two reads of a transaction is judged by its first read.
      if (kind === "read" && !seen.has(key)) seen.set(key, rank);
    }
    for (const [key, rank] of seen) {
      for (const [other, writers] of pairs.get(key) ?? []) {
        const otherRank = seen.get(other);
        if (otherRank === undefined) continue;
        const writer = newestSeen(writers, rank);
        if (writer === undefined || writer.index === reader.index) continue;
        judgement.judged++;
        if (writer.otherRank <= otherRank) continue;
        const [whole, part] = [writer.index, reader.index];
        const lines = [
          `${operationName(part)} sees what ${operationName(whole)} wrote to ${JSON.stringify(key)}, or a later version, and not what it wrote to ${JSON.stringify(other)}.`,
          ...[whole, part].map((index) => `  ${describeOperation(history[index]!, index)}`),
        ];
        judgement.violation({ transactions: [whole, part], key: other, explanation: lines.join("\n") });
      }
    }
  }
  return judgement.result();
}

function pairsOf(transactions: readonly SessionTransaction[]): Pairs {
  const pairs: Pairs = new Map();
  for (const { events, index } of transactions) {
    const written = new Map<Key, number>();
    for (const { kind, key, rank } of events) if (kind === "write") written.set(key, rank);
    for (const [key, rank] of written) {
      for (const [other, otherRank] of written) {
        if (other !== key) listOf(pairs, key, other).push({ rank, otherRank, index });
      }
    }
  }
  for (const others of pairs.values()) {
    for (const [other, writers] of others) others.set(other, withLatest(writers));
  }
  return pairs;
}

function listOf(pairs: Pairs, key: Key, other: Key): Together[] {
  const others = pairs.getOrInsertComputed(key, () => new Map<Key, Together[]>());
  return others.getOrInsert(other, []);
}

/**
 * Puts the transactions in the order of versions. Each gets the newest version of the other key that it, or
 * one before it, wrote.
 */
function withLatest(writers: readonly Together[]): Together[] {
  let latest: Together | undefined;
  return [...writers]
    .sort((a, b) => a.rank - b.rank)
    .map((writer) => {
      if (latest === undefined || writer.otherRank > latest.otherRank) latest = writer;
      return { ...latest, rank: writer.rank };
    });
}

/** The transaction with the newest version of the other key, among those whose version of the key is seen. */
function newestSeen(writers: readonly Together[], rank: number): Together | undefined {
  let [low, high] = [0, writers.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (writers[middle]!.rank <= rank) low = middle + 1;
    else high = middle;
  }
  return writers[low - 1];
}

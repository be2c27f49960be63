/** Wraps the handle of a transaction so that the attempt records every read and write. */
import { type ScanOptions, type TransactionContext, toRange } from "@khonsu/core";
import type { KeyRange } from "@khonsu/core/isolation";
import type { Attempt } from "./attempt.ts";
import { type RecordedType, recordedTable } from "./recorded-table.ts";

const READS = new Set<PropertyKey>(["read", "readTable", "has", "version"]);
const WRITES = new Set<PropertyKey>(["write", "delete", "append", "upsert", "ensure"]);

/** A transaction that reads back its own write does not depend on others, so that read is not recorded. */
export function recording(tx: TransactionContext, attempt: Attempt): TransactionContext {
  const own = new Set<string>();
  return new Proxy(tx, {
    get(target, property) {
      const member: unknown = Reflect.get(target, property, target);
      if (typeof member !== "function") return member;
      if (property === "scan") return (options: ScanOptions = {}) => scanned(target, options, attempt);
      if (property === "table") {
        return (name: string, type: RecordedType) =>
          recordedTable(member.call(target, name, type), name, type, attempt);
      }
      return (...args: readonly unknown[]) => {
        note(attempt, own, property, args[0]);
        return Reflect.apply(member, target, args);
      };
    },
  });
}

function note(attempt: Attempt, own: Set<string>, property: PropertyKey, key: unknown): void {
  if (typeof key !== "string") return;
  if (WRITES.has(property) || property === "update") attempt.writes.add(key);
  if ((READS.has(property) || property === "update") && !own.has(key)) attempt.reads.add(key);
  if (property === "write" || property === "delete" || property === "update") own.add(key);
}

/** A scan that is abandoned early, or reaches its limit, has read up to the last key that it returned. */
async function* scanned(tx: TransactionContext, options: ScanOptions, attempt: Attempt) {
  const range = toRange(options);
  const { limit = Number.POSITIVE_INFINITY, reverse = false } = options;
  let last: string | undefined;
  let count = 0;
  let isWhole = false;
  try {
    for await (const row of tx.scan(options)) {
      last = row[0];
      count++;
      yield row;
    }
    isWhole = count < limit;
  } finally {
    if (isWhole) attempt.ranges.push(range);
    else if (last !== undefined) attempt.ranges.push(upTo(range, last, reverse));
  }
}

function upTo(range: KeyRange, last: string, reverse: boolean): KeyRange {
  return reverse ? { ...range, low: last } : { low: range.low, high: last, isHighIncluded: true };
}

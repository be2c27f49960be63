/**
 * The stored state of the ranges that partitions have of a sequence (TB-31). Each partition keeps its ranges
 * and a mark of its own in its shard. A row among the marks of the tables names the owner of each range.
 */
import { Float64, Utf8 } from "apache-arrow";
import { partitionKey } from "../../partition-key.ts";
import { rowType } from "../../schema/row-type.ts";
import { RANGES, SEQUENCES } from "../../system-tables.ts";
import type { TransactionContext } from "../../transaction/transaction-context.ts";
import type { BlockRequest } from "./counter.ts";
import { advanceMark, type Reservation, SequenceMark, type SizeAt } from "./sequence-marks.ts";

const RangesRow = rowType({ id: new Utf8(), next: new Float64(), ranges: new Utf8() }, { key: "id" });

/** One of `count` partitions, for the sequence with this id. */
export interface RangeOwner {
  readonly id: string;
  readonly count: number;
  readonly number: number;
}

/** The values from `start` on that are below `end`. */
export type Range = readonly [start: number, end: number];

export interface OwnRanges {
  /** No smaller value of the ranges is served any more. */
  readonly mark: number;
  /**
   * In ascending order. Those that are used up stay, to show that their values concern no other partition.
   */
  readonly ranges: readonly Range[];
}

function tableOf(tx: TransactionContext, { count, number }: RangeOwner) {
  const key = partitionKey({ table: RANGES, count, number, isCopy: false });
  return tx.table(key, RangesRow, { onConflict: "fail" });
}

export async function readRanges(tx: TransactionContext, owner: RangeOwner): Promise<OwnRanges> {
  const row = await tableOf(tx, owner).get(owner.id);
  return row === undefined
    ? { mark: Number.MIN_SAFE_INTEGER, ranges: [] }
    : { mark: row.next, ranges: JSON.parse(row.ranges) };
}

function writeRanges(tx: TransactionContext, owner: RangeOwner, own: OwnRanges): OwnRanges {
  tableOf(tx, owner).upsert({ id: owner.id, next: own.mark, ranges: JSON.stringify(own.ranges) });
  return own;
}

/** The number of values that the partition can still serve. */
export function valuesLeft({ mark, ranges }: OwnRanges): number {
  return ranges.reduce((sum, [start, end]) => sum + Math.max(0, end - Math.max(start, mark)), 0);
}

/** Like `advanceMark`, within the ranges. The block is undefined if none of them has room for it. */
export async function advanceInRanges(
  tx: TransactionContext,
  owner: RangeOwner,
  { count, least, sizeAt }: BlockRequest,
): Promise<{ readonly block: Reservation | undefined; readonly own: OwnRanges }> {
  const own = await readRanges(tx, owner);
  const [from, hasSkipped] = [Math.max(own.mark, least), least > own.mark];
  const range = own.ranges.find(([start, end]) => Math.max(start, from) + count <= end);
  if (range === undefined && count > 0) return { block: undefined, own };
  const next = range === undefined || count === 0 ? from : Math.max(range[0], from);
  const isWithin = range !== undefined && range[0] <= next;
  const end = isWithin ? Math.min(next + sizeAt(next, hasSkipped), range[1]) : next;
  const block = { next, end, hasSkipped };
  return { block, own: end === own.mark ? own : writeRanges(tx, owner, { ...own, mark: end }) };
}

/** Gives the partition a range that `reserveRange` has committed. */
export async function addRange(tx: TransactionContext, owner: RangeOwner, range: Range): Promise<OwnRanges> {
  const { mark, ranges } = await readRanges(tx, owner);
  return writeRanges(tx, owner, { mark, ranges: [...ranges, range].sort(([a], [b]) => a - b) });
}

/** Makes the partition serve none of its present ranges. */
export async function retireRanges(tx: TransactionContext, owner: RangeOwner): Promise<OwnRanges> {
  const own = await readRanges(tx, owner);
  return valuesLeft(own) === 0 ? own : writeRanges(tx, owner, { ...own, mark: own.ranges.at(-1)![1] });
}

function ownersPrefix(id: string, count: number): string {
  return `${id}/range/${count}/`;
}

/** Takes a range from the table's mark, and records its owner. */
export async function reserveRange(
  tx: TransactionContext,
  { count, id, number }: RangeOwner,
  least: number,
  sizeAt: SizeAt,
): Promise<Range> {
  const { end, next } = await advanceMark(tx, id, least, sizeAt);
  const marks = tx.table(SEQUENCES, SequenceMark, { onConflict: "fail" });
  marks.upsert({ id: `${ownersPrefix(id, count)}${number}/${next}`, next: end });
  return [next, end];
}

export interface AllRanges {
  /** That of the table. A later range begins at or above it. */
  readonly mark: number | undefined;
  readonly owners: readonly { readonly number: number; readonly range: Range }[];
}

export async function readAllRanges(tx: TransactionContext, id: string, count: number): Promise<AllRanges> {
  const [marks, prefix] = [tx.table(SEQUENCES, SequenceMark), ownersPrefix(id, count)];
  // All digits sort before the colon.
  const [mark, { rows }] = await Promise.all([
    marks.get(id),
    marks.page({ from: [prefix], to: [`${prefix}:`] }),
  ]);
  const owners = rows.map((row) => {
    const [number, start] = row.id.slice(prefix.length).split("/").map(Number);
    return { number: number!, range: [start!, row.next] as const };
  });
  return { mark: mark?.next, owners };
}

/**
 * The stored state of sequences (TB-20). A sequence has a mark, which is the least value that nobody has
 * reserved or written. Marks only rise: a sequence that is set to a lower value gets a new id.
 */
import { Float64, type RecordBatch, Utf8 } from "apache-arrow";
import { rowType } from "../../schema/row-type.ts";
import type { TableRules } from "../../schema/rules.ts";
import { SEQUENCES } from "../../system-tables.ts";
import { andThen, type MaybePromise } from "../../transaction/promise.ts";
import type { TransactionContext } from "../../transaction/transaction-context.ts";

export const SequenceMark = rowType({ id: new Utf8(), next: new Float64() }, { key: "id" });

/**
 * Ends the id of a sequence that has been told every value of its column, or was set on purpose. Any other
 * one is raised above the stored rows once, and a row with this ending records that (TB-29).
 */
const RAISED = "/raised";

/** @param name unique @param isRaised false if the column may have values that the sequence is not told */
export function newSequenceId(name: string, isRaised: boolean): string {
  return isRaised ? name + RAISED : name;
}

export function isRaisedFromStart(id: string): boolean {
  return id.endsWith(RAISED);
}

export function wasRaised(tx: TransactionContext, id: string): MaybePromise<boolean> {
  return andThen(tx.table(SEQUENCES, SequenceMark).get(id + RAISED), (row) => row !== undefined);
}

/** @param least a value above all that the column has */
export function recordRaise(tx: TransactionContext, id: string, least: number): MaybePromise<unknown> {
  return andThen(advanceMark(tx, id, least), () => advanceMark(tx, id + RAISED, least));
}

/** The values from `next` on that are below `end`. */
export interface Block {
  next: number;
  readonly end: number;
}

export interface Reservation extends Block {
  /** Whether the mark was below the least value that was asked for. */
  readonly hasSkipped: boolean;
}

/** The number of values to reserve, given the first one. */
export type SizeAt = (next: number, hasSkipped: boolean) => number;

/** Raises a mark to at least `least`, and then reserves as many values as `sizeAt` asks for. */
export function advanceMark(
  tx: TransactionContext,
  id: string,
  least: number,
  sizeAt: SizeAt = () => 0,
): MaybePromise<Reservation> {
  const marks = tx.table(SEQUENCES, SequenceMark, { onConflict: "fail" });
  return andThen(marks.get(id), (mark) => {
    const next = Math.max(mark?.next ?? least, least);
    const hasSkipped = next !== mark?.next;
    const end = next + sizeAt(next, hasSkipped);
    if (end !== mark?.next) marks.upsert({ id, next: end });
    return { next, end, hasSkipped };
  });
}

/** The rows that raise the stored marks to at least these values. */
export function raisedMarks(
  stored: readonly RecordBatch[],
  least: readonly { readonly id: string; readonly next: number }[],
): RecordBatch {
  const marks = new Map(Array.from(SequenceMark.each(stored), ({ id, next }) => [id, next]));
  return SequenceMark.toBatch(
    least.map(({ id, next }) => ({ id, next: Math.max(next, marks.get(id) ?? next) })),
  );
}

/** Restores the table of the marks, and lowers none (TB-27). @internal */
export async function restoreMarks(tx: TransactionContext, marks: RecordBatch): Promise<void> {
  await Promise.all(Array.from(SequenceMark.each([marks]), ({ id, next }) => advanceMark(tx, id, next)));
}

/** Makes the sequences of a restored table continue above those of the table that it replaces. @internal */
export async function carryMarks(
  tx: TransactionContext,
  replaced: TableRules,
  restored: TableRules,
): Promise<void> {
  for (const old of replaced.defaults) {
    const now = restored.defaults.find(({ column }) => column === old.column);
    if (old.kind !== "sequence" || now?.kind !== "sequence" || old.id === now.id) continue;
    const mark = await tx.table(SEQUENCES, SequenceMark).get(old.id);
    if (mark !== undefined) await advanceMark(tx, now.id, mark.next);
  }
}

/**
 * Checks the last commit of a program against the isolation rules, without asking either engine. The rows
 * that a commit has changed come from the tables before and after it, and the reads from its steps. Only
 * certain dependencies count, so a range has read just the rows that it returned.
 */
import type { RowChange, Run } from "./program.ts";

interface Rows {
  readonly table: string;
  /** Undefined if it may be any row. */
  readonly id: string | undefined;
}

interface Step extends Rows {
  readonly number: number;
  readonly text: string;
}

export interface Attempt {
  readonly begin: number;
  readonly end: number;
  readonly isolation: string;
  readonly steps: readonly Step[];
  /** The steps that may have written. */
  readonly writes: readonly (Step & { readonly policy: string })[];
  readonly hasCommitted: boolean;
  readonly ignoredTables: readonly string[];
  readonly changes: readonly RowChange[];
}

const WRITE = / (insert|upsert|update|delete\w*|write|drop|define|alter|ensure|append \[\S*) /;

/** The transactions that have tried to commit, in that order. */
export function attemptsOf(run: Run): Attempt[] {
  const all = run.steps.map((text, number) => ({
    number,
    text,
    table: text.split(" ")[1]!,
    // Each kind of key has the id as its only number, and a row has it first.
    id: text.match(/ (?:full|narrow|byOtherKey) \w* (?:get|insert|upsert|update|delete) \D*(\d+)/)?.[1],
  }));
  return all.flatMap(({ text, number: end }) => {
    const [, name, outcome] = text.match(/^(T\d) commit -> (.*)/) ?? [];
    if (name === undefined) return [];
    const begin = all.findLastIndex((step, i) => i < end && step.text.startsWith(`${name} begin`));
    const { isolation, onConflict } = JSON.parse(all[begin]!.text.split(" ")[2]!);
    const steps = all.slice(begin, end + 1).filter((step) => step.text.startsWith(name));
    const writes = steps
      .filter((step) => WRITE.test(step.text))
      .flatMap((step) =>
        / (upsert|append) \[/.test(step.text) ? idsIn(step).map((id) => ({ ...step, id })) : step,
      )
      .map((step) => ({
        ...step,
        policy: step.text.match(/ (?:full|narrow|byOtherKey) (\w+)/)?.[1] ?? onConflict,
      }));
    const hasCommitted = outcome!.startsWith("[");
    const ignoredTables = hasCommitted ? JSON.parse(outcome!) : [];
    return {
      begin,
      end,
      isolation,
      steps,
      writes,
      hasCommitted,
      ignoredTables,
      changes: run.changes.get(end) ?? [],
    };
  });
}

/** The tables in which both may have written the same row. */
export function contestedTables(own: Attempt, other: Attempt): string[] {
  // An append conflicts with any earlier write, and another key column writes the whole table (RW-9).
  const collide = (a: Step, b: Step) =>
    overlap(a, b) ||
    (a.table === b.table && (/ append \[/.test(a.text) || / byOtherKey /.test(a.text + b.text)));
  return own.writes.filter((a) => other.writes.some((b) => collide(a, b))).map(({ table }) => table);
}

/** Whether `own` has updated a row that `other` changed after the last `get` of that row (RW-11). */
export function updatesOutdatedRow(own: Attempt, other: Attempt): boolean {
  return own.writes.some((write) => {
    const read = own.steps.findLast(
      (step) => step.number < write.number && / get /.test(step.text) && overlap(step, write),
    );
    const isBetween = read !== undefined && read.number < other.end && other.end < write.number;
    return isBetween && / update /.test(write.text) && other.changes.some((row) => overlap(row, write));
  });
}

export function overlap(a: Rows, b: Rows): boolean {
  return a.table === b.table && (a.id === undefined || b.id === undefined || a.id === b.id);
}

/** The rule that the last attempt has broken by committing, if any. */
export function missedConflict(attempts: readonly Attempt[]): string | undefined {
  const last = attempts.at(-1);
  if (!last?.hasCommitted) return undefined;
  const committed = attempts.filter((each) => each.hasCommitted);
  const concurrent = committed.filter((each) => each !== last && each.end > last.begin);
  if (concurrent.some((other) => overwrites(last, other))) return "a lost update (RW-3 to RW-5)";
  if (
    concurrent.some((other) => changeSameRow(last, other)) &&
    concurrent.some((other) => precedes(last, other))
  )
    return "a resolved conflict with outdated reads (IS-5)";
  // A set also iterates over what is added meanwhile.
  const later = new Set(committed.filter((each) => precedes(last, each)));
  for (const one of later) for (const each of committed) if (precedes(one, each)) later.add(each);
  return later.has(last) ? "no serial order (IS-6)" : undefined;
}

/** Whether it has changed a row that `other` wrote after its baseline, without a policy that allows it. */
function overwrites(own: Attempt, other: Attempt): boolean {
  return own.changes.some((row) => {
    // A row that is written on top of a whole write sets the policy of both.
    const scope = replaces(own, row.table) ? { table: row.table, id: undefined } : row;
    const writes = own.writes.filter((write) => overlap(write, scope));
    // A change of the definition applies to the newest rows.
    if (writes.some(({ policy, text }) => /replace|append/.test(policy) || / alter /.test(text)))
      return false;
    const mayHaveMerged = other.writes.some(({ policy }) => policy === "append");
    // Under `ignore`, both engines compare single rows if the value was not a table yet.
    const isReplaced =
      replaces(other, row.table) && !mayHaveMerged && writes.every(({ policy }) => policy === "fail");
    return (
      baseline(own, row) < other.end &&
      other.changes.some((change) => (isReplaced ? change.table === row.table : overlap(change, scope)))
    );
  });
}

function replaces({ steps }: Attempt, table: string): boolean {
  const kept = steps.slice(steps.findLastIndex(({ text }) => text.includes(" rollback ")) + 1);
  return kept.some((step) => step.table === table && / (write .*|drop) -> (?!KHONSU)/.test(step.text));
}

/** The latest step that can be the baseline of a write (IS-4). */
function baseline(own: Attempt, row: RowChange): number {
  if (own.isolation !== "read-committed") return own.begin;
  if (!reads(own, { ...row, changesCount: false })) return own.end;
  const mayRead = (step: Step) =>
    step.table === row.table
      ? overlap(step, row) && !/ (upsert|delete|write) /.test(step.text)
      : / scan /.test(step.text);
  return own.steps.findLast(mayRead)!.number;
}

/** Whether `a` is before `b` in every serial order. Weaker levels count as blind writes at their commit. */
function precedes(a: Attempt, b: Attempt): boolean {
  const depends = (reader: Attempt, { changes }: Attempt) =>
    reader.isolation === "serializable" && changes.some((row) => reads(reader, row));
  return (
    (a !== b && a.begin < b.end && depends(a, b)) ||
    (a.end < b.begin && depends(b, a)) ||
    (a.end < b.end && changeSameRow(a, b))
  );
}

function changeSameRow(a: Attempt, b: Attempt): boolean {
  return a.changes.some((row) => b.changes.some((other) => overlap(row, other)));
}

/** Whether a step reads the committed row, before an own write can hide it (RW-1, RW-6). */
function reads({ steps, writes, end }: Attempt, row: RowChange): boolean {
  const written = writes.find((write) => overlap(write, row))?.number ?? end;
  return steps.some((step) => {
    const { text } = step;
    if (step.number > written || text.includes("-> KHONSU_")) return false;
    if (/ scan ->/.test(text)) return true;
    if (step.table !== row.table) return false;
    if (/ (count \w* {}|describe) ->/.test(text)) return row.changesCount;
    if (/ page /.test(text)) return idsIn(step).includes(row.id);
    return (
      / (read|readTable|rows) ->/.test(text) || (/ (get|insert|update) /.test(text) && step.id === row.id)
    );
  });
}

function idsIn({ text }: Step): string[] {
  return text.match(/(?<="id":)\d+/g) ?? [];
}

/** The differences from the previous engine that are intended. A program ends at the first one. */
import type { Shape } from "./operations.ts";
import type { Difference, Run } from "./program.ts";

const WRITE_CONFLICT = "KHONSU_WRITE_CONFLICT";
const SERIALIZATION_FAILURE = "KHONSU_SERIALIZATION_FAILURE";
const SCHEMA_MISMATCH = "KHONSU_SCHEMA_MISMATCH";
const CONFLICTS = [WRITE_CONFLICT, SERIALIZATION_FAILURE];

interface Facts extends Difference, Shape {
  /** Whether a step of the program matches. */
  has(pattern: RegExp): boolean;
  /** Whether the steps of the transaction that has committed last match, one in each line. */
  uses(pattern: RegExp): boolean;
  /** Whether that transaction writes a row whose write by a concurrent one was ignored. */
  readonly followsIgnoredWrite: boolean;
}

type Reasons = Readonly<Record<string, (facts: Facts) => boolean>>;

const IN_ANY_STEP: Reasons = {
  "a key that is deleted and written again keeps its position (RW-8)": ({ previous, current, step, has }) =>
    inAnyOrder(previous) === inAnyOrder(current) && !step.includes(" page ") && has(/ delete/),
  "deleting an absent row of a plain value gives it a key": ({ current, hasWholeWrites, has }) =>
    current === "KHONSU_KEY_COLUMN_DUPLICATE" && hasWholeWrites && has(/ delete/),
  "a table that is created again keeps the columns of all row types that wrote to it": ({
    previous,
    current,
    has,
  }) => has(/ drop ->/) && columnsIn(previous) !== columnsIn(current) && [previous, current].every(columnsIn),
  "a unique index is checked against the final rows": ({ previous, current, hasWholeWrites, uses }) =>
    previous === "KHONSU_CONSTRAINT_VIOLATED" &&
    current === "[]" &&
    uses(hasWholeWrites ? ROW_WRITE : / upsert \[.* (upsert|update|delete\w*) /s),
  "under read committed, ignore drops a row that an update has looked up below the own one": ({
    step,
    has,
  }) =>
    step === "watch" &&
    [/^T1 begin .*read-committed/, / narrow \w* upsert /, / narrow \w* update /, /^T1 commit -> \["/].every(
      has,
    ),
  "the previous engine missed an ensure that committed alone, or beside a write": ({
    step,
    current,
    isSerial,
    has,
  }) =>
    !isSerial &&
    has(/ ensure /) &&
    (step === "watch" ? has(/commit -> \["/) : step.includes("commit") && current !== "[]"),
};

const IN_A_CONCURRENT_COMMIT: Reasons = {
  "both engines abort, for different conflicts": ({ previous, current }) =>
    CONFLICTS.includes(previous) && CONFLICTS.includes(current),
  "the previous engine based a write on a lookup, and could lose an update (RW-11)": ({
    previous,
    current,
    hasWholeWrites,
    uses,
  }) =>
    uses(/read-committed/) &&
    (uses(/ (update|insert|deleteRange|has) /) || (hasWholeWrites && uses(/ (get|page|count|describe) /))) &&
    !isError(previous) &&
    (current === WRITE_CONFLICT || (uses(/ignore/) && !isError(current))),
  "reading an own row that lacks columns reads the committed row too": ({ current, uses }) =>
    current === SERIALIZATION_FAILURE && uses(/serializable.* narrow \w* upsert /s),
  "the previous engine forgot that a row was read back once it was written again (IS-5)": ({
    current,
    uses,
  }) =>
    current === WRITE_CONFLICT &&
    uses(
      /serializable.* (upsert|update|delete\w*) .* (update|deleteRange|(get|insert|page) .* (upsert|delete)) /s,
    ),
  "a write that was ignored conflicts with no later one": ({ step, previous, followsIgnoredWrite, uses }) =>
    (previous === WRITE_CONFLICT || (step.startsWith("committed") && uses(/append.* write /s))) &&
    followsIgnoredWrite,
  "a count of all rows does not conflict with updates": ({ previous, has }) =>
    previous === SERIALIZATION_FAILURE && has(/ count \w* {}/),
  "under read committed, has reads no rows, and a whole read not the own ones": ({
    previous,
    current,
    uses,
  }) =>
    (previous === WRITE_CONFLICT || (previous.startsWith('["') && current.length < previous.length)) &&
    uses(/read-committed.* (read|readTable|rows|scan|has) ->/s),
};

/** For programs with operations that the previous engine treats as reads or writes of the whole table. */
const WITH_WHOLE_TABLES: Reasons = {
  "rows conflict where the whole table did": ({ previous }) => CONFLICTS.includes(previous),
  "rows that do not fit are a conflict if the reads are outdated": ({ previous, current }) =>
    previous === SCHEMA_MISMATCH && current === SERIALIZATION_FAILURE,
  "the default key column gives way to a key that was declared meanwhile (TX-44)": ({
    previous,
    isDeclared,
    uses,
  }) => previous === SCHEMA_MISMATCH && isDeclared && uses(/ upsert \[/),
  "ignore decides for each row where it decided for the whole table": ({ uses }) => uses(/ignore/),
  "a deletion cannot append": ({ current, uses }) =>
    current === WRITE_CONFLICT && uses(/append/) && uses(/ delete/),
  "a later policy does not resolve the conflict of a row that was written with fail": ({ current, uses }) =>
    current === WRITE_CONFLICT && uses(/fail.*(replace|append)|(replace|append).*fail/s),
  "changes by different key columns conflict (RW-9)": ({ current, has }) =>
    current === WRITE_CONFLICT && has(/ byOtherKey \w* (insert|upsert|update|delete)/),
  "rows that are written along with a definition write the whole table": ({ current, isDeclared, has }) =>
    current === WRITE_CONFLICT && isDeclared && has(/ (define|alter|drop) |"isKeyed":false/),
};

const ROW_WRITE = / (upsert|update|delete\w*) /;

/** Undefined if the difference is a fault. */
export function reasonOf({ shape, steps, difference, hasDuplicates }: Run): string | undefined {
  const end = steps.findLastIndex((each) => /^T\d commit/.test(each));
  const { begin, own } = transactionAt(steps, end);
  const ignored = steps.flatMap((step, i) =>
    begin < i && i < end && /^T\d commit/.test(step)
      ? writesIn(transactionAt(steps, i).own).filter(({ table }) => step.includes(`"${table}"`))
      : [],
  );
  const facts: Facts = {
    ...shape,
    ...difference!,
    has: (pattern) => steps.some((each) => pattern.test(each)),
    uses: (pattern) => pattern.test(own.join("\n")),
    followsIgnoredWrite: writesIn(own).some((write) => ignored.some((other) => overlap(write, other))),
  };
  const isConcurrentCommit = !shape.isSerial && facts.step.includes("commit");
  const reasons = {
    ...IN_ANY_STEP,
    ...(isConcurrentCommit && IN_A_CONCURRENT_COMMIT),
    ...(isConcurrentCommit && (shape.hasFinerConflicts || shape.hasWholeWrites) && WITH_WHOLE_TABLES),
  };
  // An error without a code is shown with its stack.
  if (hasDuplicates || facts.current.includes("\n    at ")) return undefined;
  return Object.keys(reasons).find((reason) => reasons[reason]!(facts));
}

/** The steps of the transaction that commits in the step `end`, and the number of its first step. */
function transactionAt(steps: readonly string[], end: number): { begin: number; own: string[] } {
  const name = steps[end]?.slice(0, 2) ?? "";
  const begin = steps.findLastIndex((each, i) => i < end && each.startsWith(`${name} begin`));
  return { begin, own: steps.slice(begin, end + 1).filter((each) => each.startsWith(name)) };
}

interface Write {
  readonly table: string;
  /** Undefined if it may write any row. */
  readonly id: string | undefined;
}

function writesIn(steps: readonly string[]): Write[] {
  return steps
    .filter((step) =>
      / (insert|upsert|update|delete\w*|write|drop|define|alter|ensure|append \[\S*) /.test(step),
    )
    .map((step) => ({
      table: step.split(" ")[1]!,
      // Each kind of key has the id as its only number, and a row has it first.
      id: step.match(/ (?:full|narrow) \w* (?:insert|upsert|update|delete) \D*(\d+)/)?.[1],
    }));
}

function overlap(a: Write, b: Write): boolean {
  return a.table === b.table && (a.id === undefined || b.id === undefined || a.id === b.id);
}

function isError(outcome: string): boolean {
  return outcome.startsWith("KHONSU_");
}

function inAnyOrder(rows: string): string {
  return rows
    .split(/[{}[\]]/)
    .sort()
    .join();
}

/** The different lists of columns that the batches in a result have. */
function columnsIn(result: string): string {
  return [...new Set(result.match(/id,code[\w,]*/g))].join(" ");
}

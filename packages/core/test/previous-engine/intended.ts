/**
 * The differences from the previous engine that are intended. A program ends at the first one. No reason
 * excuses a commit in which `history.ts` finds a missed conflict.
 */
import { attemptsOf, contestedTables, missedConflict, overlap, updatesOutdatedRow } from "./history.ts";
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
  /** Whether it has a deletion, and has changed no row. */
  readonly deletesNothing: boolean;
  /** The tables in which it and a concurrent commit may have written the same row. */
  readonly contestedTables: readonly string[];
  /** The tables in which this engine has dropped a write of it. */
  readonly ignoredTables: readonly string[];
  readonly areAllWritesIgnored: boolean;
  /** Whether a transaction under read committed updated a row after an outdated `get`, and lost a write. */
  readonly hasIgnoredOutdatedUpdate: boolean;
  /** Whether a serializable transaction has counted all rows, and tried to commit. */
  readonly hasSerializableCount: boolean;
}

type Reasons = Readonly<Record<string, (facts: Facts) => boolean>>;

const IN_ANY_STEP: Reasons = {
  "a key that is deleted and written again keeps its position (RW-8)": ({ previous, current, step, has }) =>
    inAnyOrder(previous) === inAnyOrder(current) && !step.includes(" page ") && has(/ delete/),
  "a table that is created again has those of its former columns that the rows have written": ({
    previous,
    current,
    has,
  }) => has(/ drop ->/) && columnsIn(previous) !== columnsIn(current) && [previous, current].every(columnsIn),
  "a deletion of an absent row declares the table, like any write": ({ step, previous, current, has }) =>
    step.endsWith(" describe") &&
    previous.endsWith(",false]") &&
    current.endsWith(",true]") &&
    [/ drop ->/, / full \w* delete /].every(has),
  "a unique index is checked against the final rows": ({ previous, current, hasWholeWrites, uses }) =>
    previous === "KHONSU_CONSTRAINT_VIOLATED" &&
    current === "[]" &&
    uses(hasWholeWrites ? ROW_WRITE : / upsert .* (upsert|update|delete\w*) /s),
  "under read committed, ignore drops a row that an update has looked up below the own one": ({
    step,
    has,
  }) =>
    step === "watch" &&
    [/^T1 begin .*read-committed/, / narrow \w* upsert /, / narrow \w* update /, /^T1 commit -> \["/].every(
      has,
    ),
  "ignore drops an update after an outdated read, and only a watch shows it if no cell differs (RW-11)": ({
    step,
    previous,
    current,
    hasIgnoredOutdatedUpdate,
  }) => step === "watch" && current.length < previous.length && hasIgnoredOutdatedUpdate,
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
  "a conflict is reported before the duplicate key of an append": (facts) =>
    facts.previous === "KHONSU_KEY_COLUMN_DUPLICATE" &&
    facts.current === WRITE_CONFLICT &&
    facts.uses(/ append \[/) &&
    isDecidedByRows(facts),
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
  "a range reads back a deletion, which ignore must then keep (IS-5)": ({ previous, current, uses }) =>
    previous.startsWith('["') &&
    current === WRITE_CONFLICT &&
    uses(/serializable.* delete\w* .* (page|count) /s),
  "the count of a range reads back an own row, whose conflict is then not resolved (IS-5)": (facts) =>
    facts.current === WRITE_CONFLICT &&
    facts.uses(/serializable.* (upsert|update) .* count \w* {"/s) &&
    isDecidedByRows(facts),
  "a duplicate among the own rows is a violation, even if a count is outdated": ({
    previous,
    current,
    uses,
  }) =>
    previous === SERIALIZATION_FAILURE &&
    current === "KHONSU_CONSTRAINT_VIOLATED" &&
    uses(/read-committed/) &&
    uses(/ count /) &&
    uses(/ upsert {"id":(\d+),[^}]*("email":"[^"]*").* upsert {"id":(?!\1,)[^}]*\2/s),
  "no policy resolves the conflict of an inserted row (TB-6)": (facts) =>
    facts.current === WRITE_CONFLICT &&
    facts.uses(/ insert .* (update|upsert|delete\w*) /s) &&
    isDecidedByRows(facts),
  "a violation is a conflict if a refused write has read outdated rows (TB-6)": ({
    previous,
    current,
    uses,
  }) =>
    previous === "KHONSU_CONSTRAINT_VIOLATED" &&
    current === SERIALIZATION_FAILURE &&
    uses(/-> KHONSU_CONSTRAINT/),
  "a transaction that deletes only absent rows is certified as a reader": ({
    previous,
    current,
    deletesNothing,
  }) => previous === SERIALIZATION_FAILURE && current === "[]" && deletesNothing,
  "a write that was ignored conflicts with no later one": ({ step, previous, followsIgnoredWrite, uses }) =>
    (previous === WRITE_CONFLICT || (step.startsWith("committed") && uses(/append.* write /s))) &&
    followsIgnoredWrite,
  "a count of all rows does not conflict with updates": (facts) =>
    facts.previous === SERIALIZATION_FAILURE && facts.hasSerializableCount && isDecidedByRows(facts),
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
  "rows conflict where the whole table did": (facts) =>
    CONFLICTS.includes(facts.previous) && isDecidedByRows(facts),
  "rows that do not fit are a conflict if the reads are outdated": ({ previous, current }) =>
    previous === SCHEMA_MISMATCH && current === SERIALIZATION_FAILURE,
  "the default key column gives way to a key that was declared meanwhile (TX-44)": ({ previous, uses }) =>
    previous === SCHEMA_MISMATCH && uses(/ upsert \[/),
  "ignore decides for each row where it decided for the whole table": (facts) =>
    (facts.previous.startsWith('["') || facts.ignoredTables.length > 0) && isDecidedByRows(facts),
  "a deletion cannot append": ({ current, uses }) =>
    current === WRITE_CONFLICT && uses(/append/) && uses(/ delete/),
  "a later policy does not resolve the conflict of a row that was written with fail": ({ current, uses }) =>
    current === WRITE_CONFLICT && uses(/fail.*(replace|append)|(replace|append).*fail/s),
  "changes by different key columns conflict (RW-9)": ({ current, has }) =>
    current === WRITE_CONFLICT && has(/ byOtherKey \w* (insert|upsert|update|delete)/),
  "a conflict between key columns is resolved only if the reads are current (RW-9, IS-5)": ({
    current,
    contestedTables,
    uses,
  }) =>
    current === SERIALIZATION_FAILURE &&
    contestedTables.length > 0 &&
    uses(/serializable.*(replace|append).* byOtherKey \w* (insert|update|deleteRange) /s),
  "a transaction whose rows are all ignored after a declaration is certified as a reader": (facts) =>
    facts.previous === SERIALIZATION_FAILURE && facts.areAllWritesIgnored && facts.has(/"isKeyed":false/),
  "a row write after a batch is not resolved once the table has got a key (RW-23)": (facts) =>
    facts.current === WRITE_CONFLICT &&
    facts.has(/"isKeyed":false/) &&
    facts.uses(/serializable.* (upsert|append) \[.* (upsert {|update |delete)/s) &&
    isDecidedByRows(facts),
  "rows that are written along with a definition write the whole table": ({ current, has }) =>
    current === WRITE_CONFLICT && has(/ (define|alter|drop) |"isKeyed":false/),
};

const ROW_WRITE = / (upsert|update|delete\w*) /;

/** Undefined if the difference is a fault. */
export function reasonOf(run: Run): string | undefined {
  const { shape, steps, difference, hasDuplicates } = run;
  const attempts = attemptsOf(run);
  const { begin = 0, steps: own = [], writes = [], ignoredTables = [] } = attempts.at(-1) ?? {};
  const concurrent = attempts.slice(0, -1).filter(({ hasCommitted, end }) => hasCommitted && end > begin);
  const ignored = concurrent.flatMap((other) =>
    other.writes.filter(({ table }) => other.ignoredTables.includes(table)),
  );
  const facts: Facts = {
    ...shape,
    ...difference!,
    has: (pattern) => steps.some((each) => pattern.test(each)),
    uses: (pattern) => pattern.test(own.map(({ text }) => text).join("\n")),
    followsIgnoredWrite: writes.some((write) => ignored.some((other) => overlap(write, other))),
    contestedTables: concurrent.flatMap((other) => contestedTables(attempts.at(-1)!, other)),
    deletesNothing: attempts.at(-1)?.changes.length === 0 && writes.some(({ text }) => / delete /.test(text)),
    ignoredTables,
    areAllWritesIgnored: ignoredTables.length > 0 && attempts.at(-1)!.changes.length === 0,
    hasIgnoredOutdatedUpdate: attempts
      .filter((each) => each.isolation === "read-committed" && each.ignoredTables.length > 0)
      .some((each) => attempts.some((other) => updatesOutdatedRow(each, other))),
    hasSerializableCount: attempts.some(
      ({ isolation, steps }) =>
        isolation === "serializable" && steps.some(({ text }) => / count \w* {}/.test(text)),
    ),
  };
  const isConcurrentCommit = !shape.isSerial && facts.step.includes("commit");
  const reasons = {
    ...IN_ANY_STEP,
    ...(isConcurrentCommit && IN_A_CONCURRENT_COMMIT),
    ...(isConcurrentCommit && (shape.hasFinerConflicts || shape.hasWholeWrites) && WITH_WHOLE_TABLES),
  };
  // An error without a code is shown with its stack.
  if (hasDuplicates || facts.current.includes("\n    at ")) return undefined;
  if (missedConflict(attempts) !== undefined) return undefined;
  return Object.keys(reasons).find((reason) => reasons[reason]!(facts));
}

/** Whether this engine has refused or dropped writes only where a concurrent commit may have the same row. */
function isDecidedByRows({ current, contestedTables, ignoredTables, uses }: Facts): boolean {
  if (current === WRITE_CONFLICT) return contestedTables.length > 0;
  return ignoredTables.every((table) => contestedTables.includes(table) && uses(/ignore/));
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

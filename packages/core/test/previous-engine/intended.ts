/** The differences from the previous engine that are intended. A program ends at the first one. */
import type { Run } from "./program.ts";

const CONFLICTS = ["KHONSU_WRITE_CONFLICT", "KHONSU_SERIALIZATION_FAILURE"];

export function isIntended({ shape, steps, difference }: Run): boolean {
  const { step, previous, current } = difference!;
  const has = (pattern: RegExp) => steps.some((each) => pattern.test(each));
  // A key that a transaction deletes and writes again keeps its first position (RW-8).
  if (inAnyOrder(previous) === inAnyOrder(current) && !step.includes(" page ")) return has(/ delete/);
  // Deleting an absent row of a plain value gives it a key for the rest of the transaction.
  if (current === "KHONSU_KEY_COLUMN_DUPLICATE" && shape.hasWholeWrites) return has(/ delete/);
  if (shape.isSerial) return false;
  // Rows that are written to a dropped table keep its columns, and not only those of their row type.
  if (has(/ drop ->/) && columnsIn(previous) !== columnsIn(current) && [previous, current].every(columnsIn))
    return true;
  if (!step.includes("commit") && step !== "watch") return false;
  // The previous engine missed a committed `ensure` if no other transaction was open.
  if (has(/ ensure /)) return step !== "watch" || has(/commit -> \["/);
  if (step === "watch") return false;
  const transaction = steps.findLast((each) => /^T\d commit/.test(each))?.slice(0, 2) ?? "";
  const own = steps.slice(steps.findLastIndex((each) => each.startsWith(`${transaction} begin`)));
  const uses = (word: string) => own.some((each) => each.startsWith(transaction) && each.includes(word));
  // The previous engine based a write on a lookup that returned no row, and could lose an update (RW-11).
  // Of a value that is no table by their key, reads of some rows are such lookups too.
  const lookups = [
    "update",
    "insert",
    "deleteRange",
    "has",
    ...(shape.hasWholeWrites ? ["get", "page", "count"] : []),
  ];
  const hasLookup = lookups.some((name) => uses(` ${name} `)) && uses("read-committed");
  if (hasLookup && previous === "[]" && (current === "KHONSU_WRITE_CONFLICT" || uses("ignore"))) return true;
  // Reading an own row that lacks columns reads the committed row too.
  if (
    current === "KHONSU_SERIALIZATION_FAILURE" &&
    uses(" narrow ") &&
    uses(" upsert ") &&
    uses("serializable")
  )
    return true;
  if (!shape.hasFinerConflicts && !shape.hasWholeWrites) {
    // A count of all rows does not conflict with updates.
    if (previous === "KHONSU_SERIALIZATION_FAILURE") return has(/ count \w* {}/);
    // Under read committed, a read of all rows does not read those that the transaction has written.
    // `has` reads none.
    const wasIgnored = uses("ignore") && previous.startsWith('["') && current.length < previous.length;
    return (
      (previous === "KHONSU_WRITE_CONFLICT" || wasIgnored) &&
      uses("read-committed") &&
      own.some((each) => WHOLE_READ.test(each))
    );
  }
  if (CONFLICTS.includes(previous)) return true;
  // Rows that do not fit are a conflict if the transaction's reads are outdated.
  if (previous === "KHONSU_SCHEMA_MISMATCH" && current === "KHONSU_SERIALIZATION_FAILURE") return true;
  // The policy decides for each row where it decided for the whole table, and a deletion cannot append.
  if (uses("ignore")) return true;
  if (current !== "KHONSU_WRITE_CONFLICT") return false;
  // Rows that are written along with a definition write the whole table.
  return (
    (uses("append") && uses(" delete")) || (shape.isDeclared && has(/ (define|alter|drop) |"isKeyed":false/))
  );
}

const WHOLE_READ = / (read|readTable|rows|scan|has) ->/;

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

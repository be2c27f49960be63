/**
 * The functions that a change calls in place of those whose results would differ from PostgreSQL's (SQ-27).
 * Each gives PostgreSQL's result, or fails with a message that says what to write instead.
 */
import { quotedName, quotedText } from "./quote.ts";

/** Every database of the engine has this schema, whichever one a statement uses. */
export const MACRO_SCHEMA: readonly string[] = ["memory", "main"];

/** `a / b` */
export const DIVIDE = "khonsu:divide";
/** A text and the `n` of its cast to `varchar(n)`. */
export const WITHIN_LENGTH = "khonsu:within_length";

const MARK = "khonsu refuses: ";

const pathOf = (name: string): string => [...MACRO_SCHEMA, name].map(quotedName).join(".");

/**
 * An expression that fails unless all conditions are false. It fails in a cast, since `error` is volatile:
 * TRY would not accept it, and the engine would join tables less well.
 *
 * @param refusals pairs of a condition and the expression for its message
 */
function unless(refusals: readonly (readonly [string, string])[], value: string): string {
  const cases = refusals.map(([condition, message]) => `WHEN ${condition} THEN '${MARK}' || ${message}`);
  return `CASE WHEN (CASE ${cases.join(" ")} ELSE 'true' END)::BOOLEAN THEN ${value} END`;
}

const quotient = (problem: string): string => `a || ' / ' || b || ${quotedText(problem)}`;
const BY_ZERO = ["b = 0", quotient(" is a division by zero. Divide by nullif(b, 0) to get null.")] as const;
const FLOATING = "a::float8 / b for a floating-point quotient.";
const INEXACT = quotient(` has no exact quotient. Write a // b to drop the remainder, or ${FLOATING}`);
const TOO_LONG = quotient(` has no exact quotient of at most 15 digits and 10 places. Write ${FLOATING}`);
/** The engine divides decimals as doubles, of which 15 digits are reliable. */
const DECIMAL_QUOTIENT = "TRY_CAST(printf('%.15g', a / b) AS DECIMAL(38, 10))";

/** In HAVING, the engine would take `"khonsu:pair".dividend` for the column of a table. */
const OPERANDS = `struct_extract("khonsu:pair", 'dividend'), struct_extract("khonsu:pair", 'divisor')`;

/**
 * The first two parameters of the inner macro only choose its form, since a parameter with a type casts its
 * value. The lambda evaluates each operand once.
 */
export const MACROS: string = `
  CREATE MACRO ${pathOf("khonsu:quotient")}
    (x HUGEINT, y HUGEINT, a, b) AS ${unless([BY_ZERO, ["a % b <> 0", INEXACT]], "a // b")},
    (x DECIMAL, y DECIMAL, a, b) AS
      ${unless([BY_ZERO, [`TRY(${DECIMAL_QUOTIENT} * b = a) IS NOT TRUE`, TOO_LONG]], DECIMAL_QUOTIENT)},
    (x, y, a, b) AS ${unless([BY_ZERO], "a / b")};
  CREATE MACRO ${pathOf(DIVIDE)}(a, b) AS list_transform(
    [struct_pack(dividend := a, divisor := b)],
    lambda "khonsu:pair": ${pathOf("khonsu:quotient")}(${OPERANDS}, ${OPERANDS}))[1];
  CREATE MACRO ${pathOf(WITHIN_LENGTH)}(a, n) AS list_transform([a], lambda "khonsu:text": ${unless(
    [
      [
        'length("khonsu:text") > n',
        "'A text is too long for its cast to varchar(' || n || '). Cut it with left(value, ' || n || ').'",
      ],
    ],
    '"khonsu:text"',
  )})[1];`;

/** The message of a macro within the engine's error for its cast; undefined for any other error. */
export function macroRefusalIn(error: string): string | undefined {
  return new RegExp(`^Could not convert string '${MARK}(.*)' to BOOL`, "s").exec(error)?.[1];
}

/** `@khonsu/sql/internal`: what only the packages of Khonsu use. It may change in any release. */

export { conditionText, defaultText, referenceText } from "./tables/rule-text.ts";
export { announcesDump, type ColumnsOf, withDumpLiterals } from "./text/dump-literals.ts";
export { splitStatements, withoutComments } from "./text/statements.ts";

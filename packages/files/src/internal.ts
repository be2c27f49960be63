/** `@khonsu/files/internal`: what only the packages of Khonsu use. It may change in any release. */
export { fileFailure } from "./file-error.ts";
export { jsonRows } from "./json/json-read.ts";
export { type BatchesInput, batchesInput, type RowsInput, wholeInput } from "./read-whole.ts";
export { isHidden, type ListedFile, listFiles } from "./source/list-files.ts";
export { partitionOf } from "./source/partitions.ts";
export { readListed } from "./source/read-files.ts";
export { formatOf, STANDARD, STDIN_NAME } from "./source/read-input.ts";
export type { LocationOf } from "./text/row-lines.ts";
export type { TargetTable } from "./text/text-options.ts";
export { ambiguityIn, matchNames, sameNames, withColumns } from "./values/column-names.ts";
export { createReplacement, writeFile } from "./write-file.ts";
export { print } from "./write-output.ts";

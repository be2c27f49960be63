/** `@khonsu/files/internal`: what only the packages of Khonsu use. It may change in any release. */
export { fileFailure } from "./file-error.ts";
export { jsonRows } from "./json/json-read.ts";
export { type BatchesInput, type BatchesOptions, batchesInput, wholeInput } from "./read-whole.ts";
export { isHidden, type ListedFile, listFiles } from "./source/list-files.ts";
export { type Partition, partitionOf } from "./source/partitions.ts";
export { readListed } from "./source/read-files.ts";
export { delimiterOf, formatOf, STANDARD, STDIN_NAME } from "./source/read-input.ts";
export type { LocationOf } from "./text/row-lines.ts";
export type { TargetTable } from "./text/text-options.ts";
export { ambiguityIn, matchNames, sameNames, withColumns } from "./values/column-names.ts";
export { createReplacement } from "./write-file.ts";
export { outputFormat, print, type Terminal } from "./write-output.ts";

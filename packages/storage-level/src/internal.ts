/** `@khonsu/storage-level/internal`: what only the packages of Khonsu use. It may change in any release. */
export { makeDirectory, syncDirectory } from "./journal/durable-file.ts";
export { FreeSpace } from "./node/free-space.ts";

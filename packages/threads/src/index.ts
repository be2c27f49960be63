/**
 * `@khonsu/threads`: one store for all worker threads of a process.
 *
 * Start at `shared-khonsu.ts`. Each thread runs the embedded store as a replica (`replica/`). All share one
 * commit log (`log/`), whose entries `codec/` writes and reads.
 */
export { ThreadsError, type ThreadsErrorCode } from "./errors.ts";
export type { JoinOptions, SharedHandle, SharedOpenOptions } from "./handle.ts";
export { SharedKhonsu } from "./shared-khonsu.ts";

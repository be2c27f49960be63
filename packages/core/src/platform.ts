/**
 * `@khonsu/core/platform`: what the client of an app needs of this package. Bundlers put all that an entry
 * point imports into a page's first download, so this one must not import Arrow. It may change in any
 * release.
 */

export { backoff, systemRuntime } from "./runtime.ts";
export { refuseUnknownOptions } from "./unknown-options.ts";
export { isDate, isFloat32Array, isRecordBatch, isTable, isUint8Array } from "./value-kinds.ts";

// The history format: its types, and functions to read, write and convert it.
export { describeMicroOp, describeOperation } from "./describe.ts";
export { HistoryError } from "./history-error.ts";
export {
  type Chunks,
  detectFormat,
  FORMATS,
  type Format,
  readHistory,
  readHistoryFile,
  writeHistory,
} from "./history-file.ts";
export { HISTORY_VERSION, readJsonLines, writeJsonLines } from "./jsonl.ts";
export type {
  History,
  Key,
  MicroOp,
  Observed,
  Operation,
  OperationStatus,
  ScanRange,
  Value,
} from "./operation.ts";
export { parseOperation } from "./parse-operation.ts";

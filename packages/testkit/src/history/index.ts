// The types of the history format.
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

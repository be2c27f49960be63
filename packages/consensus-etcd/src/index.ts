/**
 * `@khonsu/consensus-etcd`: the replicated logs of a cluster in etcd.
 *
 * `EtcdLogs` opens the log of each group, over an `EtcdClient`. `docs/internals/spec/etcd-log.md` numbers the
 * invariants of the logs.
 */
export type { EtcdTls } from "./client/endpoint.ts";
export type { Change, Etcd, EtcdSpace, Range, Txn, WatchedRange } from "./client/etcd.ts";
export { EtcdClient, type EtcdClientOptions } from "./client/etcd-client.ts";
export { EtcdError, type EtcdErrorCode } from "./errors.ts";
export { EtcdLogs, type EtcdLogsOptions } from "./etcd-logs.ts";
export type {
  DeleteRangeResponse,
  KeyValue,
  PutResponse,
  RangeResponse,
  ResponseHeader,
  ResponseOp,
  TxnResponse,
} from "./gen/etcdserverpb/rpc_pb.ts";
export type { CheckpointLimits } from "./log/checkpointing.ts";
export type { EtcdLog, EtcdLogReport, LogLimits } from "./log/etcd-log.ts";
export type { GroupRecord, Named } from "./log/keys.ts";

/**
 * The etcd operations that the logs need. `EtcdClient` implements them over the network. Tests pass an
 * implementation that deliberately drops responses.
 *
 * Every call rejects with an `EtcdError`. After `KHONSU_ETCD_UNREACHABLE` and `KHONSU_ETCD_NO_SPACE` the
 * request may have been executed, or may still be executed later.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import {
  Compare_CompareResult,
  Compare_CompareTarget,
  type CompareSchema,
  type KeyValue,
  type RangeRequestSchema,
  type RangeResponse,
  type RequestOpSchema,
  type TxnRequestSchema,
  type TxnResponse,
} from "../gen/etcdserverpb/rpc_pb.ts";

export type Range = MessageInitShape<typeof RangeRequestSchema>;
export type Txn = MessageInitShape<typeof TxnRequestSchema>;
export type Compare = MessageInitShape<typeof CompareSchema>;
export type EtcdOperation = MessageInitShape<typeof RequestOpSchema>;

export interface WatchedRange {
  readonly key: Uint8Array;
  readonly end: Uint8Array;
  /** Whether deletions are reported too. */
  readonly withDeletions: boolean;
}

/** A change to a key. After a deletion, `kv` has only the key and the revision of the deletion. */
export interface Change {
  readonly kv: KeyValue;
  readonly isDeleted: boolean;
}

/** The database of one etcd member. */
export interface EtcdSpace {
  /** The size of its file, which counts against the quota. */
  readonly bytes: number;
  /** The part of it that is not free for new data. */
  readonly usedBytes: number;
  /** Undefined if etcd does not report it. */
  readonly quotaBytes: number | undefined;
  /** Whether the NOSPACE alarm is raised, so that etcd rejects writes. */
  readonly isFull: boolean;
}

export interface Etcd {
  /** Linearizable, unless the request says otherwise. */
  range(request: Range): Promise<RangeResponse>;
  txn(request: Txn): Promise<TxnResponse>;
  /** Discards the revisions before `revision`. */
  compact(revision: bigint): Promise<void>;
  /** Resolves with the id of a new lease. */
  grantLease(seconds: number): Promise<bigint>;
  /** Resolves with the lease's remaining time in seconds; 0 if it has expired. */
  keepAlive(lease: bigint): Promise<number>;
  revokeLease(lease: bigint): Promise<void>;
  /**
   * Yields changes to the ranges from now on. Yields an empty list first, once the watch is set up: a read
   * that begins after it misses nothing. Ends if the watch breaks, including when etcd cancels it for being
   * too slow.
   */
  watch(ranges: readonly WatchedRange[], signal: AbortSignal): AsyncIterable<readonly Change[]>;
  /** Without this method the logs learn of the quota only when a write is rejected. */
  space?(): Promise<EtcdSpace>;
  close(): void;
}

export function compareModified(key: Uint8Array, revision: bigint): Compare {
  const targetUnion = { case: "modRevision", value: revision } as const;
  return { result: Compare_CompareResult.EQUAL, target: Compare_CompareTarget.MOD, key, targetUnion };
}

export function comparePresent(key: Uint8Array): Compare {
  const targetUnion = { case: "createRevision", value: 0n } as const;
  return { result: Compare_CompareResult.GREATER, target: Compare_CompareTarget.CREATE, key, targetUnion };
}

/** Holds if the key does not exist. Its revision is then 0. */
export function compareAbsent(key: Uint8Array): Compare {
  return compareModified(key, 0n);
}

export function put(key: Uint8Array, value: Uint8Array, lease = 0n): EtcdOperation {
  return { request: { case: "requestPut", value: { key, value, lease } } };
}

export function rangeOf(value: Range): EtcdOperation {
  return { request: { case: "requestRange", value } };
}

export function remove(key: Uint8Array, rangeEnd: Uint8Array): EtcdOperation {
  return { request: { case: "requestDeleteRange", value: { key, rangeEnd } } };
}

/** The keys that an operation of a transaction has read. */
export function readBy({ responses }: TxnResponse, index: number): readonly KeyValue[] {
  const response = responses[index]?.response;
  return response?.case === "responseRange" ? response.value.kvs : [];
}

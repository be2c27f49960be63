/** The record that points to a group's newest checkpoint, stored as JSON in etcd. */
import type { KeyValue } from "../gen/etcdserverpb/rpc_pb.ts";
import type { Position } from "./applier.ts";
import { decodeJson, encodeJson } from "./json.ts";

export interface CheckpointRecord {
  /** The last entry that the checkpoint includes, and its revision. */
  readonly entry: number;
  readonly revision: string;
  /** The first entry that is retained with the checkpoint. */
  readonly first: number;
  /** The index of the last command that it includes. */
  readonly applied: number;
  /** The name under which its pieces are stored. */
  readonly image: string;
  readonly pieces: number;
  readonly bytes: number;
  /** The length of the application's data. The remaining bytes come from `Applier.save`. */
  readonly imageBytes: number;
  readonly crc32: number;
}

export function decodeRecord({ value }: KeyValue): CheckpointRecord {
  return decodeJson<CheckpointRecord>("checkpoint", value);
}

export function encodeRecord(record: CheckpointRecord): Uint8Array {
  return encodeJson(record);
}

export function positionOf({ entry, revision }: CheckpointRecord): Position {
  return { number: entry, revision: BigInt(revision) };
}

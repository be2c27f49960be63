/** Encodes and decodes the entries of a group's log in etcd, which `proto/khonsu/etcd/v1` describes. */
import { type Codec, encode, WireReader } from "@khonsu/cluster/wire";
import { EtcdError } from "../errors.ts";
import { LogEntry } from "./gen/log.ts";

export type { LogEntry };

/**
 * The maximum number of bytes that an entry adds to its commands, apart from `COMMAND_OVERHEAD` for each of
 * them.
 */
export const ENTRY_OVERHEAD = 64;
export const COMMAND_OVERHEAD = 8;

export function encodeEntry(entry: LogEntry): Uint8Array {
  return encode(LogEntry, entry);
}

/** @throws EtcdError `KHONSU_LOG_DIVERGED` */
export function decodeEntry(bytes: Uint8Array): LogEntry {
  return decodeWith("entry of a log", LogEntry, bytes);
}

/** @throws EtcdError `KHONSU_LOG_DIVERGED` */
export function decodeWith<T>(what: string, codec: Codec<T>, bytes: Uint8Array): T {
  const fail = (why: string, cause?: unknown) =>
    new EtcdError("KHONSU_LOG_DIVERGED", `etcd holds no ${what} that this version can read: ${why}`, cause);
  return codec.read(new WireReader(bytes, fail, fail));
}

/**
 * An entry of a group's log in etcd: the commands of one writer, in order. An entry that is too large for a
 * request of etcd cannot be written, so a large command is cut, and its pieces lie in consecutive entries of
 * its writer. `docs/internals/spec/etcd-log.md` describes the bytes.
 */
import {
  bool,
  type Codec,
  presentBytes,
  record,
  repeated,
  string,
  uint,
  WireReader,
  WireWriter,
} from "@khonsu/cluster/wire";
import { EtcdError } from "../errors.ts";

export interface LogEntry {
  /** A name that is drawn each time a replica opens. */
  readonly writer: string;
  /** Counts the entries of the writer, from 1. */
  readonly number: number;
  readonly commands: readonly Uint8Array[];
  /** Whether the first of `commands` continues the last one of the writer's entry before. */
  readonly isContinued: boolean;
  /** Whether the last of `commands` goes on in the writer's next entry. */
  readonly isCut: boolean;
}

const codec = record<LogEntry>("log entry", {
  writer: string(1),
  number: uint(2),
  commands: repeated(presentBytes(3)),
  isContinued: bool(4),
  isCut: bool(5),
});

/** The most bytes that an entry adds to its commands, apart from `COMMAND_OVERHEAD` for each of them. */
export const ENTRY_OVERHEAD = 64;
export const COMMAND_OVERHEAD = 8;

export function encodeEntry(entry: LogEntry): Uint8Array {
  return encodeWith(codec, entry);
}

/** @throws EtcdError `KHONSU_LOG_DIVERGED` */
export function decodeEntry(bytes: Uint8Array): LogEntry {
  return decodeWith("entry of a log", codec, bytes);
}

export function encodeWith<T>(codecOf: Codec<T>, value: T): Uint8Array {
  const writer = new WireWriter(256);
  codecOf.write(writer, value);
  return writer.finish();
}

/** @throws EtcdError `KHONSU_LOG_DIVERGED` */
export function decodeWith<T>(what: string, codecOf: Codec<T>, bytes: Uint8Array): T {
  const fail = (why: string, cause?: unknown) =>
    new EtcdError("KHONSU_LOG_DIVERGED", `etcd holds no ${what} that this version can read: ${why}`, cause);
  return codecOf.read(new WireReader(bytes, fail, fail));
}

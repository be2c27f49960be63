/**
 * An entry of a group's log in etcd: the commands of one writer, in order. An entry must fit into one etcd
 * request, so a large command is split and its pieces are stored in consecutive entries of its writer.
 * `docs/internals/spec/etcd-log.md` describes the encoding.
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
  /** A random name, generated each time a replica opens. */
  readonly writer: string;
  /** The writer's sequence number for the entry, starting at 1. */
  readonly number: number;
  readonly commands: readonly Uint8Array[];
  /** Whether the first of `commands` continues the last one of the writer's previous entry. */
  readonly isContinued: boolean;
  /** Whether the last of `commands` continues in the writer's next entry. */
  readonly isCut: boolean;
}

const codec = record<LogEntry>("log entry", {
  writer: string(1),
  number: uint(2),
  commands: repeated(presentBytes(3)),
  isContinued: bool(4),
  isCut: bool(5),
});

/**
 * The maximum number of bytes that an entry adds to its commands, apart from `COMMAND_OVERHEAD` for each of
 * them.
 */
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

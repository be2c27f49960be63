/**
 * `@khonsu/cluster/wire`: the encoding of messages, in protobuf's format.
 *
 * `protobuf/codec.ts` describes a message once for both directions, on top of a writer and a reader. The
 * cluster's own codecs are generated from `proto/khonsu` into the `gen/` of the folder that uses them, and
 * call the functions in its `hooks/`.
 */

export { varintSize, writeVarint } from "@khonsu/core/internal";
export { ByteQueue } from "./protobuf/byte-queue.ts";
export {
  append,
  bool,
  bytes,
  type Codec,
  checked,
  constant,
  empty,
  enumeration,
  type Field,
  type Fields,
  fixed32,
  fixed64,
  fixed64s,
  list,
  mapped,
  NO_ITEMS,
  nested,
  oneOf,
  optional,
  presentBytes,
  presentString,
  presentUint,
  record,
  repeated,
  required,
  single,
  string,
  type Tagged,
  uint,
  uint32,
  uint32s,
  uints,
  union,
  writeNested,
  writeWithRows,
} from "./protobuf/codec.ts";
export { type OnMalformed, WireReader } from "./protobuf/wire-reader.ts";
export {
  FIXED32,
  FIXED64,
  LENGTH_DELIMITED,
  VARINT,
  WireWriter,
} from "./protobuf/wire-writer.ts";

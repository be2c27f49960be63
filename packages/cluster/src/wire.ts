/**
 * `@khonsu/cluster/wire`: the encoding of messages, in protobuf's format, for Khonsu's other packages.
 *
 * Codecs are generated from `proto/khonsu` into the `gen/` of the folder that uses them. They call the
 * functions of `protobuf/fields.ts`, and those in the `hooks/` beside them.
 */

export { varintSize, writeVarint } from "@khonsu/core/internal";
export { ByteQueue } from "./protobuf/byte-queue.ts";
export {
  append,
  type Codec,
  encode,
  type Mutable,
  NO_BYTES,
  NO_ITEMS,
  once,
  readEnum,
  readFixed64s,
  readUint32s,
  readUints,
  writeEnum,
  writeFixed64s,
  writeNested,
  writePacked,
  writeWithRows,
} from "./protobuf/fields.ts";
export { WireReader } from "./protobuf/wire-reader.ts";
export { FIXED32, LENGTH_DELIMITED, WireWriter } from "./protobuf/wire-writer.ts";

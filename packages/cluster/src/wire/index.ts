/**
 * `@khonsu/cluster/wire`: the encoding of messages, in protobuf's format.
 *
 * `codec.ts` describes a message once for both directions, on top of `wire-writer.ts` and `wire-reader.ts`.
 * The messages of a shard are described in the files called `…-codec.ts`. The codecs of messages that each
 * commit sends are hand-written, because they then take half the time.
 */

export { ByteQueue } from "./byte-queue.ts";
export type { Tagged } from "./codec.ts";
export * from "./codec.ts";
export { type OnMalformed, WireReader } from "./wire-reader.ts";
export {
  FIXED32,
  FIXED64,
  LENGTH_DELIMITED,
  VARINT,
  varintSize,
  WireWriter,
  writeVarint,
} from "./wire-writer.ts";

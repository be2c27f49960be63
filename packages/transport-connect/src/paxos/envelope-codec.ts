/**
 * Encodes and decodes the messages between replicas (`proto/khonsu/paxos/v1`). Unknown fields are errors
 * (WIRE-11). Decoding checks only the form. The replica checks the content, such as the range of a slot or
 * the checksum of an entry.
 */
import { encode } from "@khonsu/cluster/wire";
import type { Envelope } from "@khonsu/paxos";
import { readerOf } from "../wire/malformed.ts";
import { Envelope as EnvelopeCodec } from "./gen/message.ts";

/** The bytes of an envelope, with copies of its commands. They do not change afterwards. */
export function encodeEnvelope(envelope: Envelope): Uint8Array {
  return encode(EnvelopeCodec, envelope);
}

/**
 * Reads an envelope. Commands are copies. Chunks of a checkpoint are views of `data`, which must not change
 * afterwards.
 *
 * @throws TransportError `KHONSU_FRAME_MALFORMED` for bytes that `encodeEnvelope` of this version does not
 *   write
 */
export function decodeEnvelope(data: Uint8Array): Envelope {
  // The generated type has plain numbers where that of Paxos has branded ones, such as `Slot`.
  return EnvelopeCodec.read(readerOf(data)) as Envelope;
}

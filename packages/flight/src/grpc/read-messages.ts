/**
 * Splits the bytes of a gRPC stream into messages. Each is prefixed with a one-byte compression flag and a
 * four-byte length.
 */
import { FlightError, invalid, unsupported } from "../flight-error.ts";

export const PREFIX_BYTES = 5;
/** Arrow's buffers begin at multiples of this. */
const ALIGNMENT = 8;

/**
 * Each message has its own buffer, which ends at a multiple of 8. The body of a FlightData is the last part
 * of its message, so that its buffers are aligned without another copy.
 *
 * @param bytesMax the maximum message size; a larger message is rejected before it is received
 * @throws FlightError `KHONSU_FRAME_TOO_LARGE`, `KHONSU_FLIGHT_INVALID`, `KHONSU_FLIGHT_UNSUPPORTED`
 */
export async function* readMessages(
  chunks: AsyncIterable<Uint8Array>,
  bytesMax: number,
): AsyncGenerator<Uint8Array, void, undefined> {
  const prefix = new Uint8Array(PREFIX_BYTES);
  let message: Uint8Array | undefined;
  /** How many bytes of the prefix, or of the message, have arrived. */
  let held = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const target = message ?? prefix;
      const part = chunk.subarray(at, at + target.length - held);
      target.set(part, held);
      held += part.length;
      at += part.length;
      if (held < target.length) break;
      held = 0;
      if (message === undefined) {
        message = room(lengthOf(prefix, bytesMax));
        if (message.length > 0) continue;
      }
      yield message;
      message = undefined;
    }
  }
  if (held > 0 || message !== undefined) throw invalid("its last message is cut short");
}

function lengthOf(prefix: Uint8Array, bytesMax: number): number {
  if (prefix[0] === 1) throw unsupported("its messages are compressed as a whole, and identity was offered");
  if (prefix[0] !== 0) throw invalid("it is no gRPC message");
  const length = new DataView(prefix.buffer).getUint32(1);
  if (length <= bytesMax) return length;
  throw new FlightError(
    "KHONSU_FRAME_TOO_LARGE",
    `Cannot take a message of ${length} bytes: the limit is ${bytesMax}; send smaller batches`,
  );
}

function room(length: number): Uint8Array {
  const start = (ALIGNMENT - (length % ALIGNMENT)) % ALIGNMENT;
  // The memory need not be cleared, since a message is passed on only when it is complete.
  return Buffer.allocUnsafeSlow(start + length).subarray(start);
}

/**
 * Writes `FlightData` messages without copying their bodies, and reads them with the validation of
 * `@khonsu/core`.
 */

import { fromBinary } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { messageOf } from "@khonsu/core/errors";
import { type Decompress, openMessage, type StreamMessage } from "@khonsu/core/values";
import { invalid } from "../flight-error.ts";
import { type FlightData, FlightDataSchema } from "../gen/arrow/flight/protocol/flight_pb.ts";
import type { ArrowMessage } from "./batch-encoder.ts";

const HEADER = FlightDataSchema.field.dataHeader.number;
const METADATA = FlightDataSchema.field.appMetadata.number;
const BODY = FlightDataSchema.field.dataBody.number;

/** The pieces of a FlightData. */
export function encodeFlightData(
  { header, body, bodyBytes }: ArrowMessage,
  metadata?: Uint8Array,
): readonly ArrayBufferView[] {
  const writer = new BinaryWriter().tag(HEADER, WireType.LengthDelimited).bytes(header);
  if (metadata !== undefined) writer.tag(METADATA, WireType.LengthDelimited).bytes(metadata);
  if (bodyBytes > 0) writer.tag(BODY, WireType.LengthDelimited).uint32(bodyBytes);
  return [writer.finish(), ...body];
}

export function decodeFlightData(message: Uint8Array): FlightData {
  try {
    return fromBinary(FlightDataSchema, message, { readUnknownFields: false });
  } catch (error) {
    throw invalid("a message is not a FlightData", error);
  }
}

/**
 * The validated Arrow messages of a stream. Messages with only application metadata are skipped.
 *
 * @throws FlightError `KHONSU_FLIGHT_INVALID`
 */
export async function* arrowMessages(
  stream: AsyncIterable<FlightData>,
  decompress: Decompress,
): AsyncGenerator<StreamMessage, void, undefined> {
  let isFirst = true;
  for await (const { dataHeader, dataBody } of stream) {
    if (dataHeader.length === 0 && dataBody.length === 0) continue;
    yield opened(dataHeader, dataBody, decompress, isFirst);
    isFirst = false;
  }
}

function opened(
  header: Uint8Array,
  body: Uint8Array,
  decompress: Decompress,
  isFirst: boolean,
): StreamMessage {
  try {
    const message = openMessage(header, body, decompress);
    if (message.isSchema !== isFirst) throw new Error("its schema does not come first");
    return message;
  } catch (error) {
    throw invalid(`the stream is not Arrow data: ${messageOf(error)}`, error);
  }
}

/** Turns tables into FlightData and back, using the bytes of apache-arrow's own streams. */
import { create } from "@bufbuild/protobuf";
import { batchForIpc } from "@khonsu/core/internal";
import { Message, Table, tableFromIPC, tableToIPC } from "apache-arrow";
import {
  type FlightData,
  FlightDataSchema,
  type FlightDescriptor,
  FlightDescriptor_DescriptorType,
  FlightDescriptorSchema,
} from "../src/gen/arrow/flight/protocol/flight_pb.ts";

const CONTINUATION = 0xffff_ffff;

export function pathOf(...path: string[]): FlightDescriptor {
  return create(FlightDescriptorSchema, { type: FlightDescriptor_DescriptorType.PATH, path });
}

export function toFlightData(table: Table, flightDescriptor: FlightDescriptor): FlightData[] {
  // The writer applies the offset of a sliced column of views twice, and so leaves out rows.
  const batches = table.batches.map((batch) => (batch.numRows === 0 ? batch : batchForIpc(batch)));
  const bytes = tableToIPC(new Table(table.schema, batches), "stream");
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const messages: FlightData[] = [];
  for (let at = 0; ;) {
    const length = view.getUint32(at + 4, true);
    if (length === 0) return messages;
    const dataHeader = bytes.subarray(at + 8, at + 8 + length);
    at += 8 + length;
    const bodyLength = Number(Message.decode(dataHeader).bodyLength);
    const dataBody = bytes.subarray(at, at + bodyLength);
    at += bodyLength;
    const first = messages.length === 0 ? { flightDescriptor } : {};
    messages.push(create(FlightDataSchema, { ...first, dataHeader, dataBody }));
  }
}

export function toTable(messages: readonly FlightData[]): Table {
  const pieces = messages.flatMap(({ dataBody, dataHeader }) => {
    const head = Buffer.alloc(8);
    head.writeUInt32LE(CONTINUATION);
    head.writeUInt32LE(dataHeader.length, 4);
    return [head, dataHeader, dataBody];
  });
  return tableFromIPC(Buffer.concat(pieces));
}

/** All items of a stream. */
export async function all<T>(stream: AsyncIterable<T>): Promise<T[]> {
  const items: T[] = [];
  for await (const item of stream) items.push(item);
  return items;
}

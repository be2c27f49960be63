/** Translates between Flight messages and the types of a source. */
import { create } from "@bufbuild/protobuf";
import { schemaBytes } from "../arrow/batch-encoder.ts";
import { invalid } from "../flight-error.ts";
import type { Descriptor, Flight } from "../flight-source.ts";
import {
  type FlightDescriptor,
  FlightDescriptorSchema,
  type FlightInfo,
  FlightInfoSchema,
  FlightDescriptor_DescriptorType as Kind,
} from "../gen/arrow/flight/protocol/flight_pb.ts";

/** @throws FlightError `KHONSU_FLIGHT_INVALID` */
export function toDescriptor(message: FlightDescriptor | undefined): Descriptor {
  if (message?.type === Kind.PATH && message.path.length > 0) return { path: message.path };
  if (message?.type === Kind.CMD && message.cmd.length > 0) return { command: message.cmd };
  throw invalid(
    message === undefined ? "it names no flight" : "its descriptor has neither a path nor a command",
  );
}

export function fromDescriptor({ path, command }: Descriptor): FlightDescriptor {
  return create(
    FlightDescriptorSchema,
    path === undefined ? { type: Kind.CMD, cmd: command } : { type: Kind.PATH, path: [...path] },
  );
}

/**
 * Endpoints have no location, since the client is already connected to this server, possibly through a
 * different address.
 */
export function toFlightInfo(flight: Flight): FlightInfo {
  const { descriptor, schema, tickets, isOrdered = true, rows = -1, bytes = -1 } = flight;
  return create(FlightInfoSchema, {
    schema: schemaBytes(schema),
    flightDescriptor: fromDescriptor(descriptor),
    endpoint: tickets.map((ticket) => ({ ticket: { ticket } })),
    totalRecords: BigInt(rows),
    totalBytes: BigInt(bytes),
    ordered: isOrdered,
  });
}

/**
 * Flight SQL wraps all its messages in a `google.protobuf.Any`: as the command of a descriptor, as a ticket,
 * and in the body of an action and of its result.
 */
import {
  create,
  createRegistry,
  type DescMessage,
  fromBinary,
  type Message,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import { type Any, AnySchema, anyPack } from "@bufbuild/protobuf/wkt";
import { invalid, unsupported } from "../flight-error.ts";
import { file_arrow_flight_protocol_sql_flight_sql as FILE } from "../gen/arrow/flight/protocol/sql/flight_sql_pb.ts";

const PACKAGE = "arrow.flight.protocol.sql.";
const registry = createRegistry(FILE);

export function isSqlCommand(bytes: Uint8Array | undefined): bytes is Uint8Array {
  return bytes !== undefined && typeOf(anyOf(bytes)).startsWith(PACKAGE);
}

/** @throws FlightError `KHONSU_FLIGHT_INVALID`, `KHONSU_FLIGHT_UNSUPPORTED` */
export function commandOf(bytes: Uint8Array): Message {
  const any = anyOf(bytes);
  const type = typeOf(any);
  if (!type.startsWith(PACKAGE)) throw invalid("it is not a Flight SQL command");
  const schema = registry.getMessage(type);
  if (schema === undefined)
    throw unsupported(`this server does not support ${type.slice(PACKAGE.length, 100)}`);
  return decoded(schema, any!.value);
}

/** The one message that an action takes. */
export function bodyOf<D extends DescMessage>(bytes: Uint8Array, schema: D): MessageShape<D> {
  const any = anyOf(bytes);
  if (typeOf(any) !== schema.typeName) throw invalid(`its body is not a ${schema.name}`);
  return decoded(schema, any!.value);
}

export function packed<D extends DescMessage>(schema: D, message: MessageInitShape<D>): Uint8Array {
  return toBinary(AnySchema, anyPack(schema, create(schema, message)));
}

function anyOf(bytes: Uint8Array): Any | undefined {
  // The first field of an Any. Key names do not begin with a line feed.
  if (bytes[0] !== 0x0a) return undefined;
  try {
    return fromBinary(AnySchema, bytes, { readUnknownFields: false });
  } catch {
    return undefined;
  }
}

function typeOf(any: Any | undefined): string {
  return any?.typeUrl.slice(any.typeUrl.lastIndexOf("/") + 1) ?? "";
}

function decoded<D extends DescMessage>(schema: D, bytes: Uint8Array): MessageShape<D> {
  try {
    return fromBinary(schema, bytes, { readUnknownFields: false });
  } catch (error) {
    throw invalid(`it is no ${schema.name}`, error);
  }
}

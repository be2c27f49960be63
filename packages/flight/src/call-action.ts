/** The client side of DoAction, on a connection that the caller provides. */
import type { ClientHttp2Session, IncomingHttpHeaders } from "node:http2";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { ConnectError } from "@connectrpc/connect";
import { ActionSchema, FlightService, ResultSchema } from "./gen/arrow/flight/protocol/flight_pb.ts";
import { readMessages } from "./grpc/read-messages.ts";

export interface ActionCall {
  readonly type: string;
  readonly body: Uint8Array;
  readonly token?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

const RESULT_BYTES_MAX = 2 ** 31;

/**
 * The results of an action, which the server sends as fast as they are consumed.
 *
 * @throws ConnectError with the server's status; any other error if the call ended without one
 */
export async function* callAction(
  session: ClientHttp2Session,
  { type, body, token, signal }: ActionCall,
): AsyncGenerator<Uint8Array, void, undefined> {
  const headers = {
    ":method": "POST",
    ":path": `/${FlightService.typeName}/${FlightService.method.doAction.name}`,
    "content-type": "application/grpc",
    te: "trailers",
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
  };
  const stream = session.request(headers, signal && { signal });
  let last: IncomingHttpHeaders = {};
  for (const event of ["response", "trailers"])
    stream.once(event, (received: IncomingHttpHeaders) => {
      last = received;
    });
  const message = toBinary(ActionSchema, create(ActionSchema, { type, body }));
  const prefix = Buffer.alloc(5);
  prefix.writeUint32BE(message.length, 1);
  stream.end(Buffer.concat([prefix, message]));
  for await (const each of readMessages(stream, RESULT_BYTES_MAX)) yield fromBinary(ResultSchema, each).body;
  const status = last["grpc-status"];
  if (status === undefined) throw new Error("The call ended without a status");
  if (status !== "0")
    throw new ConnectError(decodeURIComponent(String(last["grpc-message"] ?? "")), Number(status));
}

/** The Flight methods. Flight SQL commands go to the SQL flights, and everything else to the source. */
import { create, type DescMessage, fromBinary, type MessageShape, toBinary } from "@bufbuild/protobuf";
import type { Schema } from "@khonsu/core/apache-arrow";
import type { Decompress } from "@khonsu/core/values";
import { BatchEncoder, schemaBytes, schemaMessage } from "../arrow/batch-encoder.ts";
import { encodeFlightData } from "../arrow/flight-data.ts";
import { FlightError, invalid, unsupported } from "../flight-error.ts";
import type { FlightAction, FlightCall, FlightSource, Rows, SentRows } from "../flight-source.ts";
import * as pb from "../gen/arrow/flight/protocol/flight_pb.ts";
import type { GrpcCall } from "../grpc/grpc-call.ts";
import { type Authenticate, admit, credentialsIn, credentialsOf, type MayWrite } from "./credentials.ts";
import { toDescriptor, toFlightInfo } from "./flight-messages.ts";
import { openStream } from "./sent-stream.ts";

/** The flights of a separate protocol, such as Flight SQL, whose commands the source does not get. */
export interface CommandFlights extends Pick<FlightSource, "find" | "read"> {
  /** Whether a command or a ticket belongs to this protocol. */
  takes(command: Uint8Array | undefined): boolean;
  schemaOf(command: Uint8Array, call: FlightCall): Promise<Schema>;
  /** @param rows undefined if the client sent none, not even their schema */
  write(command: Uint8Array, rows: SentRows | undefined, call: FlightCall): Promise<Uint8Array>;
  readonly actions: readonly FlightAction[];
}

export interface FlightServiceOptions {
  readonly source: FlightSource | undefined;
  readonly sql?: CommandFlights | undefined;
  readonly authenticate: Authenticate;
  readonly mayWrite: MayWrite;
  readonly messageBytesMax: number;
  readonly batchBytesMax: number;
  readonly decompress: Decompress;
}

type Method = (call: GrpcCall) => Promise<void>;

/** The maximum size of a request that is not a stream of rows. */
const REQUEST_BYTES_MAX = 4 * 2 ** 20;
/** Limits handshake messages, which carry a name and password and arrive before authentication. */
const HANDSHAKE_BYTES_MAX = 64 * 1024;

export class FlightService {
  readonly #options: FlightServiceOptions;
  readonly methods: ReadonlyMap<string, Method>;

  constructor(options: FlightServiceOptions) {
    this.#options = options;
    const admitted =
      (method: Method): Method =>
      async (call) => {
        await this.#admit(call);
        await method(call);
      };
    const methods: Readonly<Record<keyof typeof pb.FlightService.method, Method>> = {
      handshake: (call) => this.#handshake(call),
      listFlights: admitted((call) => this.#listFlights(call)),
      getFlightInfo: admitted((call) => this.#getFlightInfo(call)),
      pollFlightInfo: admitted((call) => this.#pollFlightInfo(call)),
      getSchema: admitted((call) => this.#getSchema(call)),
      doGet: admitted((call) => this.#doGet(call)),
      doPut: admitted((call) => this.#doPut(call)),
      doExchange: admitted((call) => this.#doExchange(call)),
      doAction: admitted((call) => this.#doAction(call)),
      listActions: admitted((call) => this.#listActions(call)),
    };
    this.methods = new Map(
      Object.entries(methods).map(([name, method]) => {
        const { parent, name: wire } = pb.FlightService.method[name as keyof typeof methods];
        return [`/${parent.typeName}/${wire}`, method];
      }),
    );
  }

  async #admit(call: GrpcCall): Promise<void> {
    const { authenticate, mayWrite } = this.#options;
    const { request } = call;
    const credentials = credentialsIn(request);
    const check = () => admit(authenticate, credentials, request);
    const checkWrite = async () => {
      if (await mayWrite(await check(), request)) return;
      throw new FlightError("KHONSU_PERMISSION_DENIED", "Cannot write: the client's token is read-only");
    };
    await check();
    call.permit({ check, checkWrite });
  }

  /** The token is returned in a header, which all clients read. */
  async #handshake(call: GrpcCall): Promise<void> {
    const { authenticate } = this.#options;
    let credentials = credentialsOf(call.request.headers.authorization);
    if (credentials === undefined) {
      const { value } = await call.messages(HANDSHAKE_BYTES_MAX).next();
      const { payload } =
        value === undefined ? { payload: undefined } : decoded(pb.HandshakeRequestSchema, value);
      if (payload !== undefined && payload.length > 0) {
        const { username: name, password } = decoded(pb.BasicAuthSchema, payload);
        credentials = { name, password };
      }
    }
    const token = await admit(authenticate, credentials, call.request);
    call.setHeader("authorization", `Bearer ${token}`);
    await respond(call, pb.HandshakeResponseSchema, { payload: Buffer.from(token) });
  }

  async #listFlights(call: GrpcCall): Promise<void> {
    const { expression } = await requestOf(call, pb.CriteriaSchema);
    const flights = this.#options.source?.list?.(expression, call) ?? [];
    for await (const flight of flights) await respond(call, pb.FlightInfoSchema, toFlightInfo(flight));
  }

  async #getFlightInfo(call: GrpcCall): Promise<void> {
    sendResult(call, pb.FlightInfoSchema, await this.#infoOf(call));
  }

  /** A flight is always complete immediately. */
  async #pollFlightInfo(call: GrpcCall): Promise<void> {
    sendResult(call, pb.PollInfoSchema, { info: await this.#infoOf(call), progress: 1 });
  }

  async #infoOf(call: GrpcCall): Promise<pb.FlightInfo> {
    const message = await requestOf(call, pb.FlightDescriptorSchema);
    const descriptor = toDescriptor(message);
    const flight = await this.#targetOf(descriptor.command).find(descriptor, call);
    return toFlightInfo({ ...flight, descriptor });
  }

  async #getSchema(call: GrpcCall): Promise<void> {
    const descriptor = toDescriptor(await requestOf(call, pb.FlightDescriptorSchema));
    const { sql } = this.#options;
    const schema: Schema = sql?.takes(descriptor.command)
      ? await sql.schemaOf(descriptor.command!, call)
      : (await this.#targetOf(undefined).find(descriptor, call)).schema;
    await respond(call, pb.SchemaResultSchema, { schema: schemaBytes(schema) });
  }

  async #doGet(call: GrpcCall): Promise<void> {
    const { ticket } = await requestOf(call, pb.TicketSchema);
    await this.#send(call, await this.#targetOf(ticket).read(ticket, call));
  }

  async #send(call: GrpcCall, { schema, batches }: Rows): Promise<void> {
    // Java's client mistakes a dictionary delta for the whole dictionary, and has no message size limit.
    const takesDeltas = !/\bgrpc-java/.test(call.request.headers["user-agent"] ?? "");
    const encoder = new BatchEncoder(schema, this.#options.batchBytesMax, takesDeltas);
    await call.send(encodeFlightData(schemaMessage(schema)));
    for await (const batch of batches)
      for (const message of encoder.encode(batch)) await call.send(encodeFlightData(message));
  }

  async #doPut(call: GrpcCall): Promise<void> {
    const { decompress, messageBytesMax, source, sql } = this.#options;
    const stream = await openStream(call.messages(messageBytesMax), decompress);
    const descriptor = toDescriptor(stream.descriptor);
    const isSql = sql?.takes(descriptor.command) === true;
    // Flight SQL also sends the parameters of a query by DoPut.
    if (!isSql) await call.authorizeWrite();
    const metadata = isSql
      ? await sql.write(descriptor.command!, stream.hasRows ? await stream.rows() : undefined, call)
      : await writable(source)(descriptor, await stream.rows(), call);
    if (metadata !== undefined) sendResult(call, pb.PutResultSchema, { appMetadata: metadata });
  }

  async #doExchange(call: GrpcCall): Promise<void> {
    const { decompress, messageBytesMax, source } = this.#options;
    if (source?.exchange === undefined) throw unsupported("this server does not support exchanging rows");
    const stream = await openStream(call.messages(messageBytesMax), decompress);
    const descriptor = toDescriptor(stream.descriptor);
    await this.#send(call, await source.exchange(descriptor, await stream.rows(), call));
  }

  async #doAction(call: GrpcCall): Promise<void> {
    const { type, body } = await requestOf(call, pb.ActionSchema);
    const action = this.#actions().find((each) => each.type === type);
    if (action === undefined)
      throw unsupported(
        `there is no action ${JSON.stringify(type.slice(0, 100))}; ListActions lists all actions`,
      );
    let isFirst = true;
    for await (const result of action.run(body, call)) {
      // The first result may report a change that is already made.
      if (isFirst) sendResult(call, pb.ResultSchema, { body: result });
      else await respond(call, pb.ResultSchema, { body: result });
      isFirst = false;
    }
  }

  async #listActions(call: GrpcCall): Promise<void> {
    await requestOf(call, pb.EmptySchema);
    for (const { type, description } of this.#actions())
      await respond(call, pb.ActionTypeSchema, { type, description });
  }

  #actions(): readonly FlightAction[] {
    const { source, sql } = this.#options;
    return [...(sql?.actions ?? []), ...(source?.actions ?? [])];
  }

  #targetOf(command: Uint8Array | undefined): Pick<FlightSource, "find" | "read"> {
    const { source, sql } = this.#options;
    if (sql?.takes(command)) return sql;
    if (source !== undefined) return source;
    throw unsupported("this server supports only Flight SQL");
  }
}

function writable(source: FlightSource | undefined): NonNullable<FlightSource["write"]> {
  if (source?.write === undefined) throw unsupported("this server does not accept rows");
  return source.write.bind(source);
}

async function requestOf<D extends DescMessage>(call: GrpcCall, schema: D): Promise<MessageShape<D>> {
  const { value } = await call.messages(REQUEST_BYTES_MAX).next();
  if (value === undefined) throw invalid("it has no message");
  return decoded(schema, value);
}

function decoded<D extends DescMessage>(schema: D, bytes: Uint8Array): MessageShape<D> {
  try {
    return fromBinary(schema, bytes, { readUnknownFields: false });
  } catch (error) {
    throw invalid(`it is no ${schema.name}`, error);
  }
}

async function respond<D extends DescMessage>(
  call: GrpcCall,
  schema: D,
  message: Parameters<typeof create<D>>[1],
): Promise<void> {
  await call.send([toBinary(schema, create(schema, message))]);
}

function sendResult<D extends DescMessage>(
  call: GrpcCall,
  schema: D,
  message: Parameters<typeof create<D>>[1],
): void {
  call.sendResult([toBinary(schema, create(schema, message))]);
}

/** A Flight SQL client for tests, over gRPC. */
import type { DescMessage, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
import { create, fromBinary } from "@bufbuild/protobuf";
import { AnySchema } from "@bufbuild/protobuf/wkt";
import type { Client } from "@connectrpc/connect";
import { type Table, tableFromArrays } from "apache-arrow";
import {
  type FlightData,
  FlightDataSchema,
  FlightDescriptorSchema,
  type FlightInfo,
  type FlightService,
  FlightDescriptor_DescriptorType as Kind,
} from "../src/gen/arrow/flight/protocol/flight_pb.ts";
import * as pb from "../src/gen/arrow/flight/protocol/sql/flight_sql_pb.ts";
import { packed } from "../src/sql/commands.ts";
import { all, toFlightData, toTable } from "./flight-data.ts";

export class SqlClient {
  readonly flight: Client<typeof FlightService>;
  readonly #headers: Record<string, string>;

  /** @param headers the headers of each call; ADBC and other clients are identified by their `user-agent` */
  constructor(flight: Client<typeof FlightService>, headers: Record<string, string> = {}) {
    this.flight = flight;
    this.#headers = headers;
  }

  get options() {
    return { headers: this.#headers };
  }

  info<D extends DescMessage>(schema: D, message: MessageInitShape<D>): Promise<FlightInfo> {
    return this.flight.getFlightInfo(commandOf(schema, message), this.options);
  }

  /** The rows of all endpoints, if there are any. */
  async rows({ endpoint }: FlightInfo): Promise<Table | undefined> {
    const messages: FlightData[] = [];
    for (const { ticket } of endpoint)
      messages.push(...(await all(this.flight.doGet(ticket!, this.options))));
    return messages.length === 0 ? undefined : toTable(messages);
  }

  async ask<D extends DescMessage>(schema: D, message: MessageInitShape<D>): Promise<Table> {
    return (await this.rows(await this.info(schema, message)))!;
  }

  async prepare(query: string, transactionId?: Uint8Array): Promise<pb.ActionCreatePreparedStatementResult> {
    const request = { query, ...(transactionId && { transactionId }) };
    const [result] = await this.act(
      "CreatePreparedStatement",
      pb.ActionCreatePreparedStatementRequestSchema,
      request,
    );
    return opened(pb.ActionCreatePreparedStatementResultSchema, result!);
  }

  run({ preparedStatementHandle }: pb.ActionCreatePreparedStatementResult): Promise<FlightInfo> {
    return this.info(pb.CommandPreparedStatementQuerySchema, { preparedStatementHandle });
  }

  async begin(): Promise<Uint8Array> {
    const [result] = await this.act("BeginTransaction", pb.ActionBeginTransactionRequestSchema, {});
    return opened(pb.ActionBeginTransactionResultSchema, result!).transactionId;
  }

  async end(transactionId: Uint8Array, how: "COMMIT" | "ROLLBACK"): Promise<void> {
    const action = pb.ActionEndTransactionRequest_EndTransaction[how];
    await this.act("EndTransaction", pb.ActionEndTransactionRequestSchema, { transactionId, action });
  }

  async act<D extends DescMessage>(type: string, schema: D, message: MessageInitShape<D>) {
    const results = await all(this.flight.doAction({ type, body: packed(schema, message) }, this.options));
    return results.map(({ body }) => body);
  }

  /** Sends a command with rows, or with neither rows nor a schema. */
  async put<D extends DescMessage, R extends DescMessage>(
    schema: D,
    message: MessageInitShape<D>,
    rows: Table | undefined,
    result: R,
  ): Promise<MessageShape<R>> {
    const flightDescriptor = commandOf(schema, message);
    const messages =
      rows === undefined
        ? [create(FlightDataSchema, { flightDescriptor })]
        : toFlightData(rows, flightDescriptor);
    async function* stream() {
      yield* messages;
    }
    const [response] = await all(this.flight.doPut(stream(), this.options));
    return fromBinary(result, response!.appMetadata);
  }
}

/** A command of a source, which is JSON here. */
export function descriptorOf(command: object) {
  return create(FlightDescriptorSchema, { type: Kind.CMD, cmd: Buffer.from(JSON.stringify(command)) });
}

export function commandOf<D extends DescMessage>(schema: D, message: MessageInitShape<D>) {
  return create(FlightDescriptorSchema, { type: Kind.CMD, cmd: packed(schema, message) });
}

export const oneColumn = (...values: readonly number[]) => tableFromArrays({ 1: Int32Array.from(values) });

function opened<D extends DescMessage>(schema: D, body: Uint8Array): MessageShape<D> {
  return fromBinary(schema, fromBinary(AnySchema, body).value);
}

/** A Flight server on a free port, its client over gRPC, and a source that keeps tables in memory. */
import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { type Client, createClient } from "@connectrpc/connect";
import { createGrpcTransport, Http2SessionManager } from "@connectrpc/connect-node";
import { Table } from "apache-arrow";
import { FlightService } from "../src/gen/arrow/flight/protocol/flight_pb.ts";
import {
  createFlightServer,
  type Descriptor,
  type Flight,
  FlightError,
  type FlightServerOptions,
  type FlightSource,
  type SentRows,
} from "../src/index.ts";

import { all } from "./flight-data.ts";

export interface ServedFlight {
  readonly port: number;
  readonly client: Client<typeof FlightService>;
  readonly shutdown: AbortController;
  /** Another client, with a function that closes its connection. */
  connect(): FlightConnection;
  close(): Promise<void>;
}

export interface FlightConnection {
  readonly client: Client<typeof FlightService>;
  disconnect(): void;
}

export function connectFlight(baseUrl: string): FlightConnection {
  const sessionManager = new Http2SessionManager(baseUrl);
  const client = createClient(FlightService, createGrpcTransport({ baseUrl, sessionManager }));
  return { client, disconnect: () => sessionManager.abort() };
}

export async function serveFlight(options: FlightServerOptions): Promise<ServedFlight> {
  const shutdown = new AbortController();
  const flight = createFlightServer(options);
  const server = createServer((request, response) => {
    if (!flight.handle(request, response, shutdown.signal)) response.writeHead(404).end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const baseUrl = `http://127.0.0.1:${port}`;
  const connections: FlightConnection[] = [];
  const connect = () => {
    const connection = connectFlight(baseUrl);
    connections.push(connection);
    return connection;
  };
  return {
    port,
    client: connect().client,
    shutdown,
    connect,
    async close() {
      for (const { disconnect } of connections) disconnect();
      server.close();
      await once(server, "close");
    },
  };
}

export class MemoryFlights implements FlightSource {
  readonly tables = new Map<string, Table>();

  async find(descriptor: Descriptor): Promise<Flight> {
    return this.#flightOf(descriptor.path?.join("/") ?? Buffer.from(descriptor.command!).toString());
  }

  async read(ticket: Uint8Array): Promise<Table> {
    return this.#table(Buffer.from(ticket).toString());
  }

  *list(): Generator<Flight> {
    for (const name of this.tables.keys()) yield this.#flightOf(name);
  }

  async write({ path }: Descriptor, { schema, batches }: SentRows): Promise<undefined> {
    const gathered = await all(batches);
    this.tables.set(path!.join("/"), new Table(schema, gathered));
  }

  readonly actions = [
    {
      type: "echo",
      description: "Answers with the body, twice",
      run: (body: Uint8Array) => [body, body],
    },
  ];

  #flightOf(name: string): Flight {
    const { numRows: rows, schema } = this.#table(name);
    return { descriptor: { path: name.split("/") }, schema, tickets: [Buffer.from(name)], rows };
  }

  #table(name: string): Table {
    const table = this.tables.get(name);
    if (table === undefined) throw new FlightError("KHONSU_FLIGHT_UNKNOWN", `There is no table ${name}`);
    return table;
  }
}

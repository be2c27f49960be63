/**
 * A process with `@khonsu/flight` in front of an embedded store. It serves the table `trips` for SQL, and
 * under the ticket `large` as many MiB as its argument specifies. It prints its port, and exits when its
 * standard input closes.
 */
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { Khonsu } from "@khonsu/core";
import { createFlightServer, type FlightSource } from "@khonsu/flight";
import { SqlDatabase } from "@khonsu/sql";
import { makeVector, Table } from "apache-arrow";
import { trips } from "../suites/files.ts";

const BATCH_ROWS = 2 ** 18;
const BATCH_MIB = (BATCH_ROWS * 16) / 2 ** 20;

const db = await Khonsu.open();
const rows = new Table(trips(1_000_000));
await db.transact((tx) => tx.write("trips", rows));

const batch = () =>
  new Table({
    id: makeVector(BigInt64Array.from({ length: BATCH_ROWS }, (_, i) => BigInt(i))),
    value: makeVector(Float64Array.from({ length: BATCH_ROWS }, (_, i) => i / 3)),
  }).batches[0]!;
const large = Array.from({ length: Number(process.argv[2]) / BATCH_MIB }, batch);

const source: FlightSource = {
  find: () => Promise.reject(new Error("The client knows the tickets")),
  read: async (ticket) =>
    Buffer.from(ticket).toString() === "trips" ? rows : { schema: large[0]!.schema, batches: large },
};
const sql = new SqlDatabase(db);
const flight = createFlightServer({ source, sql });
const server = createServer((request, response) => {
  if (!flight.handle(request, response)) response.writeHead(404).end();
});
server.listen(0, "127.0.0.1", () => console.log((server.address() as AddressInfo).port));
// The CPU time of the engine counts as that of this process only once it has exited.
process.stdin.resume().on("end", () => void sql.close().finally(() => process.exit()));

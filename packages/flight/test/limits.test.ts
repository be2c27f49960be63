/** The bytes, time and credentials of calls that stay open. */
import { once } from "node:events";
import { connect } from "node:http2";
import { toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { Dictionary, Int32, Table, tableFromArrays, Utf8, Utf8View, vectorFromArray } from "apache-arrow";
import { expect, onTestFinished, test } from "vitest";
import { type FlightData, FlightDataSchema } from "../src/gen/arrow/flight/protocol/flight_pb.ts";
import { FlightError, type FlightServerOptions, type FlightSource } from "../src/index.ts";
import { all, pathOf, toFlightData, toTable } from "./flight-data.ts";
import { MemoryFlights, serveFlight } from "./serve-flight.ts";

const texts = Array.from({ length: 200 }, (_, i) => String(i).padEnd(100, "x"));
const categories = new Table({ c: vectorFromArray(texts, new Dictionary(new Utf8(), new Int32())) });
const small = toFlightData(tableFromArrays({ n: [1] }), pathOf("a"));

async function serve(options: FlightServerOptions) {
  const served = await serveFlight(options);
  onTestFinished(() => served.close());
  return served;
}

function sourceWith(write: NonNullable<FlightSource["write"]>): FlightSource {
  return Object.assign(new MemoryFlights(), { write });
}

async function* stream(items: Iterable<FlightData>): AsyncGenerator<FlightData> {
  yield* items;
}

const outcomeOf = (responses: AsyncIterable<unknown>) => all(responses).catch(ConnectError.from);

test.each([
  ["with batches", true],
  ["without a batch", false],
])("dictionaries count towards the size of a write, %s", async (_, hasBatches) => {
  const { client } = await serve({
    source: sourceWith(async (_, rows) => {
      rows.limitTo?.(50_000, () => new FlightError("KHONSU_FRAME_TOO_LARGE", "too large"));
      await all(rows.batches);
      return undefined;
    }),
  });
  const [schema, dictionary, batch] = toFlightData(categories, pathOf("a"));
  const repeated = Array.from({ length: 5 }, () =>
    hasBatches ? [dictionary!, batch!] : [dictionary!],
  ).flat();
  const outcome = await outcomeOf(client.doPut(stream([schema!, ...repeated])));
  expect(outcome).toMatchObject({ code: Code.ResourceExhausted });
});

test("a write is rejected while other calls hold the memory", async () => {
  const [entered, released] = [Promise.withResolvers<void>(), Promise.withResolvers<undefined>()];
  const source = sourceWith(async (_, { batches }) => {
    await all(batches);
    entered.resolve();
    return released.promise;
  });
  const { client } = await serve({ source, receivedBytesMax: 30_000 });
  const put = () => outcomeOf(client.doPut(stream(toFlightData(categories, pathOf("a")))));
  const first = put();
  await entered.promise;
  expect(await put()).toMatchObject({ rawMessage: expect.stringContaining("KHONSU_OVERLOADED") });
  released.resolve(undefined);
  expect([await first, await put()]).toEqual([[], []]);
});

test.each([
  ["a dictionary", categories],
  ["a column of views", new Table({ c: vectorFromArray(texts, new Utf8View()) })],
  [
    "a dictionary of views",
    new Table({ c: vectorFromArray(texts, new Dictionary(new Utf8View(), new Int32())) }),
  ],
])("%s is split into messages within the limit", async (_, table) => {
  const source = new MemoryFlights();
  source.tables.set("a", table);
  const { client } = await serve({ source, batchBytesMax: 4096 });
  const messages = await all(client.doGet({ ticket: Buffer.from("a") }));
  expect(Math.max(...messages.map(({ dataBody }) => dataBody.length))).toBeLessThanOrEqual(4096);
  expect([...toTable(messages).getChild("c")!]).toEqual(texts);
});

test("Java's client, which ignores deltas, gets a dictionary in one message", async () => {
  const source = new MemoryFlights();
  source.tables.set("a", categories);
  const { client } = await serve({ source, batchBytesMax: 4096 });
  const headers = { "user-agent": "grpc-java-netty/1.73.0" };
  expect(await all(client.doGet({ ticket: Buffer.from("a") }, { headers }))).toHaveLength(3);
});

test("the token of a handshake by message is accepted in auth-token-bin", async () => {
  const { client } = await serve({
    authenticate: (shown) => (shown?.token === "t0ken" ? "t0ken" : undefined),
  });
  const list = (token: string) =>
    outcomeOf(client.listActions({}, { headers: { "auth-token-bin": btoa(token) } }));
  expect(await list("t0ken")).toEqual([]);
  expect(await list("other")).toMatchObject({ code: Code.Unauthenticated });
});

test("a download ends when its token is revoked", async () => {
  let isValid = true;
  const { schema, batches } = tableFromArrays({ n: [1] });
  function* withdrawing() {
    yield* batches;
    isValid = false;
    yield* batches;
  }
  const source = Object.assign(new MemoryFlights(), {
    read: async () => ({ schema, batches: withdrawing() }),
  });
  const { client } = await serve({ source, authenticate: () => (isValid ? "token" : undefined) });
  expect(await outcomeOf(client.doGet({}))).toMatchObject({ code: Code.Unauthenticated });
});

test("a write that has committed reports its result although the server stops", async () => {
  const served = await serve({
    source: sourceWith(async (_, { batches }) => {
      await all(batches);
      served.shutdown.abort();
      return Buffer.from("done");
    }),
  });
  expect(await all(served.client.doPut(stream(small)))).toHaveLength(1);
});

test("a write in doubt is reported as such although the server stops", async () => {
  const served = await serve({
    source: sourceWith(async () => {
      served.shutdown.abort();
      throw Object.assign(new Error("The commit may still take effect"), { code: "KHONSU_IN_DOUBT" });
    }),
  });
  const outcome = await outcomeOf(served.client.doPut(stream(small)));
  expect(outcome).toMatchObject({ rawMessage: expect.stringContaining("KHONSU_IN_DOUBT") });
});

test("the server ends a call at its deadline although the source ignores the signal", async () => {
  const { port } = await serve({ source: sourceWith(() => new Promise(() => {})) });
  const session = connect(`http://127.0.0.1:${port}`);
  const path = "/arrow.flight.protocol.FlightService/DoPut";
  const call = session.request({
    ":method": "POST",
    ":path": path,
    "content-type": "application/grpc",
    "grpc-timeout": "50m",
  });
  const message = toBinary(FlightDataSchema, small[0]!);
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  call.write(Buffer.concat([prefix, message]));
  const [headers] = await once(call, "response");
  session.destroy();
  expect(Number(headers["grpc-status"])).toBe(Code.DeadlineExceeded);
});

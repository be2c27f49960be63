/** The Flight methods, called over gRPC by an independent client. */
import { createRequire } from "node:module";
import { create } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import {
  DataType,
  Dictionary,
  Int32,
  type RecordBatch,
  Table,
  tableFromArrays,
  Utf8,
  Utf8View,
  vectorFromArray,
} from "apache-arrow";
import { afterEach, beforeEach, expect, test } from "vitest";
import { FlightDataSchema } from "../src/gen/arrow/flight/protocol/flight_pb.ts";
import type { FlightSource, Rows } from "../src/index.ts";
import { all, pathOf, toFlightData, toTable } from "./flight-data.ts";
import { MemoryFlights, type ServedFlight, serveFlight } from "./serve-flight.ts";

let source: MemoryFlights;
let served: ServedFlight;

beforeEach(async () => {
  source = new MemoryFlights();
  served = await serveFlight({ source, messageBytesMax: 2 ** 20, batchBytesMax: 4096, callsMax: 2 });
});

afterEach(() => served.close());

const numbers = (n: number) =>
  tableFromArrays({ id: Int32Array.from({ length: n }, (_, i) => i), half: new Float64Array(n).fill(0.5) });

async function put(name: string, table: Table): Promise<void> {
  await all(served.client.doPut(stream(toFlightData(table, pathOf(name)))));
}

async function* stream<T>(items: Iterable<T>): AsyncGenerator<T> {
  yield* items;
}

async function codeOf(work: AsyncIterable<unknown> | Promise<unknown>): Promise<readonly [Code, string]> {
  try {
    if (Symbol.asyncIterator in work) for await (const _ of work);
    else await work;
  } catch (error) {
    const { code, rawMessage } = ConnectError.from(error);
    return [code, rawMessage];
  }
  throw new Error("It was not refused");
}

test("rows round-trip, in messages of limited size", async () => {
  const table = numbers(3000);
  await put("numbers", table);
  const messages = await all(served.client.doGet({ ticket: Buffer.from("numbers") }));
  expect(toTable(messages).toArray().map(String)).toEqual(table.toArray().map(String));
  expect(messages.length).toBeGreaterThan(8);
  for (const { dataBody } of messages) expect(dataBody.length).toBeLessThanOrEqual(4096);
});

test("a slice of a column of views keeps its rows in both directions", async () => {
  const texts = ["left out", "short", null, "too long to be kept in its view"];
  const slice = new Table({ text: vectorFromArray(texts, new Utf8View()) }).slice(1);
  await put("uploaded", slice);
  source.tables.set("stored", slice);
  for (const name of ["uploaded", "stored"]) {
    const messages = await all(served.client.doGet({ ticket: Buffer.from(name) }));
    expect([...toTable(messages).getChild("text")!]).toEqual(texts.slice(1));
  }
});

test("a dictionary is sent again when it changes", async () => {
  const type = new Dictionary(new Utf8(), new Int32(), 1);
  const parts = ["a", "b", "b"].map((word) => new Table({ kind: vectorFromArray([word], type) }));
  const table = new Table(parts.flatMap(({ batches }) => batches));
  source.tables.set("kinds", table);
  const messages = await all(served.client.doGet({ ticket: Buffer.from("kinds") }));
  expect(toTable(messages).getChild("kind")!.toArray()).toEqual(["a", "b", "b"]);
});

test("tables of another copy of apache-arrow are served like any other", async () => {
  const other: typeof import("apache-arrow") = createRequire(import.meta.url)("apache-arrow");
  const table = other.tableFromArrays({ id: Int32Array.of(1, 2), name: ["x", "y"] });
  expect(table.schema.fields[0]!.type).not.toBeInstanceOf(DataType);
  source.tables.set("foreign", table);
  const messages = await all(served.client.doGet({ ticket: Buffer.from("foreign") }));
  expect(toTable(messages).toArray().map(String)).toEqual(table.toArray().map(String));
});

test("a table without rows keeps its schema", async () => {
  await put("empty", numbers(0));
  const messages = await all(served.client.doGet({ ticket: Buffer.from("empty") }));
  expect(toTable(messages).schema.names).toEqual(["id", "half"]);
});

test("a flight is listed, and found by its descriptor", async () => {
  await put("a", numbers(5));
  const [listed] = await all(served.client.listFlights({}));
  const info = await served.client.getFlightInfo(pathOf("a"));
  expect(info).toEqual(listed);
  expect(info.totalRecords).toBe(5n);
  expect(info.flightDescriptor).toEqual(pathOf("a"));
  expect(info.endpoint.map(({ ticket }) => Buffer.from(ticket!.ticket).toString())).toEqual(["a"]);
  const { schema } = await served.client.getSchema(pathOf("a"));
  expect(schema).toEqual(info.schema);
  expect(Buffer.from(schema).readUInt32LE()).toBe(0xffff_ffff);
  expect((await served.client.pollFlightInfo(pathOf("a"))).info).toEqual(info);
});

test("an action runs, and an unknown one is rejected with its name", async () => {
  const [action] = await all(served.client.listActions({}));
  expect(action).toMatchObject({ type: "echo" });
  const results = await all(served.client.doAction({ type: "echo", body: Buffer.from("x") }));
  expect(results.map(({ body }) => Buffer.from(body).toString())).toEqual(["x", "x"]);
  const refused = await codeOf(served.client.doAction({ type: "reboot" }));
  expect(refused).toEqual([Code.Unimplemented, expect.stringMatching(/KHONSU_FLIGHT_UNSUPPORTED.*"reboot"/)]);
});

test("missing or empty input is rejected with a code", async () => {
  const { client } = served;
  const unknown = [Code.NotFound, expect.stringContaining("KHONSU_FLIGHT_UNKNOWN")];
  const invalid = [Code.InvalidArgument, expect.stringContaining("KHONSU_FLIGHT_INVALID")];
  expect(await codeOf(client.getFlightInfo(pathOf("x")))).toEqual(unknown);
  expect(await codeOf(client.doGet({ ticket: Buffer.from("x") }))).toEqual(unknown);
  expect(await codeOf(client.getFlightInfo({}))).toEqual(invalid);
  expect(await codeOf(client.doPut(stream([])))).toEqual(invalid);
  expect(await codeOf(client.doExchange(stream([])))).toEqual([Code.Unimplemented, expect.anything()]);
});

test("a long error message is truncated to a size that clients accept", async () => {
  const [code, text] = await codeOf(served.client.getFlightInfo(pathOf("\u00e4".repeat(50_000))));
  expect(code).toBe(Code.NotFound);
  expect(text).toMatch(/^KHONSU_FLIGHT_UNKNOWN: There is no table \u00e4+\.\.\.$/);
  expect(encodeURIComponent(text).length).toBeLessThan(2200);
});

test("a stream that is not Arrow data is rejected, and stores nothing", async () => {
  const whole = toFlightData(numbers(100), pathOf("torn"));
  const [schema, rows] = whole as [(typeof whole)[0], (typeof whole)[0]];
  const changed = (message: typeof schema, change: object) =>
    create(FlightDataSchema, { ...message, ...change });
  const streams = [
    [changed(schema, { dataHeader: new Uint8Array(200).fill(255) })],
    [changed(schema, { dataHeader: schema.dataHeader.subarray(0, 60) })],
    [schema, changed(rows, { dataHeader: new Uint8Array(300).fill(1) })],
    [schema, changed(rows, { dataBody: rows.dataBody.subarray(0, 100) })],
    [schema, schema],
    [changed(rows, { flightDescriptor: pathOf("torn") })],
  ];
  for (const messages of streams) {
    const [code, text] = await codeOf(served.client.doPut(stream(messages)));
    expect([code, text]).toEqual([Code.InvalidArgument, expect.stringMatching(/^KHONSU_FLIGHT_INVALID: /)]);
  }
  expect(source.tables.size).toBe(0);
});

test("a message above the limit is rejected, even while the client is still writing", async () => {
  const [schema, rows] = toFlightData(numbers(100_000), pathOf("large"));
  async function* endless() {
    yield schema!;
    for (;;) yield rows!;
  }
  const [code, text] = await codeOf(served.client.doPut(endless()));
  expect([code, text]).toEqual([
    Code.ResourceExhausted,
    expect.stringMatching(/^KHONSU_FRAME_TOO_LARGE: .*1048576/),
  ]);
});

test("a partial write stores nothing", async () => {
  const gone = new AbortController();
  const [schema, rows] = toFlightData(numbers(100), pathOf("half"));
  let ended: (error: unknown) => void;
  const end = new Promise((resolve) => {
    ended = resolve;
  });
  source.write = async (_descriptor, { batches }) => {
    try {
      for await (const _ of batches) gone.abort();
      ended("as if it were whole");
    } catch (error) {
      ended(error);
    }
    return undefined;
  };
  async function* half() {
    yield schema!;
    yield rows!;
    await new Promise(() => {});
  }
  // The client waits for its own generator, which never ends.
  void codeOf(served.client.doPut(half(), { signal: gone.signal }));
  expect(await end).toBeInstanceOf(Error);
});

/** An endless stream of batches, produced on demand. */
class Endless implements Pick<FlightSource, "read"> {
  given = 0;
  readonly ended: Promise<void>;
  #end = () => {};

  constructor() {
    this.ended = new Promise((resolve) => {
      this.#end = resolve;
    });
  }

  async read(): Promise<Rows> {
    const { batches, schema } = numbers(100_000);
    return { schema, batches: this.#repeat(batches[0]!) };
  }

  async *#repeat(batch: RecordBatch) {
    try {
      for (;;) {
        this.given++;
        yield batch;
      }
    } finally {
      this.#end();
    }
  }
}

test("a reader that disconnects stops the source, and a slow reader causes little buffering", async () => {
  const endless = new Endless();
  source.read = () => endless.read() as Promise<Table>;
  const gone = new AbortController();
  const messages = served.client
    .doGet({ ticket: Buffer.from("x") }, { signal: gone.signal })
    [Symbol.asyncIterator]();
  await messages.next();
  // Each response shows that the server's event loop has run in the meantime.
  for (let i = 0; i < 20; i++) await all(served.client.listActions({}));
  // A batch has 1.2 MB. The server prepares 4 MiB, and each end of the connection buffers some more.
  expect(endless.given).toBeLessThan(12);
  gone.abort();
  await endless.ended;
});

test("a call's deadline and the server's shutdown stop its work", async () => {
  for (const [how, code] of [
    ["late", Code.DeadlineExceeded],
    ["stop", Code.Unavailable],
  ] as const) {
    const endless = new Endless();
    source.read = () => endless.read() as Promise<Table>;
    const options = how === "late" ? { headers: { "grpc-timeout": "20m" } } : {};
    const responses = served.client.doGet({ ticket: Buffer.from("x") }, options);
    const refused = codeOf(responses);
    if (how === "stop") served.shutdown.abort(new Error("the server stops"));
    expect((await refused)[0]).toBe(code);
    if (how === "late") await endless.ended;
  }
});

test("more calls than the limit are rejected, until one ends", async () => {
  const endless = new Endless();
  source.read = () => endless.read() as Promise<Table>;
  const leave = new AbortController();
  const read = () =>
    served.client.doGet({ ticket: Buffer.from("x") }, { signal: leave.signal })[Symbol.asyncIterator]();
  for (const reader of [read(), read()]) await reader.next();
  const refused = await codeOf(served.client.listActions({}));
  expect(refused).toEqual([Code.ResourceExhausted, expect.stringContaining("KHONSU_OVERLOADED")]);
  leave.abort();
  await endless.ended;
  while ((await codeOf(served.client.doAction({ type: "none" })))[0] === Code.ResourceExhausted);
});

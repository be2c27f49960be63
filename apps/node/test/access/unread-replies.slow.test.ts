/** CL-17: callers that read no replies do not end a node, on any interface. */
import { once } from "node:events";
import { type ClientHttp2Stream, connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { connectApp } from "@khonsu/app/client";
import { tableFromArrays } from "apache-arrow";
import { expect, onTestFinished, test, vi } from "vitest";
import type documents from "../app/documents.ts";
import { LONG_TIMEOUTS } from "../node/calm.ts";
import { testPath } from "../run-khonsu.ts";
import { serveWithHeap } from "../small-heap.ts";
import { RawSocket } from "./raw-socket.ts";

const LENGTH = 500_000;
const VISITOR = { "x-forwarded-for": "192.0.2.1" };
const SOCKET = "/app/socket.v1";

/** With this heap, a node keeps about 50 MiB of unsent replies. */
async function serve() {
  const app = { module: testPath("app/documents.ts"), callsPerSecond: 100_000 };
  const { address, client } = await serveWithHeap(256, { ...LONG_TIMEOUTS, app });
  const api = connectApp<typeof documents>({ addresses: [address] });
  onTestFinished(() => api.close());
  const isServing = async () => {
    expect(await api.document(LENGTH)).toHaveLength(LENGTH);
    // The results of a hundred calls at once can fill so small a heap for a moment, before they are counted.
    const write = () => client.transact((tx) => tx.write("small", tableFromArrays({ n: [1] })));
    await vi.waitFor(write, { timeout: 30_000, interval: 200 });
  };
  return { address, api, client, isServing };
}

async function stalledSocket(address: string, headers: Record<string, string>, items: readonly string[]) {
  const socket = await RawSocket.open(address, SOCKET, headers);
  onTestFinished(() => socket[Symbol.dispose]());
  socket.send(["ping 2", "ping 3", ...items].join("\n"));
  return socket;
}

function http2To(address: string) {
  const session = connectHttp2(`http://${address}`).on("error", () => {});
  onTestFinished(() => session.destroy());
  return session;
}

/** Resolves once the node has begun to respond, or has closed the stream. Nothing is read. */
function begun(stream: ClientHttp2Stream): Promise<unknown> {
  return new Promise((resolve) => stream.on("error", resolve).on("response", resolve).on("close", resolve));
}

const times = <T>(count: number, make: (index: number) => T) =>
  Array.from({ length: count }, (_, i) => make(i));
const calls = (count: number) =>
  times(count, (i) => `call ${i} ${Date.now()}-${"a".repeat(16)}${i} document ${LENGTH}`);

test.each([
  ["calls of a visitor", VISITOR, calls(60)],
  ["calls of a client", {}, calls(200)],
  ["subscriptions of a visitor", VISITOR, times(250, (i) => `watch ${i} document ${LENGTH}`)],
  ["subscriptions of a client", {}, times(60, (i) => `watch ${i} document ${LENGTH}`)],
])("unread %s on the app's WebSocket", async (_, headers, items) => {
  const { address, isServing } = await serve();
  for (let i = 0; i < 10; i++) {
    await stalledSocket(address, headers, items);
    await isServing();
  }
});

test("a client that reads gets all results, even more than the node would keep", async () => {
  const { api } = await serve();
  const lengths = await Promise.all(times(300, async () => (await api.document(LENGTH)).length));
  expect(new Set(lengths)).toEqual(new Set([LENGTH]));
});

test("unread calls over HTTP/1.1 and HTTP/2", async () => {
  const { address, isServing } = await serve();
  const head = `POST /app/document HTTP/1.1\r\nhost: ${address}\r\nvia: 1.1 proxy\r\ncontent-type: application/json`;
  const streams: ClientHttp2Stream[] = [];
  for (let i = 0; i < 15; i++) {
    const socket = connect(Number(address.split(":")[1]), "127.0.0.1").on("error", () => {});
    onTestFinished(() => void socket.destroy());
    socket.write(`${head}\r\ncontent-length: 6\r\n\r\n${LENGTH}`.repeat(60));
    await once(socket, "readable");
    const session = http2To(address);
    const headers = {
      ":method": "POST",
      ":path": "/app/document",
      "content-type": "application/json",
      ...VISITOR,
    };
    const added = times(30, () => session.request(headers).end(String(LENGTH)));
    await Promise.all(added.map(begun));
    streams.push(...added);
    await isServing();
  }
  await expect.poll(() => streams.filter(({ closed }) => !closed).length).toBeLessThan(100);
});

test.each([
  ["Flight", "/arrow.flight.protocol.FlightService/DoGet"],
  ["Connect", "/khonsu.client.v1.KhonsuService/Get"],
])("unread values over %s", async (_, path) => {
  const { address, client, isServing } = await serve();
  await client.transact((tx) => tx.write("big", tableFromArrays({ n: new Float64Array(2 ** 19) })));
  // The key is the first field of both requests.
  const message = Buffer.from([0, 0, 0, 0, 5, 0x0a, 3, ...Buffer.from("big")]);
  const streams: ClientHttp2Stream[] = [];
  for (let i = 0; i < 40; i++) {
    const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
    streams.push(http2To(address).request(headers).end(message));
    await begun(streams.at(-1)!);
  }
  await expect.poll(() => streams.filter(({ closed }) => !closed).length).toBeLessThan(20);
  await isServing();
});

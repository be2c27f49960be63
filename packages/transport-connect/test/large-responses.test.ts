/** Tests responses that are too large for one message: between nodes, and from a node to its clients. */
import { encodeShardResponse, type ShardRequest, type ShardResponse } from "@khonsu/cluster";
import type { Serve } from "@khonsu/cluster/internal";
import { systemRuntime } from "@khonsu/core";
import { tableFromArrays } from "apache-arrow";
import { afterEach, expect, test } from "vitest";
import { HeldResponses, serveShardRequest, shardTransport } from "../src/internal.ts";
import { type HeldResponsesOptions, wholeResponse } from "../src/wire/held-responses.ts";
import { ManualClock } from "./helpers/manual-clock.ts";
import { MemoryCluster } from "./helpers/memory-cluster.ts";
import { introduce, startNode, stopAll } from "./helpers/nodes.ts";

afterEach(stopAll);

const request: ShardRequest = { kind: "identities", keys: ["a"] };
const response: ShardResponse = { kind: "unavailable", message: "x".repeat(10_000) };

test("a node fetches a large response from another in pieces, and reports its progress", async () => {
  const limits = { messageBytesMax: 2000 };
  const held = new HeldResponses({ runtime: systemRuntime, pieceBytes: 1000 });
  const serve: Serve = async () => response;
  const onCall = (_from: number, _channel: string, body: Uint8Array) =>
    serveShardRequest(serve, body, { held, ...limits });
  const [a, b] = [await startNode(1, { onCall, limits }), await startNode(2, { onCall, limits })];
  introduce(a, b);
  let progress = 0;
  expect(await shardTransport(a.network).ask(2, 7, request, () => progress++)).toEqual(response);
  expect(progress).toBe(11);
  expect(held.bytes).toBe(0);
});

test("clients read, scan and watch values for which their stream has no room", async () => {
  const limits = { replyBytesMax: 20_000, replyBytesSoft: 10_000 };
  const cluster = await MemoryCluster.open({ routes: { limits } });
  const client = await cluster.connect();
  const rows = tableFromArrays({ n: Float64Array.from({ length: 1000 }, (_, i) => i) });
  const watch = client.watch({ prefix: "large" });
  await watch.started;
  for (let i = 0; i < 10; i++) await client.transact((tx) => tx.append("large", rows));
  const [read, scanned] = await client.transact(
    async (tx) => {
      const found: [string, number][] = [];
      for await (const [key, batch] of tx.scan()) found.push([key, batch.numRows]);
      return [(await tx.read("large"))?.numRows, found];
    },
    { readOnly: true },
  );
  expect([read, scanned]).toEqual([10_000, [["large", 10_000]]]);
  for await (const { changes } of watch) if (changes[0]?.batch?.numRows === 10_000) break;
  await client.close();
  await cluster.close();
});

/** Holds each response for 100 ms of a test-controlled clock. */
function holding(options: Partial<HeldResponsesOptions>) {
  const clock = new ManualClock();
  let drawn = 0;
  const random = () => ++drawn / 1000;
  const runtime = { now: () => clock.now(), random, schedule: clock.schedule.bind(clock) };
  return { clock, held: new HeldResponses({ runtime, keepMs: 100, ...options }) };
}

test("a response is held only while its pieces are being fetched", async () => {
  const { clock, held } = holding({ pieceBytes: 1000 });
  const [fetched, left] = [encodeShardResponse(response), new Uint8Array(3000)];
  const first = held.hold(fetched);
  clock.pass(60);
  held.hold(left);
  let pieces = 0;
  const fetchSlowly = async (piece: Uint8Array) => {
    clock.pass(30);
    if (++pieces === 3) expect(held.bytes).toBe(fetched.length + left.length);
    if (pieces === 4) expect(held.bytes).toBe(fetched.length);
    return held.pieceFor(piece)!;
  };
  expect(await wholeResponse(first, fetchSlowly)).toEqual(fetched);
  held.hold(left);
  clock.pass(60);
  held.hold(left);
  clock.pass(60);
  expect(held.bytes).toBe(left.length);
  clock.pass(60);
  expect(held.bytes).toBe(0);
});

test("an unfetched response is discarded, and the total size is limited", async () => {
  const { clock, held } = holding({ bytesMax: 15_000 });
  const first = held.hold(encodeShardResponse(response));
  expect(() => held.hold(encodeShardResponse(response))).toThrow(
    expect.objectContaining({ code: "KHONSU_OVERLOADED" }),
  );
  clock.pass(100);
  expect(held.bytes).toBe(0);
  const client = {};
  held.hold(new Uint8Array(5000), client);
  expect(() => held.hold(new Uint8Array(5000), client)).toThrow("5000 bytes are waiting");
  held.hold(new Uint8Array(5000), {});
  held.forget(client);
  expect(held.bytes).toBe(5000);
  await expect(wholeResponse(first, async (piece) => held.pieceFor(piece)!)).rejects.toMatchObject({
    code: "KHONSU_OVERLOADED",
  });
});

/**
 * Tests the cluster's `Transport` over real sockets: requests and responses arrive, and corrupt ones are
 * rejected.
 */

import type { ShardRequest } from "@khonsu/cluster";
import type { Serve } from "@khonsu/cluster/internal";
import { afterEach, expect, test } from "vitest";
import { serveShardRequest, shardTransport } from "../src/internal.ts";
import { bytes, introduce, startNode, stopAll } from "./helpers/nodes.ts";

afterEach(stopAll);

const request: ShardRequest = { kind: "identities", keys: ["a", "b"] };

test("a shard of another node, and of this one", async () => {
  const asked: [number, ShardRequest][] = [];
  const serve: Serve = async (shard, what) => {
    asked.push([shard, what]);
    return { kind: "unavailable", message: `shard ${shard} is not here` };
  };
  const onCall = (_from: number, _channel: string, body: Uint8Array) => serveShardRequest(serve, body);
  const [a, b] = [await startNode(1, { onCall }), await startNode(2, { onCall })];
  introduce(a, b);
  const transport = shardTransport(a.network);
  for (const node of [1, 2]) {
    expect(await transport.ask(node, 17, request)).toEqual({
      kind: "unavailable",
      message: "shard 17 is not here",
    });
  }
  expect(asked).toEqual([
    [17, request],
    [17, request],
  ]);
  await expect(transport.ask(3, 17, request)).rejects.toMatchObject({ code: "KHONSU_PEER_UNREACHABLE" });
});

test("a malformed request is rejected without reaching a shard", async () => {
  const serve = () => Promise.reject(new Error("unreachable"));
  await expect(serveShardRequest(serve, bytes("no question"))).rejects.toMatchObject({
    code: "KHONSU_FRAME_MALFORMED",
  });
  await expect(serveShardRequest(serve, Uint8Array.of(8, 1))).rejects.toMatchObject({
    code: "KHONSU_FRAME_MALFORMED",
  });
  await expect(serveShardRequest(serve, Uint8Array.of(8, 1, 18, 2, 255, 255))).rejects.toMatchObject({
    code: "KHONSU_REQUEST_MALFORMED",
  });
});

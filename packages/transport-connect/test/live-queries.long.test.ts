/** Live queries of remote clients (LQ-6), and the WebSocket that carries a page's long polls (CL-13). */
import { request } from "node:http";
import { expect, onTestFinished, test, vi } from "vitest";
import { WebSocket } from "ws";
import { connectCluster as connectFromBrowser } from "../src/browser.ts";
import { AUTHORIZATION_PROTOCOL, SOCKET_PATH, SOCKET_PROTOCOL } from "../src/clients/protocol.ts";
import { type ClusterClient, connectCluster } from "../src/index.ts";
import { one, valuesOf } from "./helpers/batches.ts";
import { CutProxy } from "./helpers/cut-proxy.ts";
import { MemoryCluster, type MemoryClusterOptions } from "./helpers/memory-cluster.ts";
import { until } from "./helpers/nodes.ts";

async function open(routes: MemoryClusterOptions["routes"] = {}) {
  // The node names no members, so that a client cannot bypass a proxy.
  const describe = () => ({ clusterId: "test", node: 1, members: [] });
  const cluster = await MemoryCluster.open({ routes: { describe, ...routes } });
  onTestFinished(() => cluster.close());
  const write = (value: number) => cluster.session().transact((tx) => tx.write("k", one(value)));
  await write(1);
  return { cluster, address: cluster.addresses[0]!, write };
}

const valuesOfK = (client: ClusterClient, connections: boolean[] = []) =>
  client.live(async (tx) => valuesOf(await tx.read("k")), {
    onConnectionChange: (is) => connections.push(is),
  });

test.each([
  ["Node", connectCluster],
  ["a browser", connectFromBrowser],
])("in %s a live query outlasts the client's timeouts, and ends with the client", async (_, connect) => {
  const { address, write } = await open();
  const proxy = await CutProxy.open(address);
  onTestFinished(() => proxy.close());
  const client = await connect({ addresses: [proxy.address], timeouts: { totalMs: 20, isFinal: true } });
  const connections: boolean[] = [];
  const query = valuesOfK(client, connections);
  expect((await query.next()).value).toEqual([1]);
  proxy.refuse(true);
  await until(() => !query.connected);
  const during = valuesOfK(client);
  const results = [query.next(), during.next()];
  await expect(client.transact((tx) => tx.read("k"))).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
  await write(2);
  proxy.refuse(false);
  expect((await Promise.all(results)).map(({ value }) => value)).toEqual([[2], [2]]);
  expect([connections, during.connected]).toEqual([[false, true], true]);
  await client.close();
  expect([await query.next(), await during.next()]).toEqual([{ done: true }, { done: true }]);
});

test("a page whose WebSocket is refused falls back to HTTP long polls", async () => {
  const { address, write } = await open();
  class Misdirected extends globalThis.WebSocket {
    constructor(url: string, protocols: string[]) {
      super(`${url}/unknown`, protocols);
    }
  }
  vi.stubGlobal("WebSocket", Misdirected);
  onTestFinished(() => void vi.unstubAllGlobals());
  await using client = await connectFromBrowser({ addresses: [address] });
  await using query = valuesOfK(client);
  await query.next();
  await write(2);
  expect((await query.next()).value).toEqual([2]);
});

test("the WebSocket needs a token and an allowed origin, and a revoked token ends the live query", async () => {
  let isValid = true;
  const authenticate = (token?: string) =>
    isValid && token === "s3/cret=" ? { name: "page", expiresAt: undefined } : undefined;
  const { address, write } = await open({ authenticate: { authenticate }, origins: ["https://app.example"] });
  const statusFor = (token: string, origin: string) =>
    new Promise((resolve) => {
      const authorization = AUTHORIZATION_PROTOCOL + Buffer.from(`Bearer ${token}`).toString("hex");
      const socket = new WebSocket(`ws://${address}${SOCKET_PATH}`, [SOCKET_PROTOCOL, authorization], {
        origin,
      });
      socket.on("unexpected-response", (_, { statusCode }) => resolve(statusCode));
      // A malformed frame ends the session.
      socket.on("open", () => socket.send(Uint8Array.of(0xff)));
      socket.on("close", () => resolve(socket.protocol));
    });
  expect(await statusFor("s3/cret=", "https://app.example")).toBe(SOCKET_PROTOCOL);
  expect(await statusFor("s3/cret=", `http://${address}`)).toBe(SOCKET_PROTOCOL);
  expect(await statusFor("wrong", "https://app.example")).toBe(401);
  expect(await statusFor("s3/cret=", "https://other.example")).toBe(403);

  await using client = await connectFromBrowser({ addresses: [address], token: "s3/cret=" });
  const query = valuesOfK(client);
  await query.next();
  await write(2);
  expect((await query.next()).value).toEqual([2]);
  isValid = false;
  await write(3);
  await expect(query.next()).rejects.toMatchObject({ code: "KHONSU_UNAUTHENTICATED" });
});

test("a request that offers an upgrade to another protocol is served without upgrading", async () => {
  const { cluster } = await open();
  const headers = { connection: "upgrade", upgrade: "h2c", "content-type": "application/json" };
  const status = await new Promise((resolve, reject) => {
    request(`${cluster.url}/grpc.health.v1.Health/Check`, { method: "POST", headers }, (response) =>
      resolve(response.resume().statusCode),
    )
      .on("error", reject)
      .end("{}");
  });
  expect(status).toBe(200);
});

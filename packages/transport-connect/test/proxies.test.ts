/** What reverse proxies and load balancers do to a client, and need from a node. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { connectCluster } from "../src/index.ts";
import { MemoryCluster } from "./helpers/memory-cluster.ts";

test("a proxy without HTTP/2 makes the client fail, and does not end its process", async () => {
  const proxy = createServer((socket) => {
    socket.on("error", () => {});
    socket.once("data", () => socket.end("HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n"));
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  const addresses = [`127.0.0.1:${(proxy.address() as AddressInfo).port}`];
  const connecting = connectCluster({ addresses, timeouts: { totalMs: 300 } });
  await expect(connecting).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
});

async function open(): Promise<MemoryCluster> {
  const cluster = await MemoryCluster.open();
  onTestFinished(() => cluster.close());
  return cluster;
}

test("a health check needs no host, as with HTTP/1.0", async () => {
  const socket = connect(Number(new URL((await open()).url).port), "127.0.0.1");
  const head = ["POST /grpc.health.v1.Health/Check HTTP/1.0", "content-type: application/json"];
  socket.write([...head, "content-length: 2", "", "{}"].join("\r\n"));
  expect(await text(socket)).toMatch(/^HTTP\/1.1 200.*"SERVING"/s);
});

test("a stream asks proxies not to buffer it", async () => {
  const { headers, body } = await fetch(`${(await open()).url}/grpc.health.v1.Health/Watch`, {
    method: "POST",
    headers: { "content-type": "application/connect+proto" },
    body: new Uint8Array(5),
  });
  await body!.cancel();
  expect(headers.get("x-accel-buffering")).toBe("no");
});

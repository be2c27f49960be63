/** CL-15: on a node with an app and no tokens, pages and proxied callers are anonymous on every route. */
import { once } from "node:events";
import { request } from "node:http";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { KhonsuNode } from "../../src/server/khonsu-node.ts";
import { LONG_TIMEOUTS } from "../node/calm.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { testPath } from "../run-khonsu.ts";
import { openCall } from "./raw-call.ts";
import { RawSocket } from "./raw-socket.ts";

type Headers = Readonly<Record<string, string>>;

const ORIGIN = "http://127.0.0.1:8000";
const AS_ANN = { "khonsu-as": encodeURIComponent('{"id":"ann"}') };
let cluster: LocalCluster;
let address: string;

beforeAll(async () => {
  cluster = await LocalCluster.open(1, {
    ...LONG_TIMEOUTS,
    app: { module: testPath("app/greeter.ts") },
    ...{ browserOrigins: [ORIGIN], allowedHosts: ["app.example"], placement: { shards: 1 } },
  });
  address = cluster.node(1).address;
});
afterAll(() => cluster.close());

async function statusOf(path: string, headers: Headers, body?: string): Promise<number> {
  const all = { "content-type": "application/json", ...headers };
  const method = body === undefined ? "GET" : "POST";
  const [response] = await once(
    request(`http://${address}${path}`, { method, headers: all }).end(body),
    "response",
  );
  return response.resume().statusCode;
}

async function replyOverSocket(name: string, headers: Headers): Promise<string> {
  using socket = await RawSocket.open(address, "/app/socket.v1", headers);
  socket.send(`ping 2\nping 3\ncall 1 ${Date.now()}-${"a".repeat(16)} ${name}`);
  return await socket.readUntil(/reply 1 .*}/);
}

describe.each<Headers>([
  { origin: ORIGIN },
  { "sec-fetch-site": "cross-site" },
  { "x-forwarded-for": "192.0.2.1" },
  { "x-forwarded-proto": "https", "sec-fetch-site": "none", "sec-fetch-mode": "navigate" },
  { forwarded: "for=192.0.2.1" },
  { via: "1.1 proxy" },
  { "x-real-ip": "192.0.2.1" },
  { host: "app.example" },
])("a caller with %j", (headers) => {
  test("calls only public functions, and as no user", async () => {
    expect(await statusOf("/app/greet", headers, '{"name":"Ann"}')).toBe(200);
    expect(await statusOf("/app/write", headers, "")).not.toBe(200);
    expect(await statusOf("/app/write", { ...headers, authorization: "Bearer any" }, "")).toBe(401);
    expect(await statusOf("/app/whoami", { ...headers, ...AS_ANN }, "")).toBe(401);
    expect(await replyOverSocket("read", headers)).toContain('"error"');
  });

  test("gets nothing else but the health checks", async () => {
    const paths = (cluster.node(1) as KhonsuNode).paths.filter(
      (path) => !/^\/(app\/|grpc\.health)/.test(path),
    );
    for (const path of paths) {
      if (path.endsWith("/Socket"))
        await expect(RawSocket.open(address, path, headers)).rejects.toThrow("401");
      else if (/^\/(khonsu|arrow|grpc)\./.test(path)) {
        const call = openCall({ address, path, protocol: "grpc", isStream: false, headers });
        call.send(new Uint8Array());
        const refusal = path.includes(".peer.") ? "PermissionDenied" : "Unauthenticated";
        expect([path, await call.outcome()]).toEqual([path, refusal]);
      } else {
        const body = path.startsWith("/admin/") ? '{"kind":"cancel"}' : undefined;
        expect([path, await statusOf(path, headers, body)]).toEqual([path, 401]);
      }
    }
    expect(await statusOf("/grpc.health.v1.Health/Check", headers, "{}")).toBe(200);
  });
});

test("a proxy that only speaks HTTP/1.0 is recognized", async () => {
  const socket = connect(Number(address.split(":")[1]), "127.0.0.1");
  socket.write(`GET /data/tables.json HTTP/1.0\r\nHost: ${address}\r\n\r\n`);
  expect(await text(socket)).toMatch(/^HTTP\/1.1 401/);
});

test("a program on the node's machine is a client", async () => {
  expect(await statusOf("/app/write", {}, "")).toBe(200);
  expect(await statusOf("/app/whoami", AS_ANN, "")).toBe(200);
  expect(await replyOverSocket("read", {})).not.toContain('"error"');
});

test("the node's own page reads the status and the tables, and changes nothing", async () => {
  const own = { origin: `http://${address}`, "sec-fetch-site": "same-origin" };
  const link = { "sec-fetch-site": "cross-site", "sec-fetch-mode": "navigate" };
  for (const headers of [own, link, { "sec-fetch-site": "same-origin" }])
    for (const path of ["/cluster.json", "/data/tables.json"])
      expect(await statusOf(path, headers)).toBe(200);
  expect(await statusOf("/khonsu.client.v1.KhonsuService/Delete", own, '{"key":"a"}')).toBe(401);
  // A development server forwards the requests of its page under the node's own name.
  const forwarded = { "sec-fetch-site": "same-origin", referer: `${ORIGIN}/` };
  expect(await statusOf("/data/tables.json", forwarded)).toBe(401);
});

test("a page can read why it is refused", async () => {
  const url = `http://${address}/khonsu.client.v1.ClientService/Describe`;
  expect((await fetch(url, { method: "OPTIONS", headers: { origin: ORIGIN } })).status).toBe(204);
  const headers = { origin: ORIGIN, "content-type": "application/json" };
  const response = await fetch(url, { method: "POST", headers, body: "{}" });
  expect(response.headers.get("access-control-allow-origin")).toBe(ORIGIN);
  expect(await response.text()).toContain("needs a token");
});

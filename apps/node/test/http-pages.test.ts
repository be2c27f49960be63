/** The pages of a node can be open to everyone, to clients with a token, or disabled. */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Authenticator } from "@khonsu/transport-connect/internal";
import { afterAll, beforeAll, expect, test } from "vitest";
import { fetchReport } from "../src/client/status/fetch-report.ts";
import type { NodeConfig } from "../src/node/config/schema.ts";
import { httpRoutes } from "../src/node/http/http-routes.ts";
import { NodeMetrics } from "../src/node/metrics/node-metrics.ts";
import { sampleReport } from "./page/sample-report.ts";
import { sampleStatus } from "./page/sample-status.ts";

const TOKEN = "a-token-of-some-length";
const PATHS = ["/", "/status.json", "/cluster.json", "/metrics"];
const status = () => sampleStatus(300);
const authenticator: Authenticator = {
  authenticate: (token) => (token === TOKEN ? { name: "reader", expiresAt: undefined } : undefined),
};

let audience: NodeConfig["pages"] = "public";
const server = createServer((request, response) => {
  const serve = httpRoutes({
    status,
    isReady: () => true,
    report: async () => sampleReport(300),
    metrics: new NodeMetrics(1, status, false),
    pages: [(path, _, response) => path === "/" && response.end("the page") !== undefined],
    data: (path, _, response) => path === "/data/rows.json" && response.end("rows") !== undefined,
    admin: () => false,
    audience,
    access: { authenticator, needsCertificate: false },
  });
  if (serve(request, response)) return;
  response.statusCode = 404;
  response.end();
});
beforeAll(() => new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve)));
afterAll(() => server.close());

async function statuses(authorization?: string, paths = PATHS): Promise<number[]> {
  const { port } = server.address() as AddressInfo;
  const headers = authorization === undefined ? {} : { authorization };
  const responses = paths.map((path) => fetch(`http://127.0.0.1:${port}${path}`, { headers }));
  return (await Promise.all(responses)).map((response) => response.status);
}

test("everyone, if the pages are public", async () => {
  audience = "public";
  expect(await statuses()).toEqual([200, 200, 200, 200]);
});

test("AP-46: stored data needs a token even if the pages are public", async () => {
  audience = "public";
  const paths = ["/data/rows.json", "/data/"];
  expect(await statuses(undefined, paths)).toEqual([401, 401]);
  expect(await statuses(`Bearer ${TOKEN}x`, paths)).toEqual([401, 401]);
  expect((await statuses(`Bearer ${TOKEN}`, paths))[0]).toBe(200);
  audience = "nobody";
  expect(await statuses(`Bearer ${TOKEN}`, paths)).toEqual([404, 404]);
});

test("clients present their token, in a header or as a browser's password", async () => {
  audience = "clients";
  expect(await statuses()).toEqual([401, 401, 401, 401]);
  expect(await statuses(`Bearer ${TOKEN}x`)).toEqual([401, 401, 401, 401]);
  const password = Buffer.from(`anybody:${TOKEN}`).toString("base64");
  for (const credentials of [`Bearer ${TOKEN}`, `bearer ${TOKEN}`, `BASIC ${password}`])
    expect(await statuses(credentials)).toEqual([200, 200, 200, 200]);
  const { port } = server.address() as AddressInfo;
  const { headers } = await fetch(`http://127.0.0.1:${port}/metrics`);
  expect(headers.get("www-authenticate")).toMatch(/^Bearer .*, Basic /);
  const stranger = await fetch(`http://127.0.0.1:${port}/status.json`);
  expect(await stranger.json()).toEqual({ ready: true, refusal: expect.stringContaining("token") });
});

test("no client, not even with a token", async () => {
  audience = "nobody";
  expect(await statuses(`Bearer ${TOKEN}`)).toEqual([404, 404, 404, 404]);
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await expect(fetchReport({ addresses: [address] })).rejects.toMatchObject({
    code: "KHONSU_UNAVAILABLE",
    message: `No node answers: ${address}: its status page is disabled (its setting \`pages\`)`,
  });
});

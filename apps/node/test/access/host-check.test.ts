/** CL-12: which hosts and origins a node serves, and what it logs about the others. */
import type { NodeRequest } from "@khonsu/transport-connect/internal";
import { expect, test } from "vitest";
import { resolveConfig } from "../../src/node/config/load.ts";
import type { NodeConfigInput } from "../../src/node/config/schema.ts";
import { HostCheck } from "../../src/node/security/host-check.ts";

function checkOf(settings: Partial<NodeConfigInput> = {}, token?: string) {
  const bootstrap = [{ node: 1, address: "db-1.example:50052" }];
  const config = resolveConfig({ node: 1, cluster: "c", data: "d", bootstrap, ...settings });
  const authenticate = (given?: string) =>
    given === token ? { name: "a", expiresAt: undefined } : undefined;
  const access = {
    authenticator: token === undefined ? undefined : { authenticate },
    needsCertificate: false,
  };
  const logged: string[] = [];
  const log = { warn: (text: unknown) => void logged.push(String(text)) };
  const { screen } = new HostCheck({ config, access, authenticatesPeers: () => true, log, now: () => 0 });
  const ask = (headers: object, url = "/status.json", socket = {}) =>
    screen({ headers, url, socket } as NodeRequest)?.message;
  return { ask, logged };
}

test.each([
  ...[
    "localhost:1",
    "LOCALHOST.",
    "a.localhost",
    "127.0.0.1:1",
    "10.1.2.3",
    "[::1]:1",
    "::1:50052",
    "node-1:1",
  ],
  ...[
    "db-1.example",
    "db-1.example.:1",
    "khonsu.prod.svc.cluster.local",
    "host.docker.internal",
    "a.db.example",
  ],
])("the host %s is served", (host) => {
  expect(checkOf({ allowedHosts: ["*.db.example"] }).ask({ host })).toBeUndefined();
});

test.each(["page.example", "page.", "127.0.0.1.page.example", "xdb.example", "db-1.example.page.example"])(
  "the host %s is rejected, with the setting that allows it",
  (host) => {
    expect(checkOf({ allowedHosts: ["*.db.example"] }).ask({ host })).toContain("allowedHosts");
    expect(checkOf({ allowedHosts: ["*"] }).ask({ host })).toBeUndefined();
  },
);

test("a rejected origin is logged once, with the setting that allows it", () => {
  const { ask, logged } = checkOf();
  for (let i = 0; i < 3; i++) ask({ host: "localhost:1", origin: "http://localhost:5173" });
  expect(logged).toEqual([expect.stringMatching(/"http:\/\/localhost:5173".*browserOrigins/)]);
  for (let i = 0; i < 100; i++) ask({ host: `${i}.example` });
  expect(logged).toHaveLength(16);
});

test("a page behind a proxy that replaces the host is served, and so is any name under TLS", () => {
  const { ask } = checkOf();
  expect(
    ask({ host: "127.0.0.1:1", origin: "https://app.example", "sec-fetch-site": "same-origin" }),
  ).toBeUndefined();
  expect(ask({ host: "other.example" }, "/", { encrypted: true })).toBeUndefined();
});

test("with tokens, open pages need the node's own name or a valid token", () => {
  const { ask } = checkOf({ pages: "public" }, "valid");
  expect(ask({ host: "page.example", authorization: "Bearer wrong" })).toContain("allowedHosts");
  expect(ask({ host: "page.example", authorization: "Bearer valid" })).toBeUndefined();
  expect(ask({ host: "page.example" }, "/grpc.health.v1.Health/Check")).toBeUndefined();
});

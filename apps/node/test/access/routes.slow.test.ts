/**
 * CL-6, CL-11, CL-12, AP-12: the access rules and limits of every route of a node, in every protocol that it
 * speaks. A route that is missing from the table fails the test.
 */
import { renameSync, writeFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { join } from "node:path";
import {
  create,
  type DescMessage,
  type DescMethod,
  type MessageInitShape,
  toBinary,
  toJsonString,
} from "@bufbuild/protobuf";
import { connectApp } from "@khonsu/app/client";
import { SOCKET_PATH as APP_SOCKET_PATH } from "@khonsu/app/internal";
import { encodeCoordinatorRequest } from "@khonsu/cluster/internal";
import { encodeBatches } from "@khonsu/core/values";
import { tableFromArrays } from "apache-arrow";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import {
  BasicAuthSchema,
  FlightService,
} from "../../../../packages/flight/src/gen/arrow/flight/protocol/flight_pb.ts";
import { pathOf, toFlightData } from "../../../../packages/flight/test/flight-data.ts";
import {
  AUTHORIZATION_PROTOCOL,
  SOCKET_PATH,
  SOCKET_PROTOCOL,
} from "../../../../packages/transport-connect/src/clients/protocol.ts";
import { Health } from "../../../../packages/transport-connect/src/gen/grpc/health/v1/health_pb.ts";
import { ServerReflection } from "../../../../packages/transport-connect/src/gen/grpc/reflection/v1/reflection_pb.ts";
import { ServerReflection as AlphaReflection } from "../../../../packages/transport-connect/src/gen/grpc/reflection/v1alpha/reflection_pb.ts";
import { ClientService } from "../../../../packages/transport-connect/src/gen/khonsu/client/v1/client_pb.ts";
import { KhonsuService } from "../../../../packages/transport-connect/src/gen/khonsu/client/v1/khonsu_pb.ts";
import { PeerService } from "../../../../packages/transport-connect/src/gen/khonsu/peer/v1/peer_pb.ts";
import { freePorts } from "../../src/launcher/free-ports.ts";
import type { NodeConfigInput } from "../../src/node/config/schema.ts";
import { statusPage } from "../../src/page/serve-page.ts";
import type { KhonsuNode } from "../../src/server/khonsu-node.ts";
import { startNode } from "../../src/server/start-node.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import type greeter from "../app/greeter.ts";
import { USERS, userToken, writeUserKey } from "../app/users.ts";
import { testPath } from "../run-khonsu.ts";
import { openCall, type Protocol, type RawCall } from "./raw-call.ts";

interface Route {
  readonly path: string;
  /** The required access: read, write, none, or that of a peer node. */
  readonly needs: "read" | "write" | "nothing" | "peer";
  readonly protocols: readonly Protocol[];
  readonly isStream: boolean;
  readonly method?: "GET";
  readonly body: (protocol: Protocol) => Uint8Array;
  /** The status of a call that is allowed. Default: OK. */
  readonly served?: string;
}

const ALL: readonly Protocol[] = ["json", "connect", "grpc", "grpc-web"];
const table = tableFromArrays({ n: [1] });
const rows = encodeBatches(table.batches);
const MESSAGE_BYTES = 2 ** 20;

function call<I extends DescMessage>(
  method: DescMethod & { readonly input: I },
  needs: Route["needs"],
  init: MessageInitShape<I> | undefined,
  more: Partial<Route> = {},
): Route {
  const input: DescMessage = method.input;
  const message = create(input, init);
  return {
    path: `/${method.parent.typeName}/${method.name}`,
    needs,
    protocols: method.methodKind === "bidi_streaming" ? ALL.slice(1) : ALL,
    isStream: method.methodKind !== "unary",
    body: (protocol) =>
      protocol === "json" ? Buffer.from(toJsonString(input, message)) : toBinary(input, message),
    ...more,
  };
}

function page(path: string): Route {
  return {
    path,
    needs: "read",
    protocols: ["http"],
    isStream: false,
    method: "GET",
    body: () => Buffer.of(),
  };
}

const GRPC = { protocols: ["grpc"] } as const;
const khonsu = KhonsuService.method;
const flight = FlightService.method;
const recovery = encodeCoordinatorRequest({
  kind: "recover",
  id: { birth: 1, random: 1, home: 0 },
  participants: [],
});
const login = toBinary(BasicAuthSchema, create(BasicAuthSchema));
const [schemaMessage] = toFlightData(table, pathOf("written"));
const sqlAction = (text: string) => ({ type: "khonsu.sql", body: Buffer.from(JSON.stringify({ text })) });

const ROUTES: readonly Route[] = [
  call(khonsu.get, "read", { key: "a" }),
  call(khonsu.put, "write", { key: "b", rows }),
  call(khonsu.delete, "write", { key: "c" }),
  call(khonsu.transact, "write", {
    operations: [{ operation: { case: "append", value: { key: "d", rows } } }],
  }),
  call(khonsu.transact, "read", { operations: [{ operation: { case: "get", value: { key: "a" } } }] }),
  call(khonsu.scan, "read", { selection: { key: "a" } }),
  call(khonsu.watch, "read", {}),
  call(khonsu.outcome, "write", { transactionId: "1.1.0" }),
  call(ClientService.method.describe, "read", { versionMin: 2, versionMax: 2 }),
  // A rejected write is a reply on these two streams; `read-only.test.ts` checks it.
  call(ClientService.method.exchange, "read", {
    questions: [{ number: 1, question: { case: "coordinator", value: recovery }, knowsPartitions: true }],
  }),
  call(ClientService.method.session, "read", undefined, GRPC),
  call(ServerReflection.method.serverReflectionInfo, "read", {
    messageRequest: { case: "listServices", value: "" },
  }),
  call(AlphaReflection.method.serverReflectionInfo, "read", {
    messageRequest: { case: "listServices", value: "" },
  }),
  call(Health.method.check, "nothing", {}),
  call(Health.method.watch, "nothing", {}),
  call(PeerService.method.link, "peer", undefined, GRPC),
  call(PeerService.method.bulk, "peer", undefined, GRPC),
  call(flight.handshake, "read", { payload: login }, GRPC),
  call(flight.listFlights, "read", {}, GRPC),
  call(flight.getFlightInfo, "read", pathOf("a"), GRPC),
  call(flight.pollFlightInfo, "read", pathOf("a"), GRPC),
  call(flight.getSchema, "read", pathOf("a"), GRPC),
  call(flight.doGet, "read", { ticket: Buffer.from("a") }, GRPC),
  call(flight.doPut, "write", schemaMessage, GRPC),
  call(flight.doExchange, "read", schemaMessage, { ...GRPC, served: "Unimplemented" }),
  call(flight.doAction, "write", { type: "delete", body: Buffer.from("e") }, { ...GRPC, served: "NotFound" }),
  call(flight.doAction, "write", sqlAction("create or replace table made (n int)"), GRPC),
  call(flight.doAction, "read", sqlAction("select 1"), GRPC),
  call(flight.listActions, "read", {}, GRPC),
  ...["/", "/page/main.js", "/status.json", "/cluster.json", "/metrics"].map(page),
  ...["/data/", "/data/tables.json", "/data/jobs.json", "/data/log.json"].map(page),
  { ...page("/data/rows.json"), served: "InvalidArgument" },
  {
    path: "/admin/directory",
    needs: "write",
    protocols: ["http"],
    isStream: false,
    body: () => Buffer.from(JSON.stringify({ kind: "update", node: 1, weight: 1 })),
  },
  ...(["read", "write"] as const).map((needs) => ({
    path: `/app/${needs}`,
    needs,
    protocols: ["http"] as const,
    isStream: false,
    body: () => Buffer.of(),
  })),
];

const SOCKETS = [SOCKET_PATH, APP_SOCKET_PATH] as const;

const TOKENS = { writer: "w".repeat(20), reader: "r".repeat(20), leaver: "l".repeat(20) };
const directory = new TemporaryDirectory("khonsu-routes-");
const tokens = join(directory.path, "tokens.json");
const as = (token: string) => ({ authorization: `Bearer ${token}` });
let guarded: KhonsuNode;
let open: KhonsuNode;
/** Like `open`, but without an app, so that pages and proxied callers are clients (CL-15). */
let plain: KhonsuNode;

function writeTokens(...names: readonly (keyof typeof TOKENS)[]): void {
  const all = names.map((name) => ({ name, token: TOKENS[name], readOnly: name === "reader" }));
  writeFileSync(`${tokens}.new`, JSON.stringify({ tokens: all }));
  renameSync(`${tokens}.new`, tokens);
}

async function start(cluster: string, port: number, settings: Partial<NodeConfigInput>): Promise<KhonsuNode> {
  const bootstrap = [{ node: 1, address: `127.0.0.1:${port}` }];
  const limits = { messageBytes: MESSAGE_BYTES };
  const config = {
    node: 1,
    cluster,
    data: join(directory.path, cluster),
    bootstrap,
    limits,
    app: { module: testPath("app/greeter.ts") },
    ...settings,
  };
  const node = await startNode({ ...config, log: { level: "silent" } }, { pages: [statusPage()] });
  await node.ready();
  await node.transact((tx) => tx.write("a", table));
  return node as KhonsuNode;
}

beforeAll(async () => {
  writeTokens("writer", "reader", "leaver");
  const users = { ...USERS, keyFile: writeUserKey(directory.path) };
  const [first, second, third] = await freePorts(3);
  const names = { allowedHosts: ["db.example"], browserOrigins: ["https://app.example"] };
  [guarded, open, plain] = await Promise.all([
    start("guarded", first!, { tokens, pages: "clients", secret: "s".repeat(20), users }),
    start("open", second!, names),
    start("plain", third!, { ...names, app: undefined }),
  ]);
});
afterAll(async () => {
  await Promise.all([guarded, open, plain].map((node) => node.stop({ force: true })));
  directory[Symbol.dispose]();
});

interface Trial {
  readonly node: KhonsuNode;
  readonly headers: (protocol: Protocol) => Readonly<Record<string, string>>;
  /** Undefined skips the route. */
  readonly expected: (route: Route) => string | undefined;
  /** Runs after all headers are sent, and before any body is. */
  readonly meanwhile?: () => Promise<unknown>;
  /** Default: sends the route's message. */
  readonly send?: (call: RawCall, message: Uint8Array, path: string) => void;
}

/** Calls all routes concurrently, and compares their outcomes. */
async function tryAll({ expected, headers, meanwhile, node, send }: Trial): Promise<void> {
  const calls = ROUTES.flatMap((route, index) => {
    const status = expected(route);
    if (status === undefined) return [];
    return route.protocols.map((protocol) => {
      const call = openCall({ ...route, address: node.address, protocol, headers: headers(protocol) });
      return {
        name: `${index} ${route.path} ${protocol}`,
        status,
        call,
        path: route.path,
        message: route.body(protocol),
      };
    });
  });
  await meanwhile?.();
  for (const { call, message, path } of calls)
    send === undefined ? call.send(message) : send(call, message, path);
  // A session begins with a message, regardless of what follows.
  const outcomes = calls.map(
    async ({ call, name, status }) => `${name}: ${await call.outcome(status === "OK")}`,
  );
  expect(await Promise.all(outcomes)).toEqual(calls.map(({ name, status }) => `${name}: ${status}`));
}

/** Other tests cover the handshake between nodes. */
const served = (route: Route) => (route.needs === "peer" ? undefined : (route.served ?? "OK"));
const unauthenticated = (route: Route) =>
  route.needs === "read" || route.needs === "write" ? "Unauthenticated" : served(route);
/** Pages have no body, and these methods respond before they read one. */
const readsBody = ({ method, path }: Route) => method !== "GET" && !path.endsWith("/DoExchange");

test("the table has every route of a node", () => {
  const pages = ["/", "/page/main.js", "/data/"];
  expect(new Set([...ROUTES.map(({ path }) => path.replace(/^\/app\/.*/, "/app/")), ...SOCKETS])).toEqual(
    new Set([...guarded.paths, ...pages]),
  );
});

test("a valid token is served", () =>
  tryAll({ node: guarded, headers: () => as(TOKENS.writer), expected: served }));

test("a call without a token is rejected", () =>
  tryAll({ node: guarded, headers: () => ({}), expected: unauthenticated }));

test("a wrong token is rejected", () =>
  tryAll({ node: guarded, headers: () => as("x".repeat(20)), expected: unauthenticated }));

test("a user's token opens the app's functions for users, and nothing else", async () => {
  const headers = as(await userToken("ann"));
  await tryAll({
    node: guarded,
    headers: () => headers,
    expected: (route) => (route.path.startsWith("/app/") ? "PermissionDenied" : unauthenticated(route)),
  });
  const request = { method: "POST", headers: { ...headers, "content-type": "application/json" } };
  expect(await (await fetch(`http://${guarded.address}/app/whoami`, request)).json()).toEqual({
    result: "ann",
  });
});

/** Resolves with the status of the response to a request for a WebSocket. */
function upgrade(
  { address }: KhonsuNode,
  path: string,
  more: Readonly<Record<string, string>>,
): Promise<unknown> {
  const key = { "sec-websocket-key": btoa("0123456789abcdef"), "sec-websocket-version": "13" };
  const headers = { connection: "upgrade", upgrade: "websocket", ...key, ...more };
  return new Promise((resolve, reject) => {
    const request = httpRequest(`http://${address}${path}`, { headers, agent: false }).on("error", reject);
    request.on("response", (response) => resolve(response.resume().statusCode));
    request.on("upgrade", (response, socket) => {
      socket.destroy();
      resolve(response.statusCode);
    });
    request.end();
  });
}

test("a user's token does not open the WebSocket of clients", async () => {
  const statusWith = (token: string) => {
    const offer = AUTHORIZATION_PROTOCOL + Buffer.from(`Bearer ${token}`).toString("hex");
    return upgrade(guarded, SOCKET_PATH, {
      ...as(token),
      "sec-websocket-protocol": `${SOCKET_PROTOCOL}, ${offer}`,
    });
  };
  expect([await statusWith(TOKENS.reader), await statusWith(await userToken("ann"))]).toEqual([101, 401]);
});

test("the app's WebSocket applies the rules of each token", async () => {
  const outcomes = async (token: string | undefined) => {
    const api = connectApp<typeof greeter>({ addresses: [guarded.address], token });
    const calls = await Promise.allSettled([
      api.greet({ name: "Ada" }),
      api.whoami(),
      api.read(),
      api.write(),
    ]);
    api.close();
    return calls
      .map((call) => (call.status === "fulfilled" ? "ok" : call.reason.code.slice(7, 13)))
      .join(" ");
  };
  expect(await outcomes(undefined)).toBe("ok UNAUTH UNAUTH UNAUTH");
  expect(await outcomes("x".repeat(20))).toBe("UNAUTH UNAUTH UNAUTH UNAUTH");
  expect(await outcomes(await userToken("ann"))).toBe("ok ok PERMIS PERMIS");
  expect(await outcomes(TOKENS.reader)).toBe("ok PERMIS ok PERMIS");
  expect(await outcomes(TOKENS.writer)).toBe("ok PERMIS ok ok");
});

test("a page of another site gets no WebSocket", async () => {
  const rebound = { host: "page.example", origin: "http://page.example" };
  for (const path of SOCKETS) {
    expect(await upgrade(path === SOCKET_PATH ? plain : open, path, { origin: "https://app.example" })).toBe(
      101,
    );
    expect(await upgrade(open, path, { origin: "https://page.example" })).toBe(403);
    expect(await upgrade(open, path, rebound)).toBe(403);
  }
  expect(await upgrade(guarded, APP_SOCKET_PATH, { ...rebound, ...as("any") })).toBe(403);
});

test("a public function is not served under the name of another site", async () => {
  const route = { address: guarded.address, path: "/app/greet", protocol: "http", isStream: false } as const;
  const call = openCall({ ...route, headers: { host: "page.example" } });
  call.send(Buffer.from('{"name":"Ada"}'));
  expect(await call.outcome()).toBe("PermissionDenied");
});

test("a read-only token reads and does not write", () =>
  tryAll({
    node: guarded,
    headers: () => as(TOKENS.reader),
    expected: (route) => (route.needs === "write" ? "PermissionDenied" : served(route)),
  }));

test("a revoked token is rejected in open calls and in new ones", async () => {
  const headers = () => as(TOKENS.leaver);
  const status = async () =>
    (await fetch(`http://${guarded.address}/status.json`, { headers: headers() })).status;
  const api = connectApp<typeof greeter>({ addresses: [guarded.address], token: TOKENS.leaver });
  await api.read();
  await tryAll({
    node: guarded,
    headers,
    expected: (route) =>
      readsBody(route) && !route.path.endsWith("/Handshake") ? unauthenticated(route) : undefined,
    meanwhile: async () => {
      expect(await status()).toBe(200);
      writeTokens("writer", "reader");
      await vi.waitFor(async () => expect(await status()).toBe(401), { timeout: 30_000 });
    },
  });
  await tryAll({ node: guarded, headers, expected: unauthenticated });
  await expect(api.read()).rejects.toMatchObject({ code: "KHONSU_UNAUTHENTICATED" });
});

test.each([
  [{ host: "page.example:80", origin: "http://page.example" }],
  [
    {
      host: "localhost.page.example",
      origin: "http://localhost.page.example",
      "sec-fetch-site": "same-origin",
    },
  ],
  [{ origin: "https://page.example" }],
  [{ origin: "null" }],
])("a page of another site is rejected: %j", (headers) =>
  tryAll({ node: open, headers: () => headers, expected: () => "PermissionDenied" }),
);

test("a foreign host is rejected without an origin, except between nodes", () =>
  tryAll({
    node: open,
    headers: () => ({ host: "page.example" }),
    expected: ({ needs }) => (needs === "peer" ? undefined : "PermissionDenied"),
  }));

test.each([[{ host: "DB.example:443" }], [{ host: "service:50052" }], [{ origin: "https://app.example" }]])(
  "the node's own names and allowed origins are served: %j",
  (headers) =>
    tryAll({
      node: plain,
      headers: () => headers,
      expected: (route) => (route.path.startsWith("/app/") ? undefined : served(route)),
    }),
);

test("a client with a token is served under any name", () =>
  tryAll({
    node: guarded,
    headers: () => ({ ...as(TOKENS.writer), host: "proxy.example" }),
    expected: served,
  }));

test("an oversized request is rejected", () => {
  const large = Buffer.alloc(5 * MESSAGE_BYTES, " ");
  return tryAll({
    node: open,
    headers: () => ({}),
    expected: (route) =>
      readsBody(route)
        ? route.path === "/admin/directory"
          ? "InvalidArgument"
          : "ResourceExhausted"
        : undefined,
    // A Flight message is a whole batch, and may take up to 1 GiB.
    send: (call, _, path) => call.send(large, path.includes("FlightService") ? 2 ** 30 + 1 : undefined),
  });
});

test("a call whose client is silent ends at its deadline", () =>
  tryAll({
    node: open,
    headers: (protocol) =>
      protocol.startsWith("grpc") ? { "grpc-timeout": "50m" } : { "connect-timeout-ms": "50" },
    // Plain HTTP has no deadlines.
    expected: (route) => (readsBody(route) && route.protocols[0] !== "http" ? "DeadlineExceeded" : undefined),
    send: () => {},
  }));

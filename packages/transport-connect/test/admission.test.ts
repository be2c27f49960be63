/**
 * Tests which clients a node admits: by tokens from a file, by TLS certificates, and by the origin of a web
 * page.
 */

import { createHash, X509Certificate } from "node:crypto";
import { mkdtempSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { createConnection } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Code, createClient } from "@connectrpc/connect";
import {
  createConnectTransport,
  createGrpcTransport,
  createGrpcWebTransport,
} from "@connectrpc/connect-node";
import { encodeBatches } from "@khonsu/core/values";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { Health } from "../src/gen/grpc/health/v1/health_pb.ts";
import { ServerReflection } from "../src/gen/grpc/reflection/v1/reflection_pb.ts";
import { ClientService } from "../src/gen/khonsu/client/v1/client_pb.ts";
import { FailureSchema } from "../src/gen/khonsu/client/v1/failure_pb.ts";
import { KhonsuService } from "../src/gen/khonsu/client/v1/khonsu_pb.ts";
import { type ClientTls, connectCluster } from "../src/index.ts";
import { TokenFile } from "../src/internal.ts";
import { isSignedBy } from "../src/server/certificate.ts";
import { one, valuesOf } from "./helpers/batches.ts";
import { makeCa, signedBy } from "./helpers/certificates.ts";
import { MemoryCluster } from "./helpers/memory-cluster.ts";

const TOKEN = "correct horse battery staple".replaceAll(" ", "-");
let folder: string;
let path: string;
let now: number;
let tokens: TokenFile;
let cluster: MemoryCluster;

/** Atomic, so that a token store that watches the file never reads a partial write. */
function write(content: unknown): void {
  writeFileSync(`${path}.new`, typeof content === "string" ? content : JSON.stringify(content));
  renameSync(`${path}.new`, path);
}

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "khonsu-tokens-"));
  path = join(folder, "tokens.json");
  now = Date.parse("2026-06-01T00:00:00Z");
  write({ tokens: [{ name: "alice", token: TOKEN, expires: "2027-01-01T00:00:00Z" }] });
  tokens = new TokenFile({ path, now: () => now, pollMs: 10 });
  cluster = await MemoryCluster.open({ routes: { authenticate: tokens, origins: ["https://app.example"] } });
});

afterEach(async () => {
  await cluster.close();
  tokens.close();
  rmSync(folder, { recursive: true });
});

describe("a client", () => {
  test("with the token is admitted", async () => {
    const client = await cluster.connect({ token: TOKEN });
    await client.transact((tx) => tx.write("k", one(1)));
    await client.close();
  });

  test.each([
    ["none", undefined],
    ["a wrong one", "x".repeat(30)],
  ])("with %s is rejected immediately", async (_, token) => {
    await expect(cluster.connect({ token })).rejects.toMatchObject({
      code: "KHONSU_UNAUTHENTICATED",
      retryable: false,
    });
  });

  test("whose token expires is rejected in the middle of its session", async () => {
    const client = await cluster.connect({ token: TOKEN });
    await client.transact((tx) => tx.write("k", one(1)));
    now = Date.parse("2027-01-01T00:00:00Z");
    await expect(client.transact((tx) => tx.read("k"))).rejects.toMatchObject({
      code: "KHONSU_UNAUTHENTICATED",
    });
    await client.close();
  });

  test("whose token is replaced in the file uses the new one from the next connection on", async () => {
    let token = TOKEN;
    const client = await cluster.connect({ token: () => token });
    await client.transact((tx) => tx.write("k", one(1)));
    const sha256 = createHash("sha256").update("another-token-of-alice").digest("hex");
    write({ tokens: [{ name: "alice", sha256 }] });
    await expect.poll(() => tokens.authenticate(TOKEN)).toBeUndefined();
    expect(tokens.authenticate("another-token-of-alice")).toEqual({ name: "alice", expiresAt: undefined });
    token = "another-token-of-alice";
    expect(valuesOf(await client.transact((tx) => tx.read("k")))).toEqual([1]);
    await client.close();
  });
});

describe("without a token", () => {
  const transports = {
    Connect: () => createConnectTransport({ baseUrl: cluster.url, httpVersion: "2" }),
    gRPC: () => createGrpcTransport({ baseUrl: cluster.url }),
    "gRPC-web": () => createGrpcWebTransport({ baseUrl: cluster.url, httpVersion: "1.1" }),
  };

  test.each(Object.entries(transports))("%s has no effect, and the error says so", async (_, transport) => {
    const refused = { code: Code.Unauthenticated };
    const khonsu = createClient(KhonsuService, transport());
    const error = await khonsu
      .put({ key: "k", rows: encodeBatches([one(1)]) })
      .catch((reason: unknown) => reason);
    expect(error).toMatchObject(refused);
    const [failure] = (error as { findDetails: (schema: typeof FailureSchema) => unknown[] }).findDetails(
      FailureSchema,
    );
    expect(failure).toMatchObject({ code: "KHONSU_UNAUTHENTICATED", retryable: false });
    await expect(khonsu.scan({})[Symbol.asyncIterator]().next()).rejects.toMatchObject(refused);
    const client = createClient(ClientService, transport());
    await expect(client.describe({})).rejects.toMatchObject(refused);
    await expect(client.exchange({})[Symbol.asyncIterator]().next()).rejects.toMatchObject(refused);
    expect(await cluster.session().transact((tx) => tx.read("k"))).toBeUndefined();
  });

  test("no stream is opened", async () => {
    async function* nothing(): AsyncGenerator<never> {
      yield* [];
    }
    const grpc = createGrpcTransport({ baseUrl: cluster.url });
    const session = createClient(ClientService, grpc).session(nothing());
    await expect(session[Symbol.asyncIterator]().next()).rejects.toMatchObject({
      code: Code.Unauthenticated,
    });
    const reflection = createClient(ServerReflection, grpc).serverReflectionInfo(nothing());
    await expect(reflection[Symbol.asyncIterator]().next()).rejects.toMatchObject({
      code: Code.Unauthenticated,
    });
  });

  test("health is open, for load balancers", async () => {
    const health = createClient(Health, createGrpcTransport({ baseUrl: cluster.url }));
    expect(await health.check({})).toMatchObject({ status: 1 });
  });

  test("the response arrives before the request body is sent", async () => {
    const [host, port] = cluster.addresses[0]!.split(":");
    const status = await new Promise((resolve, reject) => {
      const headers = { "content-type": "application/json", "content-length": "1000000" };
      const request = httpRequest({
        host,
        port,
        path: "/khonsu.client.v1.KhonsuService/Put",
        method: "POST",
        headers,
      });
      request.on("response", (response) => {
        resolve(response.statusCode);
        request.destroy();
      });
      request.on("error", reject);
      request.write("{");
    });
    expect(status).toBe(401);
  });

  test("a client that keeps sending the body of a refused request is disconnected", async () => {
    const [host, port] = cluster.addresses[0]!.split(":");
    const socket = createConnection(Number(port), host);
    let received = "";
    socket.on("data", (chunk) => (received += chunk)).on("error", () => {});
    socket.write(
      `POST /khonsu.client.v1.KhonsuService/Put HTTP/1.1\r\nhost: ${host}\r\n` +
        "content-type: application/json\r\ncontent-length: 1000000\r\n\r\n",
    );
    // An idle connection would be closed anyway.
    const sending = setInterval(() => socket.write(" "), 50);
    onTestFinished(() => {
      clearInterval(sending);
      socket.destroy();
    });
    await expect.poll(() => socket.destroyed, { timeout: 15_000 }).toBe(true);
    expect(received).toMatch(/^HTTP\/1.1 401 /);
  });
});

describe("the token file", () => {
  test("that becomes unusable leaves the previous tokens valid", async () => {
    const failures: string[] = [];
    const own = new TokenFile({
      path,
      now: () => now,
      pollMs: 10,
      onFailure: ({ message }) => failures.push(message),
    });
    // Immediately: no change is missed, however soon it happens.
    write("{ this is no JSON");
    await expect.poll(() => failures).toHaveLength(1);
    expect(own.authenticate(TOKEN)).toMatchObject({ name: "alice" });
    own.close();
  });

  test.each([
    ["is emptied", "", []],
    ["has only white space", " \n", []],
    ["keeps a comma after a removal", `{ "tokens": [{ "name": "a", "token": "${TOKEN}" },] }`, ["a"]],
    [
      "has an entry in a comment",
      `{ "tokens": [\n// { "name": "a", "token": "${TOKEN}" },\n{ "name": "b", "token": "${TOKEN}-b" }] }`,
      ["b"],
    ],
  ])("that %s admits only the tokens that it still lists", async (_, text, names) => {
    const entries = [
      { name: "a", token: TOKEN },
      { name: "b", token: `${TOKEN}-b` },
    ];
    write(JSON.stringify({ tokens: entries }));
    const own = new TokenFile({ path, pollMs: 10 });
    onTestFinished(() => own.close());
    write(text);
    await expect
      .poll(() => entries.flatMap(({ token }) => own.authenticate(token)?.name ?? []))
      .toEqual(names);
  });

  test("that keeps its size and its time of modification is read again", async () => {
    const change = (token: string) => {
      writeFileSync(path, JSON.stringify({ tokens: [{ name: "a", token }] }));
      utimesSync(path, 1, 1);
    };
    const other = TOKEN.toUpperCase();
    change(other);
    await expect.poll(() => tokens.authenticate(other), { timeout: 5000 }).toBeDefined();
    change(TOKEN);
    await expect.poll(() => tokens.authenticate(other), { timeout: 5000 }).toBeUndefined();
  });

  test("with a syntax error is a problem until it is mended, and no token is quoted", async () => {
    write(`{ "tokens": [{ "token": ${TOKEN} }] }`);
    await expect.poll(() => tokens.problem, { timeout: 5000 }).toContain("JSON");
    expect(tokens.problem).not.toContain(TOKEN.slice(0, 5));
    write({ tokens: [] });
    await expect.poll(() => tokens.problem).toBeUndefined();
  });

  test("revokes a token although a name in it is not UTF-8", async () => {
    write({ tokens: [{ name: "a", token: TOKEN }] });
    await expect.poll(() => tokens.authenticate(TOKEN), { timeout: 5000 }).toBeDefined();
    writeFileSync(path, JSON.stringify({ tokens: [{ name: "José", token: TOKEN.toUpperCase() }] }), "latin1");
    await expect.poll(() => tokens.authenticate(TOKEN), { timeout: 5000 }).toBeUndefined();
  });

  test.each(["utf8", "utf16le"] as const)(
    "may be %s with a byte-order mark, and expire in UTC",
    (encoding) => {
      vi.stubEnv("TZ", "America/Los_Angeles");
      onTestFinished(() => void vi.unstubAllEnvs());
      const content = { tokens: [{ name: "a", token: TOKEN, expires: "2027-01-01T00:00:00" }] };
      writeFileSync(path, `\ufeff${JSON.stringify(content)}`, encoding);
      const own = new TokenFile({ path, now: () => now });
      own.close();
      expect(own.authenticate(TOKEN)).toEqual({ name: "a", expiresAt: Date.UTC(2027, 0, 1) });
    },
  );

  const date = "2027-01-01T00:00:00Z";
  test.each<readonly [string, unknown]>([
    ["is not there", undefined],
    ["is not JSON", "nonsense"],
    ["has no list", { tokens: {} }],
    ["has an entry without a name", { tokens: [{ token: TOKEN }] }],
    ["has a token that is too short", { tokens: [{ name: "a", token: "short" }] }],
    ["has both a token and a digest", { tokens: [{ name: "a", token: TOKEN, sha256: "0".repeat(64) }] }],
    ["has neither", { tokens: [{ name: "a", expires: date }] }],
    ["has an invalid digest", { tokens: [{ name: "a", sha256: "00" }] }],
    ["has an invalid date", { tokens: [{ name: "a", token: TOKEN, expires: "soon" }] }],
    ["has an unknown field", { tokens: [{ name: "a", token: TOKEN, expiry: date }] }],
    [
      "has a token twice",
      {
        tokens: [
          { name: "a", token: TOKEN },
          { name: "b", sha256: createHash("sha256").update(TOKEN).digest("hex") },
        ],
      },
    ],
  ])("that %s is refused", (_, content) => {
    if (content === undefined) rmSync(path);
    else write(content);
    expect(() => new TokenFile({ path })).toThrow(expect.objectContaining({ code: "KHONSU_TOKENS_INVALID" }));
    write({ tokens: [] });
  });

  test.each(["/* here */", "// here\n"])("that has the comment %j is refused with its line", (comment) => {
    writeFileSync(path, `{ "tokens": [\n{ "name": "a\\"//b",\n"token": ${comment} "${TOKEN}" }] }`);
    expect(() => new TokenFile({ path })).toThrow(/valid JSON \(see line 3\): JSON has no comments$/);
    write({ tokens: [] });
  });

  test("that has a token as the name of a field is refused without quoting it", () => {
    write({ tokens: [{ [TOKEN]: "alice" }] });
    expect(() => new TokenFile({ path })).toThrow(/has an unknown field$/);
    write({ tokens: [] });
  });
});

describe("a page in a browser", () => {
  const call = (origin: string, method = "OPTIONS") =>
    fetch(`${cluster.url}/khonsu.client.v1.KhonsuService/Get`, {
      method,
      headers: { origin, "content-type": "application/json", authorization: `Bearer ${TOKEN}` },
      ...(method === "POST" && { body: JSON.stringify({ key: "k" }) }),
    });

  test("from an allowed origin may send requests and read the responses", async () => {
    const preflight = await call("https://app.example");
    expect(preflight.status).toBe(204);
    expect(preflight.headers.get("access-control-allow-origin")).toBe("https://app.example");
    expect(preflight.headers.get("access-control-allow-headers")).toContain("authorization");
    const response = await call("https://app.example", "POST");
    expect(response.status).toBe(200);
    expect(response.headers.get("access-control-allow-origin")).toBe("https://app.example");
  });

  test("from another origin may not", async () => {
    expect((await call("https://evil.example")).status).toBe(403);
    expect(
      (await call("https://evil.example", "POST")).headers.get("access-control-allow-origin"),
    ).toBeNull();
  });
});

describe("when clients must present a certificate", () => {
  const makeWorld = async () => {
    const [peers, clients] = [await makeCa("peers"), await makeCa("clients")];
    const tls = { ...(await signedBy(peers)), clientCa: clients.certificate };
    const cluster = await MemoryCluster.open({
      tls,
      routes: { authenticate: tokens, needsCertificate: true },
    });
    const connect = (shown: Pick<ClientTls, "certificate" | "key">, token: string | undefined = TOKEN) =>
      connectCluster({
        addresses: cluster.addresses,
        token,
        tls: { ca: peers.certificate, ...shown },
        timeouts: { totalMs: 100 },
      });
    return { peers, clients, cluster, connect };
  };
  const shownOf = ({ certificate, key }: ClientTls) => ({ certificate, key });

  test("a certificate from the client CA admits a client with its token; no certificate or another CA's does not", async () => {
    const { peers, clients, cluster, connect } = await makeWorld();
    const mine = shownOf(await signedBy(clients, "client"));
    const client = await connect(mine);
    await client.transact((tx) => tx.write("k", one(1)));
    expect(valuesOf(await client.transact((tx) => tx.read("k")))).toEqual([1]);
    await client.close();
    const code = "KHONSU_UNAUTHENTICATED";
    await expect(connect(mine, "a-token-that-nobody-has")).rejects.toMatchObject({ code });
    await expect(connect({})).rejects.toMatchObject({ code });
    await expect(connect(shownOf(await signedBy(peers)))).rejects.toMatchObject({ code });
    const strange = await makeCa("strange");
    await expect(connect(shownOf(await signedBy(strange)))).rejects.toMatchObject({ code });
    await cluster.close();
  });

  test("a chain is verified by signature, so a name shared by two CAs admits no caller as a peer", async () => {
    const [peers, clients] = [await makeCa("authority"), await makeCa("authority")];
    const [ofPeers, ofClients] = [peers, clients].map(({ certificate }) => [
      new X509Certificate(certificate),
    ]);
    const peer = new X509Certificate((await signedBy(peers)).certificate);
    const client = new X509Certificate((await signedBy(clients)).certificate);
    expect([isSignedBy([peer], ofPeers!), isSignedBy([peer], ofClients!)]).toEqual([true, false]);
    expect([isSignedBy([client], ofPeers!), isSignedBy([client], ofClients!)]).toEqual([false, true]);
    expect(isSignedBy([peer], [])).toBe(false);
  });

  test("a certificate without its key, or with the wrong key, is rejected before any node is called", async () => {
    const { certificate } = await signedBy(await makeCa("a"));
    const { key } = await signedBy(await makeCa("b"));
    const connect = (shown: ClientTls) => connectCluster({ addresses: ["127.0.0.1:1"], tls: shown });
    await expect(connect({ certificate })).rejects.toMatchObject({ code: "KHONSU_INVALID_OPTION" });
    await expect(connect({ certificate, key })).rejects.toMatchObject({ code: "KHONSU_TLS_INVALID" });
  });
});

test("over TLS only a client that trusts the CA connects", async () => {
  const authority = await makeCa("authority");
  const tls = await signedBy(authority);
  const secret = await MemoryCluster.open({ tls, routes: { authenticate: tokens } });
  const client = await connectCluster({
    addresses: secret.addresses,
    token: TOKEN,
    tls: { ca: authority.certificate },
  });
  await client.transact((tx) => tx.write("k", one(1)));
  expect(valuesOf(await client.transact((tx) => tx.read("k")))).toEqual([1]);
  await client.close();
  const timeouts = { totalMs: 100 };
  const wary = connectCluster({ addresses: secret.addresses, token: TOKEN, tls: {}, timeouts });
  await expect(wary).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
  const plain = connectCluster({ addresses: secret.addresses, token: TOKEN, timeouts, connectMs: 100 });
  await expect(plain).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
  await secret.close();
});

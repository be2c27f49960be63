/** AP-33 to AP-35, CL-14: what callers without a client's token can and cannot do to a running node. */
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { CallerLimits } from "../../src/app/caller-limits.ts";
import { SocketLimits } from "../../src/app/socket-limits.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { LONG_TIMEOUTS } from "../node/calm.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { testPath } from "../run-khonsu.ts";
import { USERS, userToken, writeUserKey } from "./users.ts";

const [ADMIN, READER] = ["a".repeat(20), "r".repeat(20)];
const CONNECTIONS = 24;
const directory = new TemporaryDirectory("khonsu-visitors-");
const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 30_000 });
let cluster: LocalCluster;
let address: string;

beforeAll(async () => {
  const tokens = join(directory.path, "tokens.json");
  const reader = { name: "reader", token: READER, readOnly: true };
  writeFileSync(tokens, JSON.stringify({ tokens: [{ name: "admin", token: ADMIN }, reader] }));
  cluster = await LocalCluster.open(2, {
    ...LONG_TIMEOUTS,
    ...{ tokens, pages: "clients", secret: "s".repeat(20), limits: { connections: CONNECTIONS } },
    app: { module: testPath("app/greeter.ts"), callsPerSecond: 20 },
    users: { ...USERS, keyFile: writeUserKey(directory.path) },
    placement: { shards: 1 },
    log: { level: "silent" },
  });
  address = cluster.node(1).address;
});
afterAll(async () => {
  await cluster.close();
  directory[Symbol.dispose]();
});

/** Each request has a new connection. */
async function send(path: string, token?: string, headers: Record<string, string> = {}, body = "") {
  const session = connectHttp2(`http://${address}`).on("error", () => {});
  const authorization = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const head = { ":method": "POST", ":path": path, "content-type": "application/json" };
  const stream = session.request({ ...head, ...authorization, ...headers }).end(body);
  const [response] = await once(stream, "response");
  const text = (await stream.toArray()).join("");
  session.destroy();
  return { status: response[":status"], type: response["content-type"], text };
}

async function openSocket() {
  const socket = new WebSocket(`ws://${address}/app/socket.v1`);
  const items: string[] = [];
  socket.binaryType = "arraybuffer";
  socket.onmessage = ({ data }) => items.push(...Buffer.from(data).toString().split("\n"));
  onTestFinished(() => socket.close());
  const isOpen = await new Promise<boolean>((resolve) => {
    socket.onopen = () => resolve(true);
    socket.onerror = () => resolve(false);
  });
  if (isOpen) socket.send("ping 2\nping 3");
  const receives = (item: RegExp) =>
    eventually(() => expect(items).toContainEqual(expect.stringMatching(item)));
  return { socket, items, isOpen, receives };
}

const as = (user: object) => ({ "khonsu-as": encodeURIComponent(JSON.stringify(user)) });
const callId = () => `${Date.now()}-0123456789abcdef`;

test("only a client that may write calls as a user, and then has that user's access", async () => {
  const ann = as({ id: "ann" });
  expect((await send("/app/whoami", ADMIN, ann)).text).toBe('{"result":"ann"}\n');
  const refused = [
    await send("/app/whoami", READER, ann),
    await send("/app/whoami", await userToken("bob"), ann),
    await send("/app/whoami", undefined, ann),
    await send("/app/write", ADMIN, ann),
    await send("/app/whoami", ADMIN, as({ id: "" })),
    await send("/app/whoami", ADMIN, as({ id: "ann", claims: [] })),
    await send("/app/whoami", ADMIN, { "khonsu-as": "%" }),
  ];
  expect(refused.map(({ status }) => status)).toEqual([403, 403, 401, 403, 400, 400, 400]);
});

test.each([
  ["/app/read", "application/json", ""],
  ["/admin/directory", "application/json", "{}"],
  ["/grpc.health.v1.Health/Check", "application/json", "{}"],
  ["/grpc.health.v1.Health/Check", "application/grpc", "\0\0\0\0\0"],
  ["/arrow.flight.protocol.FlightService/ListActions", "application/grpc", "\0\0\0\0\0"],
])("the spelling of the media type does not matter for %s with %s", async (path, type, body) => {
  const plain = await send(path, ADMIN, { "content-type": type }, body);
  expect([404, 415]).not.toContain(plain.status);
  for (const spelling of [type.toUpperCase(), `${type} ; Charset="UTF-8"`, `${type};`])
    expect(await send(path, ADMIN, { "content-type": spelling }, body)).toEqual(plain);
});

test("an address that sends too many wrong tokens is slowed down, and its valid tokens still work", async () => {
  const { items, receives, socket } = await openSocket();
  const wrong = Array.from({ length: 30 }, (_, i) => `token wrong\ncall ${i} ${callId()} whoami`);
  socket.send([...wrong, `token ${await userToken("cy")}`, `call 30 ${callId()} whoami`].join("\n"));
  await receives(/^reply 30 {"result":"cy"}/);
  expect(items.join()).toMatch(/KHONSU_UNAUTHENTICATED.*KHONSU_OVERLOADED/);
  await eventually(async () => {
    const replies = await Promise.all(Array.from({ length: 12 }, () => send("/app/whoami", "wrong")));
    expect(replies.map(({ status }) => status)).toContain(429);
  });
  expect((await send("/app/whoami", await userToken("dee"))).status).toBe(200);
});

test("a flood of pings is not answered in full", async () => {
  const { items, receives, socket } = await openSocket();
  socket.send(`${"ping\n".repeat(5000)}call 1 ${callId()} greet {"name":"a"}`);
  await receives(/^reply 1 {"result"/);
  expect(items.length).toBeLessThan(2500);
});

test("each socket has a few pings of its own, whatever the others of its address send", () => {
  const limits = new CallerLimits({ callsPerSecond: 6, openCalls: 1, subscriptions: 1 }, () => 0);
  const options = { limits, access: { authenticator: undefined, needsCertificate: false }, users: undefined };
  const pongsOf = (address: string): number => {
    const source = { address, mayBeClient: false };
    const socket = new SocketLimits(source, options, { now: () => 0, schedule: () => () => {} });
    return Array.from({ length: 20 }).filter(() => socket.admitsPing()).length;
  };
  expect(["a", "a", "b"].map(pongsOf)).toEqual([10, 4, 10]);
});

test("a withdrawn key ends the subscriptions of a socket that sends nothing, and then its calls", async () => {
  const { receives, socket } = await openSocket();
  socket.send(`token ${await userToken("eve")}\nwatch 1 whoami`);
  await receives(/^value 1 .*eve/);
  const { publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  writeFileSync(join(directory.path, "users.pem"), publicKey.export({ type: "spki", format: "pem" }));
  onTestFinished(() => void writeUserKey(directory.path));
  await receives(/^end 1 .*KHONSU_UNAUTHENTICATED/);
  socket.send(`call 2 ${callId()} whoami`);
  await receives(/^reply 2 .*KHONSU_UNAUTHENTICATED/);
});

test("visitors and silent connections leave room for clients, health checks and a peer that returns", async () => {
  await cluster.stop(2);
  const sockets = [];
  for (let i = 0; i < CONNECTIONS; i++) sockets.push(await openSocket());
  expect(sockets.filter(({ isOpen }) => isOpen).length).toBeLessThanOrEqual(0.75 * CONNECTIONS);
  for (let i = 0; i < 3 * CONNECTIONS; i++) {
    const silent = connect(Number(address.split(":")[1]), "127.0.0.1").on("error", () => {});
    onTestFinished(() => void silent.destroy());
    await once(silent, "connect");
  }
  expect((await send("/app/whoami", await userToken("fay"))).status).toBe(503);
  expect((await send("/grpc.health.v1.Health/Check", undefined, {}, "{}")).status).toBe(200);
  await (await cluster.start(2)).ready();
  expect((await send("/app/write", ADMIN)).status).toBe(200);
});

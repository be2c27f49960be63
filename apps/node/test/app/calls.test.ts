/** AP-13: an app on three nodes, called over WebSockets and HTTP. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectApp } from "@khonsu/app/client";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { LONG_TIMEOUTS } from "../node/calm.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { testPath } from "../run-khonsu.ts";
import type tickets from "./tickets.ts";
import { USERS, userToken, writeUserKey } from "./users.ts";

const ADMIN = "a".repeat(20);
const ORIGIN = "https://app.example";
const PATIENTLY = { timeout: 60_000 };
const directory = new TemporaryDirectory("khonsu-calls-");
let cluster: LocalCluster;

beforeAll(async () => {
  const tokens = join(directory.path, "tokens.json");
  writeFileSync(tokens, JSON.stringify({ tokens: [{ name: "admin", token: ADMIN }] }));
  cluster = await LocalCluster.open(3, {
    ...LONG_TIMEOUTS,
    ...{ tokens, pages: "clients", secret: "s".repeat(20), browserOrigins: [ORIGIN] },
    app: { module: testPath("app/tickets.ts"), argumentBytes: 2000, openCalls: 30, timeoutMs: 5000 },
    users: { ...USERS, keyFile: writeUserKey(directory.path) },
    placement: { shards: 1 },
    log: { level: "silent" },
  });
});
afterAll(async () => {
  await cluster.close();
  directory[Symbol.dispose]();
});

const connect = (token?: string, addresses = cluster.addresses) =>
  connectApp<typeof tickets>({ addresses, token });
const leader = () =>
  vi.waitUntil(
    () => cluster.nodes.find((node) => node.status().shards[0]!.here?.role === "leader"),
    PATIENTLY,
  );

function post(name: string, body: string | ReadableStream, headers: Record<string, string> = {}) {
  const init = { method: "POST", body, headers: { "content-type": "application/json", ...headers } };
  return fetch(`http://${cluster.addresses[0]}/app/${name}`, { ...init, duplex: "half" } as RequestInit);
}

async function metric(address: string, name: string): Promise<number> {
  const response = await fetch(`http://${address}/metrics`, {
    headers: { authorization: `Bearer ${ADMIN}` },
  });
  const line = (await response.text()).split("\n").find((each) => each.startsWith(name));
  return Number(line?.split(" ").at(-1) ?? 0);
}

test("each user gets their own rows, with dates and bigints, and an AppError whole", async () => {
  const [ann, bob] = [connect(await userToken("ann")), connect(await userToken("bob"))];
  await connect(ADMIN).addShow({ name: "solo", left: 1 });
  expect(await ann.book({ show: "solo" })).toBe(1);
  await expect(bob.book({ show: "solo" })).rejects.toMatchObject({
    name: "AppError",
    code: "SOLD_OUT",
    data: { show: "solo" },
  });
  expect(await ann.myTickets()).toEqual([{ show: "solo", seat: 1n, owner: "ann", at: new Date(0) }]);
  expect(await bob.myTickets()).toEqual([]);
  expect((await connect().allShows())?.numRows).toBe(2);
});

test("calls through all nodes run on the leader and share commits; each node counts its own", async () => {
  const token = await userToken("cy");
  const commits = () =>
    Promise.all(cluster.addresses.map((each) => metric(each, 'khonsu_commits_total{result="committed"')));
  const served = () =>
    metric(cluster.addresses[2]!, 'khonsu_function_calls_total{function="book",result="ok"');
  await connect(ADMIN).addShow({ name: "arena", left: 1_000_000 });
  // On a busy machine the leader may move, so this waits for a round that one leader has served.
  await vi.waitFor(async () => {
    const [before, servedBefore, first] = [await commits(), await served(), await leader()];
    const calls = cluster.addresses.flatMap((address) => {
      const api = connect(token, [address]);
      return Array.from({ length: 20 }, () => api.book({ show: "arena" }));
    });
    await Promise.allSettled(calls);
    expect(new Set(await Promise.all(calls)).size).toBe(60);
    const added = (await commits()).map((count, i) => count - before[i]!);
    expect(added.map((count) => count > 0)).toEqual(cluster.nodes.map((node) => node === first));
    expect(Math.max(...added)).toBeLessThan(60);
    expect((await served()) - servedBefore).toBe(20);
  }, PATIENTLY);
});

test.each<[number, string, string, string, Record<string, string>?]>([
  [404, "KHONSU_FUNCTION_UNKNOWN", "missing", ""],
  [400, "KHONSU_INVALID_ARGUMENTS", "echo", "{"],
  [400, "KHONSU_INVALID_OPTION", "echo", "1", { "content-type": "text/plain" }],
  [400, "KHONSU_INVALID_OPTION", "echo", "1", { "khonsu-call-id": "7" }],
  [401, "KHONSU_UNAUTHENTICATED", "myTickets", ""],
  [401, "KHONSU_UNAUTHENTICATED", "echo", "1", { authorization: "Bearer wrong" }],
  [401, "KHONSU_UNAUTHENTICATED", "echo", "1", { authorization: "Basic d3Jvbmc=" }],
  [403, "KHONSU_PERMISSION_DENIED", "myTickets", "", { authorization: `Bearer ${ADMIN}` }],
  [413, "KHONSU_FRAME_TOO_LARGE", "echo", " ".repeat(2001)],
])("a bad request gets %i %s", async (status, code, name, body, headers) => {
  const response = await post(name, body, headers);
  expect([response.status, await response.json()]).toMatchObject([status, { error: { code } }]);
});

test("arguments of unannounced length are limited too", async () => {
  expect((await post("echo", new Blob([" ".repeat(2001)]).stream())).status).toBe(413);
});

test("a page of an allowed origin may call, and read the reply", async () => {
  const headers = { origin: ORIGIN, "access-control-request-method": "POST" };
  const preflight = await fetch(`http://${cluster.addresses[0]}/app/echo`, { method: "OPTIONS", headers });
  expect(preflight.headers.get("access-control-allow-headers")).toContain("khonsu-call-id");
  for (const response of [preflight, await post("echo", "1", headers), await post("missing", "", headers)])
    expect(response.headers.get("access-control-allow-origin")).toBe(ORIGIN);
});

test("a user with too many open calls is refused, and other users are served", async () => {
  const abort = new AbortController();
  const headers = { "content-type": "application/json", authorization: `Bearer ${await userToken("dee")}` };
  const init = { method: "POST", headers, signal: abort.signal };
  const calls = Array.from({ length: 31 }, () => fetch(`http://${cluster.addresses[0]}/app/hang`, init));
  expect((await Promise.race(calls)).status).toBe(429);
  expect(await connect(await userToken("eve")).echo(1n)).toBe(1n);
  abort.abort();
  await Promise.allSettled(calls);
});

test("concurrent calls share a connection and a message, and each runs as the user of its token", async () => {
  const tokens = [await userToken("gil"), "forged", undefined, await userToken("hal")];
  const sent: string[] = [];
  class Recording extends WebSocket {
    override send(message: string): void {
      sent.push(message);
      super.send(message);
    }
  }
  const webSocket = vi.fn((url: string) => new Recording(url));
  let asked = 0;
  const token = () => tokens[asked++ % tokens.length];
  const api = connectApp<typeof tickets>({ addresses: cluster.addresses, token, webSocket });
  const whoami = () => api.whoami().catch(({ code }) => code);
  for (const _ of [1, 2])
    expect(await Promise.all(tokens.map(whoami))).toEqual(["gil", "KHONSU_UNAUTHENTICATED", "nobody", "hal"]);
  // Pings, and calls that are sent again during an election, may add messages.
  const shared = sent.filter((message) => message.match(/^call /gm)?.length === tokens.length);
  expect(shared.length).toBeGreaterThanOrEqual(2);
  expect(webSocket.mock.calls.length).toBeLessThanOrEqual(cluster.addresses.length);
  expect(sent.join("\n")).toMatch(/^confirm \S+ whoami$/m);
  api.close();
  await expect(api.whoami()).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
});

test.each([
  ["a user", () => userToken("ida")],
  ["an address", () => undefined],
])("the limits of %s apply to a connection, and a refused call does not end it", async (_, tokenOf) => {
  const api = connect(await tokenOf());
  for (const text of ["é".repeat(1001), "x".repeat(9e6)])
    await expect(api.echo(text)).rejects.toMatchObject({ code: "KHONSU_FRAME_TOO_LARGE" });
  const refused = () =>
    metric(cluster.addresses[0]!, 'khonsu_function_calls_total{function="echo",result="KHONSU_OVERLOADED"');
  const refusedBefore = await refused();
  const results = await Promise.all(Array.from({ length: 31 }, () => api.echo("a\n b")));
  // The client has waited for room.
  expect([results, (await refused()) - refusedBefore]).toEqual([Array(31).fill("a\n b"), 1]);
});

test.each(["", "token", "begin 1", "ping\n".repeat(30_000).trim()])(
  "a malformed message ends its connection",
  async (message) => {
    const socket = new WebSocket(`ws://${cluster.addresses[0]}/app/socket.v1`);
    socket.onopen = () => socket.send(message);
    await new Promise((resolve) => socket.addEventListener("close", resolve));
  },
);

test.each(["ping", "ping 2"])("an old client, which begins with %s, is told to upgrade", async (hello) => {
  const socket = new WebSocket(`ws://${cluster.addresses[0]}/app/socket.v1`);
  const items: string[] = [];
  socket.binaryType = "arraybuffer";
  socket.onmessage = ({ data }) => items.push(...Buffer.from(data).toString().split("\n"));
  socket.onopen = () =>
    socket.send(`${hello}\ncall 1 ${Date.now()}-${"a".repeat(16)} book {}\nwatch 2 shows`);
  await expect.poll(() => items.length, { timeout: 10_000 }).toBe(3);
  socket.close();
  expect(items.slice(1)).toEqual([
    expect.stringMatching(/^reply 1 .*KHONSU_PROTOCOL_VERSION/),
    expect.stringMatching(/^end 2 .*KHONSU_PROTOCOL_VERSION/),
  ]);
});

test("AP-23 a client's mutations keep their order on each node, over overloads and lost connections", async () => {
  await connect(ADMIN).addShow({ name: "queue", left: 1000 });
  for (const [i, address] of cluster.addresses.entries()) {
    let messages = 0;
    const webSocket = (url: string) => {
      const socket = new WebSocket(url);
      socket.addEventListener("message", (event) => {
        if (++messages % 7 !== 0) return;
        event.stopImmediatePropagation();
        socket.close();
      });
      return socket;
    };
    const api = connectApp<typeof tickets>({
      addresses: [address],
      token: await userToken(`jo${i}`),
      webSocket,
    });
    const seats = await Promise.all(Array.from({ length: 100 }, () => api.book({ show: "queue" })));
    expect(seats).toEqual(seats.map((_, n) => 1000 - 100 * i - n));
    api.close();
  }
});

test("every call is applied once while replies are lost and the leader stops", async () => {
  const token = await userToken("fay");
  let attempts = 0;
  const webSocket = (url: string) => {
    const socket = new WebSocket(url);
    socket.addEventListener("message", (event) => {
      if (++attempts % 3 !== 0) return;
      event.stopImmediatePropagation();
      socket.close();
    });
    return socket;
  };
  const api = connectApp<typeof tickets>({ addresses: cluster.addresses, token, webSocket });
  const seats: number[] = [];
  const caller = async () => {
    for (let i = 0; i < 8; i++)
      if (seats.push(await api.book({ show: "gala" })) === 10) await cluster.stop((await leader()).node);
  };
  await Promise.all(Array.from({ length: 5 }, caller));
  const booked = (await api.myTickets()).map(({ seat }) => Number(seat));
  expect(booked).toEqual(seats.sort((a, b) => a - b));
  expect(booked).toHaveLength(40);
});

/** AP-19, AP-21, AP-22: a client's subscriptions, against nodes that the test plays. */
import { expect, test } from "vitest";
import type { TokenSource } from "../src/client.ts";
import { OTHER_USER } from "../src/connection/protocol.ts";
import { refusal } from "../src/reply.ts";
import { watchParts } from "../src/watch/query-state.ts";
import { fakeNodes, tokenOf } from "./fake-node.ts";

async function open(token?: TokenSource, addresses?: string[]) {
  const { client, runtime, sockets } = fakeNodes(token, addresses);
  const seen: unknown[] = [];
  const { stop } = watchParts(client.watch, { name: "count", parts: [""] }, ({ connected, data, status }) =>
    seen.push(connected ? (data?.[0] ?? status) : "disconnected"),
  );
  await runtime.elapse(1);
  sockets[0]!.respond("watch", "value", '{"result":0}');
  return { client, runtime, seen, sockets, stop };
}

test("a reply from another node waits until the subscriptions have moved there", async () => {
  const { client, runtime, seen, sockets } = await open();
  const call = client.call("add", undefined).reply.then(() => seen.push("resolved"));
  await runtime.elapse(1);
  sockets[0]!.respond("call", "reply", refusal("KHONSU_UNAVAILABLE", ""));
  await runtime.elapse(100);
  sockets[1]!.respond("call", "reply", '{"result":null}');
  await runtime.elapse(100);
  sockets[1]!.respond("watch", "value", '{"result":1}');
  await runtime.settle(call);
  expect([seen, sockets[0]!.items.includes("unwatch 1")]).toEqual([[0, 1, "resolved"], true]);
});

test.each([refusal("KHONSU_UNAVAILABLE", ""), '{"error":{"message":"","code":"KHONSU_UNAVAILABLE"}}'])(
  "after the reply %s a call gets a new connection, which may lead to another node",
  async (reply) => {
    const { client, runtime, sockets } = await open(undefined, ["http://balancer"]);
    const call = client.call("add", undefined).reply;
    for (let second = 0; second < 7 && sockets.length === 1; second++) {
      await runtime.elapse(1);
      sockets[0]!.say("resumed");
      await runtime.elapse(1);
      sockets[0]!.respond("call", "reply", reply);
      await runtime.elapse(1000);
    }
    expect([sockets.length, runtime.now() > 5000]).toEqual([2, true]);
    sockets[1]!.respond("call", "reply", '{"result":1}');
    expect(await runtime.settle(call)).toBe('{"result":1}');
    client.close();
    expect(sockets.map(({ isClosed }) => isClosed)).toEqual([true, true]);
  },
);

test("late replies on a replaced connection do not restart the subscriptions", async () => {
  const { client, runtime, sockets } = await open(undefined, ["http://balancer"]);
  const late = client.call("add", undefined).reply;
  await runtime.elapse(5500);
  const failed = client.call("add", undefined).reply;
  await runtime.elapse(1);
  sockets[0]!.respond("call", "reply", refusal("KHONSU_UNAVAILABLE", ""));
  await runtime.elapse(100);
  sockets[1]!.respond("call", "reply", '{"result":1}');
  await runtime.elapse(1);
  sockets[1]!.respond("watch", "value", '{"result":1}');
  await runtime.settle(failed);
  sockets[0]!.dispatchEvent(new MessageEvent("message", { data: Buffer.from('reply 2 {"result":2}') }));
  await runtime.elapse(1);
  // They follow the reply, so that the next one on its connection finds them there.
  const watches = sockets.map(({ items }) => items.filter((item) => item.startsWith("watch")).length);
  expect(watches).toEqual([2, 1]);
  await runtime.settle(late);
});

test("a silent node is given up, and an unused connection is closed", async () => {
  const { runtime, seen, sockets, stop } = await open();
  await runtime.elapse(16_000);
  expect(sockets.map(({ isClosed, url }) => [url.slice(0, 6), isClosed])).toEqual([
    ["ws://a", true],
    ["ws://b", false],
  ]);
  sockets[1]!.respond("watch", "value", '{"result":0}');
  stop();
  for (const _ of [1, 2, 3]) {
    sockets[1]!.respond("watch", "pong", "");
    await runtime.elapse(5000);
  }
  expect([seen, sockets.length, sockets[1]!.isClosed]).toEqual([[0, "disconnected", 0], 2, true]);
});

test("a subscription whose token was renewed too late starts again, but not twice with one token", async () => {
  let token = "first";
  const { runtime, seen, sockets } = await open(() => token);
  const expire = () => sockets[0]!.respond("watch", "end", refusal("KHONSU_UNAUTHENTICATED", ""));
  token = "second";
  await runtime.elapse(5000);
  expect(sockets[0]!.items).toContain("token second");
  expire();
  await runtime.elapse(100);
  sockets[0]!.respond("watch", "value", '{"result":1}');
  expire();
  await runtime.elapse(100);
  expect(seen).toEqual([0, 1, "error"]);
});

test("a reply waits for a subscription that starts again with a renewed token", async () => {
  let token = "first";
  const { client, runtime, seen, sockets } = await open(() => token);
  const call = client.call("add", undefined).reply.then(() => seen.push("resolved"));
  await runtime.elapse(1);
  token = "second";
  sockets[0]!.respond("watch", "end", refusal("KHONSU_UNAUTHENTICATED", ""));
  sockets[0]!.respond("call", "reply", '{"result":null}');
  await runtime.elapse(100);
  sockets[0]!.respond("watch", "value", '{"result":1}');
  await runtime.settle(call);
  expect(seen).toEqual([0, 1, "resolved"]);
});

test.each([
  ["KHONSU_UNAUTHENTICATED", tokenOf("ann", 2), 1],
  ["KHONSU_FUNCTION_UNKNOWN", tokenOf("ann", 1), 2],
  ["KHONSU_INVALID_ARGUMENTS", tokenOf("ann", 1), 2],
])(
  "a subscription shows %s, and continues after a fresh token or a rollback",
  async (code, next, attempts) => {
    let token = tokenOf("ann", 1);
    const { runtime, seen, sockets } = await open(() => token);
    const [node] = sockets;
    for (const _ of [1, 2]) {
      node!.respond("watch", "end", refusal(code as never, ""));
      await runtime.elapse(attempts === 1 ? 4000 : 2600);
    }
    expect(node!.names("watch").length).toBe(attempts);
    node!.respond("watch", "end", refusal(code as never, ""));
    token = next;
    await runtime.elapse(5000);
    node!.respond("watch", "value", '{"result":1}');
    expect(seen).toEqual([0, "error", 1]);
  },
);

test("a subscription shows nothing to another user, and continues when its own returns", async () => {
  let token = tokenOf("ann", 1);
  const { runtime, seen, sockets } = await open(() => token);
  for (const user of ["bob", "ann"]) {
    token = tokenOf(user, 2);
    await runtime.elapse(5000);
    sockets[0]!.respond("watch", "value", `{"result":"for ${user}"}`);
  }
  expect(seen).toEqual([0, "error", "for ann"]);
});

test("a token function that hangs once does not keep the subscriptions from moving", async () => {
  let hangs = false;
  const token = () => (hangs ? new Promise<never>(() => (hangs = false)) : "token");
  const { runtime, seen, sockets } = await open(token);
  hangs = true;
  sockets[0]!.dispatchEvent(new Event("close"));
  await runtime.elapse(3000);
  sockets[1]!.respond("watch", "value", '{"result":1}');
  expect(seen).toEqual([0, "disconnected", 1]);
});

test("after a reconnection, new results wait until all subscriptions have one", async () => {
  const { client, runtime, seen, sockets } = await open();
  watchParts(client.watch, { name: "sum", parts: [""] }, () => {});
  await runtime.elapse(1);
  sockets[0]!.respond("watch", "value", '{"result":0}');
  sockets[0]!.dispatchEvent(new Event("close"));
  await runtime.elapse(100);
  sockets[1]!.say('value 1 {"result":1}');
  expect(seen).toEqual([0, "disconnected"]);
  sockets[1]!.say('value 2 {"result":1}');
  expect(seen).toEqual([0, "disconnected", 1]);
});

test("a subscription that a call of another user has ended continues with its former token", async () => {
  const { runtime, seen, sockets } = await open(() => tokenOf("ann", 1));
  sockets[0]!.respond("watch", "end", OTHER_USER);
  await runtime.elapse(5000);
  sockets[0]!.respond("watch", "value", '{"result":1}');
  expect(seen).toEqual([0, "error", 1]);
});

test("AP-56: a stale subscription stays on its link, and neither moves nor delays the others", async () => {
  const { client, runtime, seen, sockets } = await open();
  watchParts(client.watch, { name: "total", parts: [""] }, ({ connected }) =>
    seen.push(`total ${connected}`),
  );
  const call = client.call("add", undefined).reply.then(() => seen.push("resolved"));
  await runtime.elapse(1);
  sockets[0]!.respond("watch", "stale", "");
  sockets[0]!.respond("call", "reply", '{"result":null}');
  await runtime.elapse(1);
  expect(seen).toEqual([0, "total false", "resolved"]);
  await call;
  for (let tick = 0; tick < 3; tick++) {
    await runtime.elapse(5000);
    sockets[0]!.say("pong");
  }
  sockets[0]!.respond("watch", "value", '{"result":7}');
  expect([seen.at(-1), sockets.length]).toEqual(["total true", 1]);
});

test.each([[["http://a", "http://b"]], [["http://balancer"]]])(
  "AP-21: subscriptions that are all stale move to another connection of %j, unless calls succeed",
  async (addresses) => {
    const { client, runtime, seen, sockets } = await open(undefined, addresses);
    sockets[0]!.respond("watch", "stale", "");
    const call = client.call("add", undefined).reply;
    await runtime.elapse(1);
    sockets[0]!.respond("call", "reply", '{"result":null}');
    await call;
    await runtime.elapse(6000);
    expect(sockets).toHaveLength(1);
    await runtime.elapse(5000);
    sockets[1]!.respond("watch", "value", '{"result":1}');
    expect(seen).toEqual([0, "disconnected", 1]);
  },
);

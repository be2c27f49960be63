/** AP-19, AP-21, AP-22: a client's subscriptions, against nodes that the test plays. */
import { expect, test } from "vitest";
import { VirtualRuntime } from "../../testkit/src/simulator/cluster/virtual-runtime.ts";
import { Prng } from "../../testkit/src/simulator/prng.ts";
import { AppClient } from "../src/connection/app-client.ts";
import type { AppSocket } from "../src/connection/link.ts";
import { watchParts } from "../src/live/query-state.ts";
import { refusal } from "../src/reply.ts";

class FakeSocket extends EventTarget {
  binaryType = "";
  readonly items: string[] = [];
  readonly url: string;
  isClosed = false;

  constructor(url: string) {
    super();
    this.url = url;
    queueMicrotask(() => this.dispatchEvent(new Event("open")));
  }

  send(message: string): void {
    this.items.push(...message.split("\n"));
  }

  close(): void {
    this.isClosed = true;
  }

  /** Responds to the last item of a kind. */
  respond(to: "call" | "watch", kind: string, reply: string): void {
    const number = this.items.findLast((item) => item.startsWith(to))!.split(" ")[1];
    this.dispatchEvent(new MessageEvent("message", { data: Buffer.from(`${kind} ${number} ${reply}`) }));
  }
}

async function open(token?: () => string, addresses = ["http://a", "http://b"]) {
  const runtime = new VirtualRuntime(new Prng(1));
  const sockets: FakeSocket[] = [];
  const webSocket = (url: string) => sockets[sockets.push(new FakeSocket(url)) - 1] as unknown as AppSocket;
  const client = new AppClient({
    addresses,
    runtime,
    timeoutMs: 30_000,
    token,
    wallClock: () => 0,
    webSocket,
  });
  const seen: unknown[] = [];
  const stop = watchParts(client.watch, { name: "count", parts: [""] }, ({ connected, data, status }) =>
    seen.push(connected ? (data?.[0] ?? status) : "disconnected"),
  );
  await runtime.elapse(1);
  sockets[0]!.respond("watch", "value", '{"result":0}');
  return { client, runtime, seen, sockets, stop };
}

test("a reply from another node waits until the subscriptions have moved there", async () => {
  const { client, runtime, seen, sockets } = await open();
  const call = client.call("add", undefined).then(() => seen.push("resolved"));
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
    const call = client.call("add", undefined);
    for (let second = 0; second < 7 && sockets.length === 1; second++) {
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
  const late = client.call("add", undefined);
  await runtime.elapse(5500);
  const failed = client.call("add", undefined);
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
  const call = client.call("add", undefined).then(() => seen.push("resolved"));
  await runtime.elapse(1);
  token = "second";
  sockets[0]!.respond("watch", "end", refusal("KHONSU_UNAUTHENTICATED", ""));
  sockets[0]!.respond("call", "reply", '{"result":null}');
  await runtime.elapse(100);
  sockets[0]!.respond("watch", "value", '{"result":1}');
  await runtime.settle(call);
  expect(seen).toEqual([0, 1, "resolved"]);
});

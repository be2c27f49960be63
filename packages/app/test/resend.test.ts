/** AP-10, AP-24, AP-26: how a client sends its calls again, against nodes that the test plays. */
import { expect, test } from "vitest";
import { errorCodeOf, OUT_OF_ORDER, refusal } from "../src/reply.ts";
import { fakeNodes, tokenOf } from "./fake-node.ts";

const DONE = '{"result":1}';
const OVERLOADED = refusal("KHONSU_OVERLOADED", "");
const endOf = ({ reply }: { reply: Promise<string> }) =>
  reply.then(
    (text) => errorCodeOf(text) ?? "ok",
    (error) => error.code ?? error.message,
  );

test("a new connection gets all open calls in their order, also one that is open on the former", async () => {
  const { client, runtime, sockets } = fakeNodes();
  for (const name of ["a", "b", "c"]) client.call(name, undefined);
  await runtime.elapse(1);
  sockets[0]!.say("pong 2", `reply 2 ${refusal("KHONSU_UNAVAILABLE", "")}`);
  client.call("d", undefined);
  await runtime.elapse(100);
  expect(sockets.map((socket) => socket.names("call").join(""))).toEqual(["abc", "abcd"]);
});

test("after an overload the calls wait until the node has resumed, and then keep within its room", async () => {
  const { client, runtime, sockets } = fakeNodes();
  const ends = [..."abcde"].map((name) => endOf(client.call(name, undefined)));
  await runtime.elapse(1);
  const [node] = sockets;
  node!.say("pong 2", `reply 3 ${OVERLOADED}`, `reply 4 ${OUT_OF_ORDER}`, `reply 1 ${DONE}`);
  await runtime.elapse(1000);
  expect([node!.items.at(-1), node!.names("call").length]).toEqual(["resume", 5]);
  node!.say(`reply 5 ${OUT_OF_ORDER}`, "resumed");
  await runtime.elapse(100);
  expect(node!.names("call").join("")).toBe("abcdecd");
  node!.say(`reply 2 ${DONE}`, `reply 6 ${DONE}`, `reply 7 ${DONE}`);
  await runtime.elapse(1);
  node!.respond("call", "reply", DONE);
  expect([await runtime.settle(Promise.all(ends)), sockets.length]).toEqual([Array(5).fill("ok"), 1]);
});

test("calls that never find room end with the overload, at their timeout", async () => {
  const { client, runtime, sockets } = fakeNodes(undefined, ["http://a"], 1000);
  const ends = ["a", "b"].map((name) => endOf(client.call(name, undefined)));
  await runtime.elapse(1);
  sockets[0]!.say("pong 2", `reply 1 ${OVERLOADED}`, `reply 2 ${OUT_OF_ORDER}`);
  expect([await runtime.settle(Promise.all(ends)), runtime.now()]).toEqual([
    Array(2).fill("KHONSU_OVERLOADED"),
    1000,
  ]);
});

test.each([
  ["hangs", () => new Promise<never>(() => {}), "KHONSU_TIMEOUT"],
  ["fails", () => Promise.reject(new Error("signed out")), "signed out"],
])(
  "a token function that %s once keeps its call's position; one that always does ends it",
  async (_, fault, end) => {
    let faults = 1;
    const { client, runtime, sockets } = fakeNodes(
      () => (faults-- > 0 ? fault() : "token"),
      ["http://a"],
      1000,
    );
    for (const name of ["a", "b"]) void endOf(client.call(name, undefined));
    await runtime.elapse(500);
    expect(sockets[0]!.names("call")).toEqual(["a", "b"]);
    faults = 100;
    expect([await runtime.settle(endOf(client.call("c", undefined))), runtime.now() <= 1500]).toEqual([
      end,
      true,
    ]);
  },
);

test.each([
  ["a fresh token of its user", tokenOf("ann", 2), "ok"],
  ["the same token", tokenOf("ann", 1), "KHONSU_UNAUTHENTICATED"],
  ["the token of another user", tokenOf("bob", 2), "KHONSU_UNAUTHENTICATED"],
])("a call whose token has expired is sent again only with a fresh one: %s", async (_, next, end) => {
  let token = tokenOf("ann", 1);
  const { client, runtime, sockets } = fakeNodes(() => token);
  const ending = endOf(client.call("a", undefined));
  await runtime.elapse(1);
  token = next;
  sockets[0]!.respond("call", "reply", refusal("KHONSU_UNAUTHENTICATED", ""));
  await runtime.elapse(100);
  sockets[0]!.say("resumed");
  await runtime.elapse(1);
  sockets[0]!.respond("call", "reply", DONE);
  expect(await runtime.settle(ending)).toBe(end);
});

test("a listener finds out which calls its results include", async () => {
  const { client, runtime, sockets } = fakeNodes();
  const seen: string[] = [];
  const onReplies = () => seen.push(calls.map(({ effects }) => effects).join(" "));
  client.watch({ name: "count", parts: [""] }, { onReplies, onEnd() {}, onConnectionChange() {} });
  await runtime.elapse(1);
  const calls = ["a", "b", "c"].map((name) => client.call(name, undefined));
  await runtime.elapse(1);
  sockets[0]!.say("pong 2", `value 1 ${DONE}`, "overlap 3", `reply 2 ${DONE}`);
  sockets[0]!.dispatchEvent(new Event("close"));
  await runtime.elapse(200);
  sockets[1]!.say("pong 2");
  sockets[1]!.respond("watch", "value", DONE);
  expect([seen[0], seen[1]!.split(" ").slice(1)]).toEqual(["shown unknown absent", ["unknown", "unknown"]]);
});

test("a call whose fresh tokens are refused too ends with that error", async () => {
  let serial = 0;
  const { client, runtime, sockets } = fakeNodes(() => tokenOf("ann", serial++));
  const ending = endOf(client.call("a", undefined));
  for (const _ of [1, 2, 3]) {
    await runtime.elapse(10);
    sockets[0]!.say("resumed");
    await runtime.elapse(1);
    sockets[0]!.respond("call", "reply", refusal("KHONSU_UNAUTHENTICATED", ""));
  }
  expect([await runtime.settle(ending), serial]).toEqual(["KHONSU_UNAUTHENTICATED", 3]);
});

test("AP-57: a call without a reply is in doubt unless a node has said that it is a query", async () => {
  const { client, runtime, sockets } = fakeNodes();
  const ends = ["count", "add"].map((name) => endOf(client.call(name, undefined)));
  await runtime.elapse(1);
  sockets[0]!.say("query 1");
  expect(await runtime.settle(Promise.all(ends))).toEqual(["KHONSU_UNAVAILABLE", "KHONSU_IN_DOUBT"]);
});

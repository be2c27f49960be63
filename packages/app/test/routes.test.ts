/** AP-13, AP-15: where a call runs, and where its outcome is stored. */
import { KhonsuError } from "@khonsu/core";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { migration } from "../../testkit/src/simulator/cluster/in-cluster.ts";
import { newCallId } from "../src/call-id.ts";
import { Forwarder, serveForwarded } from "../src/forwarding.ts";
import { app, type CallRequest, type RunningApp } from "../src/index.ts";
import { errorCodeOf, resultOf } from "../src/reply.ts";
import { routeFor } from "../src/route.ts";
import { Account, add } from "./bank.ts";
import { cluster, embedded, STORES, start, type TestStore, wallClockOf } from "./stores.ts";

const MINUTE_MS = 60_000;

function counterOn(route: string) {
  const { mutation, define } = app({ tables: { accounts: Account } });
  const args = z.object({ shop: z.string() });
  return define({
    count: mutation({ route, access: "public", args, run: (context) => add(context, "n", 1) }),
  });
}

function requestOf(subject: TestStore, shop = "a"): CallRequest {
  const id = newCallId(wallClockOf(subject));
  return { name: "count", args: JSON.stringify({ shop }), caller: { kind: "anonymous" }, id };
}

const send = ({ runtime }: TestStore, running: RunningApp, request: CallRequest) =>
  runtime.settle(running.respond(request).then(resultOf));

const hasOutcomes = ({ runtime, store }: TestStore, route: string) =>
  runtime.settle(
    store.transact(async (tx) => ((await tx.describeTable(`${route}/khonsu.calls.v2`))?.rowCount ?? 0) > 1),
  );

test.each([
  ['{"shop":"a","n":7}', "shop-a/7"],
  ['{"shop":"$&{n}"}', "shop-$&{n}/{n}"],
  ['{"shop":"","n":{}}', "shop-{shop}/{n}"],
  ['{"shop":"\\ud800","n":7}', "shop-{shop}/{n}"],
  [`{"shop":"${"a".repeat(129)}","n":7}`, "shop-{shop}/7"],
  ["null", "shop-{shop}/{n}"],
  ["{", "shop-{shop}/{n}"],
  [undefined, "shop-{shop}/{n}"],
])("the route for the arguments %# is a key", (args, route) => {
  expect(routeFor("shop-{shop}/{n}", args)).toBe(route);
});

test("no argument turns an ordinary route into that of a partition", () => {
  for (const shop of ["\0khonsu\0orders\u000016.3", "\0khonsu\0x"])
    expect(routeFor("{shop}", JSON.stringify({ shop }))).toBe("{shop}");
});

describe.each(STORES)("on %s", (_, open) => {
  test("outcomes are stored by the route that the arguments name, unless those are invalid", async () => {
    await using subject = await open();
    const { running } = await start(counterOn("shop-{shop}"), subject);
    const requests = [requestOf(subject, "a"), requestOf(subject, "b")];
    const results: unknown[] = [];
    for (const request of [...requests, ...requests]) results.push(await send(subject, running, request));
    expect(results).toEqual([1, 2, 1, 2]);
    await expect(send(subject, running, { ...requestOf(subject), args: '{"shop":7}' })).rejects.toThrow();
    const stored = [];
    for (const shop of ["a", "b", "7"]) stored.push(await hasOutcomes(subject, `shop-${shop}`));
    expect(stored).toEqual([true, true, false]);
  });
});

test("versions that name different routes agree on each call, and the last one takes over", async () => {
  await using subject = await embedded();
  const versions: RunningApp[] = [];
  let count = 0;
  for (const route of ["old", "shop-{shop}", "new"]) {
    versions.unshift((await start(counterOn(route), subject)).running);
    for (let minutes = 0; minutes < 25; minutes++) {
      const request = requestOf(subject);
      count++;
      for (const running of minutes % 2 === 0 ? versions : versions.toReversed())
        expect(await send(subject, running, request)).toBe(count);
      await subject.runtime.elapse(MINUTE_MS);
    }
  }
  await subject.runtime.elapse(10 * MINUTE_MS);
  const { running } = await start(counterOn("last"), subject);
  await send(subject, running, requestOf(subject));
  expect(await hasOutcomes(subject, "last")).toBe(true);
});

test("a new route does not apply to the ids that a running version has fixed", async () => {
  await using subject = await embedded();
  const old = await start(counterOn("old"), subject);
  await subject.runtime.elapse(6 * MINUTE_MS);
  const next = await start(counterOn("new"), subject);
  const request = requestOf(subject);
  for (const { running } of [old, next]) expect(await send(subject, running, request)).toBe(1);
});

test("in a cluster, a new route applies within seconds, and a call sent across the change runs once", async () => {
  await using subject = await cluster();
  const old = await start(counterOn("old"), subject);
  const requests = [requestOf(subject)];
  await send(subject, old.running, requests[0]!);
  const next = await start(counterOn("new"), { ...subject, store: subject.nodes.node(2).session() });
  for (let seconds = 1; seconds <= 60; seconds++) {
    await subject.runtime.elapse(1000);
    requests.push(requestOf(subject));
    for (const { running } of seconds % 2 === 0 ? [old, next] : [next, old])
      for (const number of [seconds, seconds + 1])
        expect(await send(subject, running, requests[number - 1]!)).toBe(number);
    if (seconds === 12) expect(await hasOutcomes(subject, "new")).toBe(true);
  }
  const stored = subject.store.transact((tx) => tx.table("khonsu.routes.v1").get("count"));
  expect(JSON.parse((await subject.runtime.settle(stored))!.periods as string)).toHaveLength(2);
});

describe("AP-36: while the table of the routes cannot be reached", () => {
  /** A store whose transactions hang once they use a table that is down. */
  function without({ store }: TestStore, isDown: (table: string) => boolean): TestStore["store"] {
    const transact: TestStore["store"]["transact"] = (body, options) =>
      store.transact((tx) => {
        const table = tx.table.bind(tx) as (key: string, ...rest: unknown[]) => unknown;
        const silent = { get: () => new Promise(() => {}) };
        return body(
          Object.assign(tx, {
            table: (key: string, ...rest: unknown[]) => (isDown(key) ? silent : table(key, ...rest)),
          }),
        );
      }, options);
    return Object.assign(Object.create(store), { transact });
  }
  const isRoutes = (table: string) => /^(khonsu[0-4]\/)?khonsu\.routes\.v1$/.test(table);

  test("calls continue, and a version with a new route runs none of them again", async () => {
    await using subject = await embedded();
    let isCutOff = false;
    const store = without(subject, (table) => isCutOff && isRoutes(table));
    const versions = [(await start(counterOn("old"), { ...subject, store })).running];
    isCutOff = true;
    for (let count = 1; count <= 40; count++) {
      await subject.runtime.elapse(3 * MINUTE_MS);
      const request = requestOf(subject);
      expect(await send(subject, versions[0]!, request)).toBe(count);
      if (count === 20) versions.push((await start(counterOn("new"), subject)).running);
      expect(await send(subject, versions.at(-1)!, request)).toBe(count);
    }
    expect(await hasOutcomes(subject, "new")).toBe(true);
  });

  test("a new route waits for all spare tables, but its version serves", async () => {
    await using subject = await embedded();
    await start(counterOn("old"), subject);
    await subject.runtime.elapse(60 * MINUTE_MS);
    const store = without(subject, (table) => table === "khonsu3/khonsu.routes.v1");
    const { running } = await start(counterOn("new"), { ...subject, store });
    expect(await send(subject, running, requestOf(subject))).toBe(1);
    expect([await hasOutcomes(subject, "old"), await hasOutcomes(subject, "new")]).toEqual([true, false]);
  });
});

test("outcomes follow their routes through splits", async () => {
  await using subject = await cluster();
  const { nodes } = subject;
  const { running } = await start(counterOn("shop-{shop}/orders"), subject);
  const shops = [..."abcdefgh"];
  const requests = shops.map((shop) => requestOf(subject, shop));
  const shardsOf = (key: string) => shops.map((shop) => nodes.placement.shardOf(`shop-${shop}/${key}`));
  for (const request of requests) await send(subject, running, request);
  const before = shardsOf("orders");
  for (const shard of [0, 1]) await migration(nodes, { kind: "split", shard });
  expect(shardsOf("orders")).not.toEqual(before);
  expect(shardsOf("orders/khonsu.calls.v2")).toEqual(shardsOf("orders"));
  const other = await start(counterOn("shop-{shop}/orders"), { ...subject, store: nodes.node(2).session() });
  for (const [i, request] of requests.entries())
    for (const each of [running, other.running]) expect(await send(subject, each, request)).toBe(i + 1);
});

describe("a node that forwards a call", () => {
  /** Node 1 leads shop "a", and node 2 all others. `fault` replaces the response of node 2. */
  async function forwarded(change: Partial<CallRequest>, fault?: Error | "declines", isClosed = false) {
    await using subject = await embedded();
    const definition = counterOn("shop-{shop}");
    const [local, leader] = [await start(definition, subject), await start(definition, subject)];
    let sentCount = 0;
    const forwarder = new Forwarder({
      self: 1,
      runtime: subject.runtime,
      nodeOf: (key) => (key === "shop-a" ? 1 : 2),
      async send(_, body) {
        sentCount++;
        const respond = async (call: CallRequest) =>
          fault === "declines" ? undefined : leader.running.respond(call);
        const response = await serveForwarded(body, respond);
        if (fault instanceof Error) throw fault;
        return response;
      },
    });
    if (isClosed) await local.running.close();
    const request = { ...requestOf(subject, "b"), ...change };
    const reply = await subject.runtime.settle(
      forwarder.respond(request, definition.functions.count, local.running),
    );
    return [errorCodeOf(reply) ?? resultOf(reply), sentCount];
  }
  const lost = new KhonsuError("KHONSU_TIMEOUT", "The response is lost");

  test("sends it to the leader of the route in its arguments", async () => {
    expect(await forwarded({})).toEqual([1, 1]);
    expect(await forwarded({ args: '{"shop":"a"}' })).toEqual([1, 0]);
  });

  test("runs it itself only if that cannot apply it twice", async () => {
    expect(await forwarded({ id: undefined }, "declines")).toEqual([1, 1]);
    expect(await forwarded({}, lost)).toEqual([1, 1]);
    expect(await forwarded({ id: undefined }, lost)).toEqual(["KHONSU_IN_DOUBT", 1]);
  });

  test("waits for an election, and follows the next leader instead of running it", async () => {
    await using subject = await embedded();
    const { runtime } = subject;
    const definition = counterOn("shop");
    const [local, leader] = [await start(definition, subject), await start(definition, subject)];
    await local.running.close();
    const startedAt = runtime.now();
    const targets: number[] = [];
    const forwarder = new Forwarder({
      self: 1,
      runtime,
      nodeOf: () => [undefined, 2, 2, undefined, 3][Math.floor((runtime.now() - startedAt) / 300)],
      async send(to, body) {
        const response = await serveForwarded(body, (call) => leader.running.respond(call));
        if (targets.push(to) === 1) throw lost;
        return response;
      },
    });
    const replying = forwarder.respond(requestOf(subject), definition.functions.count, local.running);
    expect([await runtime.settle(replying), targets]).toEqual(['{"result":1}', [2, 3]]);
  });

  test("does not refuse it once the leader may have applied it", async () => {
    expect(await forwarded({}, lost, true)).toEqual(["KHONSU_IN_DOUBT", 1]);
    expect(await forwarded({}, "declines", true)).toEqual(["KHONSU_UNAVAILABLE", 1]);
  });
});

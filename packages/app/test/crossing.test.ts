/** AP-60, AP-61: the calls that need a second shard share a two-phase commit, and hold up no local call. */
import { expect, test } from "vitest";
import { newCallId } from "../src/call-id.ts";
import { resultOf } from "../src/reply.ts";
import { OWN, openShops, type Shops, Till, type Timed } from "./shops.ts";
import { resultsOf, wallClockOf } from "./stores.ts";

function requestOf(subject: Shops, shop: number, others: number[]) {
  const args = JSON.stringify({ shop, others });
  return { name: "sell", args, caller: { kind: "anonymous" }, id: newCallId(wallClockOf(subject)) } as const;
}

const centsOf = ({ runtime, store }: Shops, shops: number[]) =>
  runtime.settle(
    store.transact((tx) =>
      Promise.all(shops.map(async (shop) => (await tx.table("tills", Till).get(shop))?.cents ?? 0)),
    ),
  );

test("the calls for one other shard commit together, and each runs once however often it is sent", async () => {
  using subject = await openShops();
  const { commits, running, shopsIn } = subject;
  const shops = shopsIn(OWN).slice(0, 20);
  const others = [shopsIn(0)[0], shopsIn(2)[0]];
  const requests = shops.map((shop, i) => requestOf(subject, shop, [others[i % 2]!]));
  const sendAll = () =>
    resultsOf(
      subject,
      requests.map((request) => running.respond(request).then(resultOf)),
    );
  const results = await sendAll();
  expect(results).toEqual(shops.map((_, i) => 1 + Math.floor(i / 2)));
  expect(new Set(commits).size).toBeLessThanOrEqual(4);
  expect(await sendAll()).toEqual(results);
  expect(await centsOf(subject, [...others, ...shops])).toEqual([10, 10, ...shops.map(() => 1)]);
});

test("a call that needs a third shard runs alone, and the others commit while that shard is down", async () => {
  using subject = await openShops();
  const { calls, runtime, shopsIn, timed } = subject;
  const [[shop, neighbour], [second], [third]] = [shopsIn(OWN), shopsIn(0), shopsIn(2)];
  expect(await resultsOf(subject, [calls.sell({ shop, others: [second, third] })])).toEqual([1]);
  subject.stop(2);
  const far = timed(calls.sell({ shop, others: [second, third] }));
  const [cents, ms] = await runtime.settle(timed(calls.sell({ shop: neighbour, others: [second] })));
  expect([cents, ms < 100]).toEqual([2, true]);
  await subject.restart(2);
  expect((await runtime.settle(far))[0]).toBe(2);
  expect(await centsOf(subject, [shop, second])).toEqual([2, 3]);
});

/** Calls of one shop, of which every tenth also changes a till in shard 0. They wait for no reply. */
async function arrive(subject: Shops, count: number) {
  const { calls, runtime, shopsIn, timed } = subject;
  const [[shop], [other]] = [shopsIn(OWN), shopsIn(0)];
  const [local, crossing]: [Timed[], Timed[]] = [[], []];
  for (let number = 0; number < count; number++) {
    if (number % 10 === 0) crossing.push(timed(calls.sell({ shop, others: [other] })));
    else local.push(timed(calls.sell({ shop })));
    await runtime.elapse(2);
  }
  return { shop, other, local, crossing };
}

test("a crossing call is not starved by the local calls that change its row", async () => {
  using subject = await openShops();
  const { crossing, local, other, shop } = await arrive(subject, 500);
  const ended = await subject.runtime.settle(Promise.all([...crossing, ...local]));
  expect(Math.max(...ended.map(([, ms]) => ms))).toBeLessThan(150);
  expect(await centsOf(subject, [shop, other])).toEqual([500, 50]);
  // Each runs in a local batch and in a crossing one, and seldom again.
  expect(subject.runs.filter((others) => others.length > 0).length).toBeLessThan(130);
});

test("once the other shard is down, the calls of the same shop wait for it only once", async () => {
  using subject = await openShops();
  const { runtime } = subject;
  const before = await arrive(subject, 100);
  await runtime.settle(Promise.all([...before.crossing, ...before.local]));
  subject.stop(0);
  const { crossing, local, shop } = await arrive(subject, 1000);
  const times = (await runtime.settle(Promise.all(local))).map(([, ms]) => ms);
  expect(Math.max(...times)).toBeLessThan(600);
  expect(Math.max(...times.slice(300))).toBeLessThan(50);
  for (const [code] of await runtime.settle(Promise.all(crossing)))
    expect(code).toMatch(/KHONSU_(UNAVAILABLE|TIMEOUT)/);
  expect(await centsOf(subject, [shop])).toEqual([1000]);
});

test("an app stops at once while its crossing calls wait for a shard that is down", async () => {
  using subject = await openShops();
  const { running, runtime, timed } = subject;
  subject.stop(0);
  const { crossing } = await arrive(subject, 30);
  const [, ms] = await runtime.settle(timed(running.close()));
  expect(ms).toBeLessThan(1000);
  for (const [code] of await runtime.settle(Promise.all(crossing))) expect(code).toMatch(/^KHONSU_/);
});

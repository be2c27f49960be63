/** AP-23: the mutations of one client on one route are applied in the order of their calls. */

import { KhonsuError } from "@khonsu/core";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { newCallId } from "../src/call-id.ts";
import { type AppLimits, type AppStore, app } from "../src/index.ts";
import { ClientOrder, OUT_OF_ORDER, UNAVAILABLE } from "../src/internal.ts";
import { ReceivedPositions } from "../src/order/received-positions.ts";
import { Account, add, type Body, bank, type Context } from "./bank.ts";
import { cluster, embedded, resultsOf, STORES, start, type TestStore, wallClockOf } from "./stores.ts";

/** Its result is its position among the calls that were applied. */
const count = (context: Pick<Context, "tables">) => add(context, "count", 1);
const alone: Body = (context) => {
  context.tx.savepoint("alone");
  return count(context);
};

async function perform(subject: TestStore, bodies: Body[], limits: Partial<AppLimits> = {}) {
  const commits = new Set<number>();
  const noted = bodies.map(
    (body): Body =>
      (context) => {
        context.tx.onCommit((timestamp) => commits.add(timestamp));
        return body(context);
      },
  );
  const { running } = await start(bank(...noted), subject, limits);
  const [ann, startedAt, durations] = [running.as({ id: "ann" }), subject.runtime.now(), [] as number[]];
  const calls = bodies.map((_, i) =>
    ann.perform(i).finally(() => (durations[i] = subject.runtime.now() - startedAt)),
  );
  return { results: await resultsOf(subject, calls), commitCount: commits.size, durations };
}

describe.each(STORES)("on %s", (_, open) => {
  test("the calls behind an evicted one wait for it, and then share a commit", async () => {
    await using subject = await open();
    const sleeps: Body = async (context) => (await subject.runtime.sleep(300)) ?? count(context);
    const bodies = [count, alone, count, count, sleeps, count, count, count];
    expect(await perform(subject, bodies)).toMatchObject({
      results: [1, 2, 3, 4, 5, 6, 7, 8],
      commitCount: 5,
    });
  });

  test("a call that awaits its own promise keeps its position for a second", async () => {
    await using subject = await open();
    const sleeps: Body = async (context) => (await subject.runtime.sleep(3000)) ?? count(context);
    const { results, durations } = await perform(subject, [sleeps, count, count]);
    expect([results, Math.floor(durations[1]! / 500)]).toEqual([[3, 1, 2], 2]);
  });

  test("a call that waits in retry gives up its position at once", async () => {
    await using subject = await open();
    const waits: Body = async (context) =>
      (await context.tables.accounts.get("count")) ? count(context) : context.tx.retry();
    const { results, durations } = await perform(subject, [waits, count]);
    expect([results, durations[1]! < 500]).toEqual([[2, 1], true]);
  });

  test("a slow validator keeps its call's position, and a refused call passes its predecessor's on", async () => {
    await using subject = await open();
    const { mutation, define } = app({ tables: { accounts: Account } });
    const args = z.int().refine(async (ms) => (await subject.runtime.sleep(ms)) ?? ms !== 1);
    const { running } = await start(define({ count: mutation({ args, run: count }) }), subject);
    const ann = running.as({ id: "ann" });
    const calls = [300, 1, 0, 100].map((ms) => ann.count(ms));
    expect(await resultsOf(subject, calls)).toEqual([1, "KHONSU_INVALID_ARGUMENTS", 2, 3]);
  });
});

test("other clients and other routes do not wait", async () => {
  await using subject = await embedded();
  const { mutation, define } = app({ tables: { accounts: Account } });
  const definition = define({
    slow: mutation({ run: async (context) => (await subject.runtime.sleep(500)) ?? count(context) }),
    fast: mutation({ run: count }),
    elsewhere: mutation({ route: "other", run: count }),
  });
  const { running } = await start(definition, subject);
  const [ann, again] = [running.as({ id: "ann" }), running.as({ id: "ann" })];
  const results = await resultsOf(subject, [ann.slow(), ann.fast(), ann.elsewhere(), again.fast()]);
  expect(results.slice(0, 2)).toEqual([3, 4]);
});

test("a call keeps its position for as long as its reads wait for the cluster", async () => {
  await using subject = await cluster();
  const { nodes, runtime } = subject;
  let isCut = false;
  const interrupted: Body = async (context) => {
    context.tx.savepoint("alone");
    if (!isCut) {
      isCut = true;
      nodes.isolate(1);
      runtime.schedule(2500, () => nodes.heal());
    }
    await context.tx.has("elsewhere/key");
    return count(context);
  };
  const { results, durations } = await perform(subject, [interrupted, count], { timeoutMs: 60_000 });
  expect([results, durations[0]! > 2500]).toEqual([[1, 2], true]);
});

test("AP-24 all successors of a call that may be sent again are refused, and the order then resumes", async () => {
  await using subject = await embedded();
  const { runtime } = subject;
  let isDown = false;
  const transact: AppStore["transact"] = async (body, options) => {
    if (!isDown) return subject.store.transact(body, options);
    await runtime.sleep(10);
    throw new KhonsuError("KHONSU_UNAVAILABLE", "No leader");
  };
  const { running } = await start(bank(count), {
    runtime,
    store: { transact, live: (body) => subject.store.live(body) },
  });
  const order = new ClientOrder(runtime, { isResent: true });
  const send = async () => {
    const position = order.add("accounts");
    const reply = await running.serve(
      { name: "perform", args: "0", caller: { kind: "anonymous" } },
      position,
    );
    order.end("accounts", position, reply);
    return reply;
  };
  isDown = true;
  const first = send();
  await runtime.elapse(5);
  isDown = false;
  const replies = await runtime.settle(Promise.all([first, send(), send(), send()]));
  expect([replies, order.isSuspended]).toEqual([[UNAVAILABLE, ...Array(3).fill(OUT_OF_ORDER)], true]);
  await runtime.settle(new Promise<void>((resolve) => order.resume(resolve)));
  expect(await runtime.settle(send())).toBe('{"result":1}');
});

test("a leader remembers the position of a forwarded call until that has ended", async () => {
  await using subject = await embedded();
  const positions = new ReceivedPositions(subject.runtime);
  positions.add("waits", undefined)!.release();
  positions.add("ended", undefined)!.end('{"result":1}', true);
  for (const id of ["a", "b", "c"])
    await subject.runtime.elapse(6000).then(() => positions.add(id, undefined));
  expect(["waits", "ended"].map((id) => positions.add("next", id) !== undefined)).toEqual([true, false]);
});

test("a call does not overtake a predecessor in its batch whose id has expired", async () => {
  await using subject = await embedded();
  const { runtime } = subject;
  const { running } = await start(bank(count), subject, { retentionMs: 600 });
  const order = new ClientOrder(runtime, { isResent: true });
  const send = async (id: string) => {
    const position = order.add("accounts");
    const reply = await running.serve(
      { name: "perform", args: "0", caller: { kind: "anonymous" }, id },
      position,
    );
    order.end("accounts", position, reply);
    return reply;
  };
  const [old, fresh] = [newCallId(wallClockOf(subject)), () => newCallId(wallClockOf(subject))];
  for (const _ of [1, 2]) await runtime.settle(send(fresh())).then(() => runtime.elapse(800));
  const replies = await runtime.settle(Promise.all([send(old), send(fresh())]));
  expect(replies).toEqual([expect.stringContaining("KHONSU_OUTCOME_EXPIRED"), OUT_OF_ORDER]);
});

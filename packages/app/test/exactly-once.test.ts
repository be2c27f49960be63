/** AP-7, AP-8, AP-10, AP-16: a call with an id is applied at most once, however often it is sent. */
import { KeyedTable, rowType } from "@khonsu/core";
import { Utf8 } from "apache-arrow";
import { describe, expect, test, vi } from "vitest";
import { newCallId } from "../src/call-id.ts";
import { overHttp } from "../src/connection/http-connection.ts";
import { Resender } from "../src/connection/resend.ts";
import { type Caller, type RunningApp, startApp } from "../src/index.ts";
import type { Attempt } from "../src/open-call.ts";
import { errorCodeOf, refusal, resultOf } from "../src/reply.ts";
import { add, type Body, bank } from "./bank.ts";
import { embedded, resultsOf, STORES, start, wallClockOf } from "./stores.ts";

const OUTCOMES = "accounts/khonsu.calls.v2";
const userOf = (id: string, issuer = ""): Caller => ({ kind: "user", user: { id, issuer, claims: {} } });

function sendTo(running: RunningApp, id: string, args: number, caller = userOf("ann"), name = "add") {
  return running.respond({ name, args: `${args}`, caller, id });
}

describe.each(STORES)("on %s", (_, open) => {
  test("a result and an error are returned again, also by another instance of the app", async () => {
    await using subject = await open();
    const { runtime } = subject;
    const [first, second] = [(await start(bank(), subject)).running, (await start(bank(), subject)).running];
    const [refused, added] = [newCallId(wallClockOf(subject)), newCallId(wallClockOf(subject))];
    const error = await runtime.settle(sendTo(first, refused, -1));
    expect(errorCodeOf(error)).toBe("OVERDRAWN");
    const attempts = [first, first, second].map((running) => sendTo(running, added, 5));
    expect(await runtime.settle(Promise.all(attempts))).toEqual(Array(3).fill('{"result":5}'));
    expect(await runtime.settle(sendTo(second, refused, -1))).toBe(error);
    expect(await runtime.settle(first.as({ id: "ann" }).balance())).toBe(5);
  });

  test("the outcomes of calls that run alone are stored too, even a timeout", async () => {
    await using subject = await open();
    const withdraw: Body = async (context) => {
      context.tx.check((await context.tables.accounts.get("ann")) !== undefined);
      context.tx.savepoint("alone");
      return add(context, "ann", -1);
    };
    const { running } = await start(bank(withdraw), subject, { timeoutMs: 500 });
    const send = (id: string) => subject.runtime.settle(sendTo(running, id, 0, undefined, "perform"));
    const [early, late] = [newCallId(wallClockOf(subject)), newCallId(wallClockOf(subject))];
    expect(errorCodeOf(await send(early))).toBe("KHONSU_TIMEOUT");
    await subject.runtime.settle(running.as({ id: "ann" }).add(5));
    expect(errorCodeOf(await send(early))).toBe("KHONSU_TIMEOUT");
    expect([await send(late), await send(late)]).toEqual(Array(2).fill('{"result":4}'));
  });

  test("expired outcomes are removed, and their ids are refused, as are those from the future", async () => {
    await using subject = await open();
    const { runtime, store } = subject;
    const { running } = await start(bank(), subject, { retentionMs: 600, batchCallsMax: 1 });
    const send = (id: string) => runtime.settle(sendTo(running, id, 1));
    const old = Array.from({ length: 6 }, () => newCallId(wallClockOf(subject)));
    for (const id of old) await send(id);
    await runtime.elapse(700);
    for (const _ of [1, 2]) await send(newCallId(wallClockOf(subject)));
    await runtime.elapse(100);
    // The chunks of the two new outcomes and the threshold remain.
    expect(await runtime.settle(store.transact(async (tx) => tx.table(OUTCOMES).count()))).toBe(3);
    for (const id of [...old, newCallId(wallClockOf(subject) + 120_000)])
      expect(errorCodeOf(await send(id))).toBe("KHONSU_OUTCOME_EXPIRED");
    expect(await runtime.settle(running.as({ id: "ann" }).balance())).toBe(8);
  });

  test("a batch stores one row, and another instance finds each of its outcomes", async () => {
    await using subject = await open();
    const { runtime, store } = subject;
    const [first, second] = [(await start(bank(), subject)).running, (await start(bank(), subject)).running];
    const now = wallClockOf(subject);
    const ids = Array.from({ length: 40 }, () => newCallId(now));
    const send = (running: RunningApp, some: string[]) =>
      runtime.settle(Promise.all(some.map((id) => sendTo(running, id, 1).then(resultOf))));
    await send(first, ids.slice(0, 20));
    await send(second, ids.slice(10, 30));
    for (const running of [first, second]) expect(await send(running, ids)).toEqual(ids.map((_, i) => i + 1));
    expect(await runtime.settle(store.transact(async (tx) => tx.table(OUTCOMES).count()))).toBe(4);
  });

  test("calls that run alone do not conflict on their outcomes, and each is applied once", async () => {
    await using subject = await open();
    const { runtime } = subject;
    let runs = 0;
    const slow: Body = async (context) => {
      await runtime.sleep(300);
      runs++;
      return add(context, context.user!.id, 1);
    };
    const apps = [(await start(bank(slow), subject)).running, (await start(bank(slow), subject)).running];
    const id = newCallId(wallClockOf(subject));
    const send = (running: RunningApp, user: number) => sendTo(running, id, 0, userOf(`${user}`), "perform");
    const replies = await runtime.settle(Promise.all([1, 2, 3, 4].map((user) => send(apps[0]!, user))));
    // Each call has run once in the batch, and once alone.
    expect([replies, runs]).toEqual([Array(4).fill('{"result":1}'), 8]);
    const both = await runtime.settle(Promise.all(apps.map((running) => send(running, 5))));
    expect([...both, await runtime.settle(send(apps[1]!, 1))]).toEqual(Array(3).fill('{"result":1}'));
  });

  test("a confirmation drops a long reply, and the call still does not run again", async () => {
    await using subject = await open();
    const { runtime, store } = subject;
    const long: Body = async (context) => "x".repeat(1000 * (await add(context, "ann", 1)));
    const { running } = await start(bank(long), subject);
    const id = newCallId(wallClockOf(subject));
    const send = () => runtime.settle(sendTo(running, id, 0, undefined, "perform"));
    const storedLength = async () => {
      const { rows } = await runtime.settle(store.transact(async (tx) => tx.table(OUTCOMES).page()));
      return JSON.stringify(rows).length;
    };
    const reply = await send();
    running.confirm({ name: "perform", id, caller: userOf("bob") });
    await runtime.elapse(1000);
    expect([await send(), (await storedLength()) > 1000]).toEqual([reply, true]);
    running.confirm({ name: "perform", id, caller: userOf("ann") });
    await runtime.elapse(1000);
    expect([errorCodeOf(await send()), (await storedLength()) < 500]).toEqual(["KHONSU_IN_DOUBT", true]);
    expect(await runtime.settle(running.as({ id: "ann" }).balance())).toBe(1);
  });
});

describe("a node whose clock is a day ahead", () => {
  const DAY_MS = 86_400_000;

  async function startAhead(subject: Awaited<ReturnType<typeof embedded>>) {
    const { runtime, store } = subject;
    const wall = { aheadMs: DAY_MS };
    const wallClock = () => wallClockOf(subject) + wall.aheadMs;
    const options = { limits: { retentionMs: 600 }, runtime, wallClock };
    const running = await runtime.settle(startApp(bank(), store, options));
    return { wall, wallClock, send: (id: string) => runtime.settle(sendTo(running, id, 1)) };
  }

  test("keeps the outcomes of callers with a right clock for the usual time", async () => {
    await using subject = await embedded();
    const { send } = await startAhead(subject);
    const id = newCallId(wallClockOf(subject));
    const reply = await send(id);
    await subject.runtime.elapse(300);
    expect(await send(id)).toBe(reply);
    await subject.runtime.elapse(500);
    await send(newCallId(wallClockOf(subject)));
    await subject.runtime.elapse(100);
    expect(errorCodeOf(await send(id))).toBe("KHONSU_OUTCOME_EXPIRED");
  });

  test("removes outcomes although the time in the ids stands still", async () => {
    await using subject = await embedded();
    const { send } = await startAhead(subject);
    const time = wallClockOf(subject);
    for (const _ of [1, 2]) await send(newCallId(time)).then(() => subject.runtime.elapse(800));
    expect(errorCodeOf(await send(newCallId(time)))).toBe("KHONSU_OUTCOME_EXPIRED");
  });

  test("names the cause after its correction, if its callers were ahead too", async () => {
    await using subject = await embedded();
    const { send, wall, wallClock } = await startAhead(subject);
    for (const _ of [1, 2]) await send(newCallId(wallClock())).then(() => subject.runtime.elapse(800));
    wall.aheadMs = 0;
    expect(await send(newCallId(wallClock()))).toMatch(/KHONSU_OUTCOME_EXPIRED.*clock is or was wrong/);
    await subject.store.transact((tx) => tx.delete(OUTCOMES));
    expect(await send(newCallId(wallClock()))).toBe('{"result":3}');
  });
});

test("an id does not yield the outcome of another user, issuer or function", async () => {
  await using subject = await embedded();
  const { running } = await start(
    bank(() => "other"),
    subject,
  );
  const id = newCallId(wallClockOf(subject));
  const send = (...rest: [number, Caller, string?]) =>
    subject.runtime.settle(sendTo(running, id, ...rest).then(resultOf));
  expect(await send(1, userOf("ann"))).toBe(1);
  expect(await send(2, userOf("bob"))).toBe(2);
  expect(await send(3, userOf("ann", "elsewhere"))).toBe(4);
  expect(await send(0, userOf("ann"), "perform")).toBe("other");
});

test("small batches do not read the outcomes of all waiting calls", async () => {
  await using subject = await embedded();
  const { running } = await start(bank(), subject, { batchBytesMax: 1 });
  const get = vi.spyOn(KeyedTable.prototype, "get");
  const calls = Array.from({ length: 200 }, () => sendTo(running, newCallId(wallClockOf(subject)), 1));
  const replies = await subject.runtime.settle(Promise.all(calls));
  const readsPerCall = get.mock.calls.length / calls.length;
  get.mockRestore();
  expect([replies.at(-1), readsPerCall < 20]).toEqual(['{"result":200}', true]);
});

test("slow reads of outcomes do not shrink a batch to one call", async () => {
  await using subject = await embedded();
  const commits = new Set<number>();
  const { running } = await start(
    bank(({ tx }) => tx.onCommit((at) => commits.add(at))),
    subject,
  );
  const get = vi.spyOn(KeyedTable.prototype, "get").mockImplementation(() => subject.runtime.sleep(30));
  const ids = Array.from({ length: 32 }, () => newCallId(wallClockOf(subject)));
  await subject.runtime.settle(Promise.all(ids.map((id) => sendTo(running, id, 0, undefined, "perform"))));
  get.mockRestore();
  expect(commits.size).toBe(1);
});

test("a removal does not read all expired replies at once, however long they are", async () => {
  await using subject = await embedded();
  const { runtime, store } = subject;
  const long = () => "x".repeat(100_000);
  const { running } = await start(bank(long), subject, { retentionMs: 600 });
  const send = () => sendTo(running, newCallId(wallClockOf(subject)), 0, undefined, "perform");
  const count = () => store.transact((tx) => tx.table(OUTCOMES).count());
  await runtime.settle(Promise.all(Array.from({ length: 100 }, send)));
  await runtime.elapse(1000);
  const counts: number[] = [];
  for (let i = 0; i < 5; i++) {
    await runtime.settle(send());
    await runtime.elapse(1);
    counts.push(await count());
  }
  expect([counts[0]! > 60, counts[4]]).toEqual([true, 11]);
});

describe("stored data", () => {
  const Stored = rowType({ key: new Utf8(), value: new Utf8() }, { key: "key" });
  const [first, second] = ["1700000000000-0123456789abcdef", "1700000000099-0123456789abcdef"];
  const keyOf = (id: string) => `${id} add ["issuer","zo\\u00eb"]`;

  async function repliesAfter(table: string, rows: { key: string; value: string }[], ids: string[]) {
    await using subject = await embedded();
    await subject.store.transact((tx) => {
      tx.defineTable(table, Stored);
      for (const row of rows) tx.table(table, Stored).insert(row);
    });
    const { running } = await start(bank(), subject);
    const calls = ids.map((id) => sendTo(running, id, 1, userOf("zoë", "issuer")).then(resultOf));
    return await resultsOf(subject, calls);
  }

  test("of format 2 is returned", async () => {
    const chunk = `\n${keyOf(first)}\t{"result":{"$bigint":"7"}}\n${keyOf(second)}\t`;
    const rows = [
      { key: "17000000000.00000000", value: chunk },
      { key: keyOf(second), value: '{"result":8}' },
      { key: "threshold", value: "16999999999" },
    ];
    const ids = [first, second, "1699999999999-0123456789abcdef"];
    expect(await repliesAfter(OUTCOMES, rows, ids)).toEqual([7n, 8, "KHONSU_OUTCOME_EXPIRED"]);
  });
});

describe("a client", () => {
  async function callWith(replies: (string | Error)[]) {
    await using subject = await embedded();
    const { runtime } = subject;
    const attempts: Attempt[] = [];
    const wallClock = () => wallClockOf(subject);
    const connect = overHttp(async (attempt) => {
      const reply = replies[Math.min(attempts.push(attempt), replies.length) - 1]!;
      if (reply instanceof Error) throw reply;
      return { status: 200, text: reply };
    });
    const resender = new Resender({ addresses: ["a", "b"], timeoutMs: 2000, runtime, wallClock }, connect);
    const call = resender.call("add", "1").reply;
    const result = await runtime.settle(call.then(resultOf).catch((error) => error.code));
    return { result, attempts, idCount: new Set(attempts.map(({ id }) => id)).size };
  }
  const [lost, done] = [new Error("lost"), '{"result":1}'];
  const refused = new Error("fetch failed", { cause: { code: "ECONNREFUSED" } });
  const expired = refusal("KHONSU_OUTCOME_EXPIRED", "", { now: 1_800_000_000_000 });
  const unknown = refusal("KHONSU_FUNCTION_UNKNOWN", "");
  const denied = refusal("KHONSU_UNAUTHENTICATED", "");

  test("repeats a call with its id at the next address", async () => {
    const replies = [lost, "<html>", '{"result":"trunc', refusal("KHONSU_IN_DOUBT", ""), done];
    const { result, attempts, idCount } = await callWith(replies);
    expect([result, attempts.map(({ address }) => address).join(""), idCount]).toEqual([1, "ababa", 1]);
  });

  test.each([
    ["KHONSU_UNAVAILABLE", [refused]],
    ["KHONSU_UNAUTHENTICATED", [refused, denied]],
    ["KHONSU_OVERLOADED", [refusal("KHONSU_OVERLOADED", "")]],
    [1, [refusal("KHONSU_OVERLOADED", ""), done]],
    ["KHONSU_FUNCTION_UNKNOWN", [unknown, unknown, done]],
    [1, [unknown, done]],
    ["KHONSU_IN_DOUBT", [lost, refused]],
    ["KHONSU_IN_DOUBT", [lost, denied]],
    ["KHONSU_IN_DOUBT", [lost, expired, done]],
  ])("reports a refusal only if no attempt may have been applied: %s", async (code, replies) => {
    expect(await callWith(replies)).toMatchObject({ result: code, idCount: 1 });
  });

  test("corrects its clock again if nodes behind one address disagree", async () => {
    expect(await callWith([expired, expired, expired, done])).toMatchObject({ result: 1 });
  });

  test("corrects its clock if its first id is refused", async () => {
    const { result, attempts } = await callWith([expired, done]);
    expect([result, attempts[1]!.id.slice(0, 5)]).toEqual([1, "18000"]);
  });
});

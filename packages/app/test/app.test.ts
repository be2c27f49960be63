/** AP-1, AP-11: definitions, access rules, arguments, types and migrations. */
import { runInNewContext } from "node:vm";
import { Khonsu, rowType } from "@khonsu/core";
import { Int32, Utf8 } from "apache-arrow";
import { describe, expect, expectTypeOf, onTestFinished, test, vi } from "vitest";
import { z } from "zod";
import {
  type Api,
  AppError,
  app,
  type Caller,
  isAppError,
  type MigrationContext,
  startApp,
  type User,
} from "../src/index.ts";
import { errorCodeOf } from "../src/reply.ts";
import { Account, add, bank } from "./bank.ts";
import { embedded, resultsOf, STORES, start } from "./stores.ts";

const { query, mutation, define } = app({ tables: { accounts: Account } });
const ann: Caller = { kind: "user", user: { id: "ann", issuer: "", claims: {} } };

test("an AppError reaches the caller whole", async () => {
  await using db = await Khonsu.open();
  await using running = await startApp(bank(), db);
  const error = await running
    .as({ id: "ann" })
    .add(-2)
    .catch((error) => error);
  expect(isAppError(error, "OVERDRAWN")).toBe(true);
  expect(error).toMatchObject({ message: "ann lacks 2", data: { balance: -2 } });
  expect(() => new AppError("KHONSU_IN_DOUBT")).toThrow(TypeError);
});

test("each kind of caller reaches only its functions", async () => {
  await using db = await Khonsu.open();
  await using running = await startApp(
    bank(() => 0),
    db,
  );
  const calls = [["add", "1"], ["balance"], ["all"], ["perform", "0"], ["inspect", "0"]] as const;
  const codesOf = async (caller: Caller) => {
    const replies = await Promise.all(calls.map(([name, args]) => running.respond({ name, args, caller })));
    return replies.map((reply) => errorCodeOf(reply)?.replace(/.*_/, "") ?? "ok").join(" ");
  };
  expect(await codesOf(ann)).toBe("ok ok DENIED ok ok");
  expect(await codesOf({ kind: "anonymous" })).toBe("UNAUTHENTICATED UNAUTHENTICATED UNAUTHENTICATED ok ok");
  expect(await codesOf({ kind: "client", name: "a", isReadOnly: false })).toBe("DENIED DENIED ok ok ok");
  expect(await codesOf({ kind: "client", name: "a", isReadOnly: true })).toBe("DENIED DENIED ok DENIED ok");
});

test("a query cannot write", async () => {
  await using subject = await embedded();
  const { running, events } = await start(
    bank((context) => add(context, "ann", 1)),
    subject,
  );
  expect(await resultsOf(subject, [running.anonymous.inspect(0)])).toEqual(["KHONSU_FUNCTION_FAILED"]);
  expect(events).toMatchObject([{ error: { code: "KHONSU_READ_ONLY" } }]);
});

test("a bad call is refused before any body runs", async () => {
  await using subject = await embedded();
  let runs = 0;
  const run = () => runs++;
  const validator = (validate: () => never) =>
    ({ "~standard": { version: 1, vendor: "test", validate } }) as const;
  const definition = define({
    plain: mutation({ run }),
    order: mutation({ args: z.object({ items: z.array(z.int()) }), run }),
    checked: mutation({ args: z.string().refine(async () => false, "is taken"), run }),
    broken: mutation({ args: validator(() => JSON.parse("secret") as never), run }),
    hanging: mutation({ args: validator(() => new Promise(() => {}) as never), run }),
  });
  const { running } = await start(definition, subject);
  const errorOf = async (name: string, args?: string, id?: string) =>
    JSON.parse(await subject.runtime.settle(running.respond({ name, args, caller: ann, id }))).error;
  for (const name of ["missing", "constructor", "__proto__"])
    expect((await errorOf(name)).code).toBe("KHONSU_FUNCTION_UNKNOWN");
  for (const args of [undefined, "{", '{"$bigint":"x"}', "[".repeat(9999) + "]".repeat(9999)])
    expect((await errorOf("order", args)).code).toBe("KHONSU_INVALID_ARGUMENTS");
  expect(await errorOf("order", '{"items":[1,"2"]}')).toMatchObject({
    message: expect.stringContaining("items.1: "),
    data: { issues: [{ path: ["items", 1] }] },
  });
  expect((await errorOf("plain", "1")).message).toBe("Cannot call plain: it takes no arguments");
  expect((await errorOf("checked", '"a"')).message).toBe("Cannot call checked: is taken");
  expect((await errorOf("plain", undefined, "7")).code).toBe("KHONSU_INVALID_OPTION");
  for (const name of ["broken", "hanging"]) expect((await errorOf(name)).code).toBe("KHONSU_FUNCTION_FAILED");
  expect(runs).toBe(0);
});

test("mistakes in a definition are reported when it is made", () => {
  const run = () => {};
  expect(() => query({ acess: "internal", run } as never)).toThrow(/no option "acess"/);
  expect(() => query({ access: "private", run } as never)).toThrow(/access must be/);
  expect(() => query({ args: { id: z.int() }, run } as never)).toThrow(/Standard Schema/);
  expect(() => define({ "a/b": query({ run }) })).toThrow(/the name/);
  expect(() => define({ a: run as never })).toThrow(/not a query, a mutation or an action/);
  const twice = { name: "a", run };
  expect(() => app({ tables: {}, migrations: [twice, twice] })).toThrow(/migration 2/);
});

test("the types of arguments, rows, users and results reach the caller", async () => {
  const definition = define({
    find: query({
      args: z.object({ owner: z.string(), scale: z.string().transform(Number) }),
      async run({ tables, user }, { owner, scale }) {
        expectTypeOf(scale).toEqualTypeOf<number>();
        expectTypeOf(user).toEqualTypeOf<User>();
        // @ts-expect-error: the key is a string
        void (() => tables.accounts.get(1));
        return { scale, row: await tables.accounts.get(owner) };
      },
    }),
    who: query({ access: "public", run: ({ user }) => user?.id }),
  });
  type Methods = Api<typeof definition>;
  expectTypeOf<Parameters<Methods["find"]>>().toEqualTypeOf<[args: { owner: string; scale: string }]>();
  expectTypeOf<Awaited<ReturnType<Methods["find"]>>["row"]>().toEqualTypeOf<
    { owner: string; balance: number } | undefined
  >();
  expectTypeOf<ReturnType<Methods["who"]>>().toEqualTypeOf<Promise<string | undefined>>();
  expectTypeOf<keyof Methods>().toEqualTypeOf<"find" | "who">();
  await using db = await Khonsu.open();
  await using running = await startApp(definition, db);
  const api = await Promise.resolve(running.as({ id: "ann" }));
  expect([await api.find({ owner: "x", scale: "2" }), await api.who()]).toEqual([{ scale: 2 }, "ann"]);
});

describe.each(STORES)("migrations on %s", (_, open) => {
  const Entry = rowType({ position: new Int32(), name: new Utf8() }, { key: "position" });
  const versionWith = (...names: string[]) =>
    app({
      tables: { log: Entry },
      migrations: names.map((name) => ({
        name: name.replace("!", ""),
        async run({ tables: { log } }: MigrationContext<{ log: typeof Entry }>) {
          await log.insert({ position: await log.count(), name });
          if (name.endsWith("!")) throw new Error("The migration has a bug");
        },
      })),
    }).define({});

  test("run once and in order, also from two starts at a time; one that fails leaves nothing", async () => {
    await using subject = await open();
    const { runtime, store } = subject;
    const options = { runtime, onEvent: () => {} };
    const startWith = (...names: string[]) => startApp(versionWith(...names), store, options);
    await runtime.settle(Promise.all([startWith("a", "b"), startWith("a", "b")]));
    await expect(runtime.settle(startWith("a", "b", "c!", "d"))).rejects.toThrow("has a bug");
    await runtime.settle(startWith("a", "b", "c", "d"));
    await runtime.settle(startWith("a"));
    const { rows } = await runtime.settle(store.transact(async (tx) => tx.table("log", Entry).page()));
    expect(rows.map(({ name }) => name)).toEqual(["a", "b", "c", "d"]);
  });
});

test("a validator's promise of another realm is awaited, so its refusal counts", async () => {
  const validate = () => runInNewContext('Promise.resolve({ issues: [{ message: "no" }] })');
  const args = { "~standard": { version: 1, vendor: "test", validate } } as const;
  const { define, mutation } = app({ tables: {} });
  await using db = await Khonsu.open();
  await using running = await startApp(define({ change: mutation({ args, run: () => 1 }) }), db);
  const reply = await running.respond({
    name: "change",
    args: "1",
    caller: { kind: "user", user: { id: "ann", issuer: "", claims: {} } },
  });
  expect(reply).toContain("KHONSU_INVALID_ARGUMENTS");
});

test("a call or subscription that fails has the function's error as its cause, but its reply does not", async () => {
  await using db = await Khonsu.open();
  const cause = new Error("a secret");
  await using running = await startApp(
    bank(() => Promise.reject(cause)),
    db,
    { onEvent() {} },
  );
  const failure = { code: "KHONSU_FUNCTION_FAILED", cause };
  await expect(running.anonymous.perform(0)).rejects.toMatchObject(failure);
  await expect(running.anonymous.inspect(0)).rejects.toMatchObject(failure);
  const state = await new Promise((resolve) => running.anonymous.inspect.subscribe(0, resolve));
  expect(state).toMatchObject({ error: failure });
  expect(await running.respond({ name: "perform", args: "0", caller: { kind: "anonymous" } })).not.toMatch(
    /secret/,
  );
});

test("under fake timers, calls end and the subscriptions of their client show them", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  await using db = await Khonsu.open();
  await using running = await startApp(
    bank(({ tx }) => tx.savepoint("alone")),
    db,
  );
  const [ann, seen] = [running.as({ id: "ann" }), [] as unknown[]];
  ann.balance.subscribe(undefined, ({ data }) => seen.push(data));
  expect(await Promise.all([ann.add(1), ann.perform(0), ann.add(2)])).toEqual([1, undefined, 3]);
  expect(seen.at(-1)).toBe(3);
});

test("a timer that a test runner has discarded does not stop the subscriptions of later tests", async () => {
  const watchAndAdd = async () => {
    const db = await Khonsu.open();
    onTestFinished(() => db.close());
    const [running, seen] = [await startApp(bank(), db), [] as unknown[]];
    await new Promise((resolve) =>
      running.as({ id: "ann" }).balance.subscribe(undefined, ({ data }) => resolve(seen.push(data))),
    );
    await running.as({ id: "ann" }).add(1);
    return seen;
  };
  vi.useFakeTimers();
  await watchAndAdd().finally(() => vi.useRealTimers());
  const seen = await watchAndAdd();
  await expect.poll(() => seen).toEqual([0, 1]);
});

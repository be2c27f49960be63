/** AP-3 to AP-6, AP-9: how calls share transactions, and how one that misbehaves is kept from the others. */
import { Khonsu, KhonsuError, systemRuntime, Transaction } from "@khonsu/core";
import { describe, expect, test, vi } from "vitest";
import { z } from "zod";
import { AppError, type AppLimits, type AppStore, app, startApp } from "../src/index.ts";
import { Account, add, type Body, bank, type Context } from "./bank.ts";
import { cluster, embedded, resultsOf, STORES, start, type TestStore } from "./stores.ts";

const never = () => new Promise<never>(() => {});
const increment: Body = (context) => add(context, "ann", 1);

/** Calls all bodies at once. */
async function perform(subject: TestStore, bodies: Body[], limits: Partial<AppLimits> = {}) {
  const commits: number[] = [];
  const noted = bodies.map(
    (body, i): Body =>
      (context) => {
        context.tx.onCommit((timestamp) => (commits[i] = timestamp));
        return body(context);
      },
  );
  const { running, events } = await start(bank(...noted), subject, { timeoutMs: 1000, ...limits });
  const startedAt = subject.runtime.now();
  const durations: number[] = [];
  const calls = bodies.map((_, i) =>
    running.anonymous.perform(i).finally(() => (durations[i] = subject.runtime.now() - startedAt)),
  );
  const results = await resultsOf(subject, calls);
  const rows = await subject.runtime.settle(running.internal.all());
  const balances = Object.fromEntries(rows.map(({ owner, balance }) => [owner, balance]));
  return { results, balances, events, durations, commitCount: new Set(commits.filter(Boolean)).size };
}

/** A store whose transactions fail with `error` after a body that has called `poison`. */
function poisoned(subject: TestStore, error: Error) {
  let isPoisoned = false;
  const store: AppStore = {
    live: (body, options) => subject.store.live(body, options),
    transact: (body, options) =>
      subject.store.transact(async (tx) => {
        isPoisoned = false;
        const result = await body(tx);
        if (isPoisoned) throw error;
        return result;
      }, options),
  };
  return { subject: { ...subject, store }, poison: () => (isPoisoned = true) };
}

describe.each(STORES)("on %s", (_, open) => {
  test("calls on one row share a commit, and one that throws is rolled back alone", async () => {
    await using subject = await open();
    const overdraw: Body = (context) => add(context, "ann", -5);
    expect(await perform(subject, [increment, overdraw, increment, increment])).toMatchObject({
      results: [1, "OVERDRAWN", 2, 3],
      balances: { ann: 3 },
      commitCount: 1,
    });
  });

  test("an upsert takes a column from a getter", async () => {
    await using subject = await open();
    class Rich {
      owner = "ann";
      get balance() {
        return 100;
      }
    }
    const enrich: Body = ({ tables }) => tables.accounts.upsert(new Rich());
    const { balances, commitCount } = await perform(subject, [increment, enrich, increment]);
    expect([balances, commitCount]).toEqual([{ ann: 101 }, 1]);
  });

  test("a call cannot change the claims that the user's next call sees", async () => {
    await using subject = await open();
    const roles = ({ user }: Context) => user!.claims.roles as string[];
    const { running } = await start(
      bank((context) => roles(context).push("admin"), roles),
      subject,
    );
    const ann = running.as({ id: "ann", claims: { roles: ["guest"] } });
    await resultsOf(subject, [ann.perform(0)]);
    expect(await resultsOf(subject, [ann.perform(1)])).toEqual([["guest"]]);
  });

  test("a call that hangs times out, and does not delay the others", async () => {
    await using subject = await open();
    const hang: Body = async (context) => (await add(context, "ann", 100)) && never();
    const { results, balances, durations } = await perform(subject, [increment, hang, increment]);
    expect([results, balances]).toEqual([[1, "KHONSU_TIMEOUT", 2], { ann: 2 }]);
    expect(durations[2]).toBeLessThan(100);
  });

  test("an evicted run cannot write into its batch, even if it catches the error", async () => {
    await using subject = await open();
    let runs = 0;
    let stale: Context | undefined;
    const evicted: Body = (context) => {
      stale ??= context;
      return runs++ === 0 ? never() : "again";
    };
    const useStale: Body = () => add(stale!, "bob", 1).catch((error) => error.code);
    const swallow: Body = async (context) => {
      const balance = await add(context, "cy", 1);
      try {
        context.tx.savepoint("a");
      } catch {
        return "swallowed";
      }
      return balance;
    };
    const { results, balances } = await perform(subject, [evicted, useStale, swallow]);
    expect([results, balances]).toEqual([["again", "KHONSU_TRANSACTION_CLOSED", 1], { cy: 1 }]);
  });

  test("a call that retries waits alone until a later call lets it continue", async () => {
    await using subject = await open();
    const take: Body = async (context) => {
      context.tx.check((await context.tables.accounts.get("ann")) !== undefined);
      return add(context, "ann", -1);
    };
    expect(await perform(subject, [take, increment])).toMatchObject({
      results: [0, 1],
      balances: { ann: 0 },
    });
  });

  test("a call that uses versions or ifAbsent has a transaction of its own", async () => {
    await using subject = await open();
    const rows = Account.toBatch([{ owner: "x", balance: 1 }]);
    const claim: Body = ({ tx }) => tx.write("claim", rows, { ifAbsent: true });
    const version: Body = async ({ tx }) => typeof (await tx.version("accounts"));
    const { results, commitCount } = await perform(subject, [increment, version, claim, claim]);
    expect(results.slice(0, 2)).toEqual([1, "number"]);
    expect(results.slice(2).sort()).toEqual(["KHONSU_FUNCTION_FAILED", undefined]);
    expect(commitCount).toBeGreaterThan(1);
  });

  test("a failed hook is reported, and neither fails nor repeats a call", async () => {
    await using subject = await open();
    const fail = () => {
      throw new Error("hook");
    };
    const hooked =
      (hook: () => void, isAlone = false): Body =>
      (context) => {
        if (isAlone) context.tx.savepoint("a");
        context.tx.onCommit(hook);
        return increment(context);
      };
    const bodies = [false, true].flatMap((isAlone) => [
      hooked(fail, isAlone),
      hooked(async () => fail(), isAlone),
    ]);
    const { results, balances, events } = await perform(subject, bodies);
    expect([results.sort(), balances]).toEqual([[1, 2, 3, 4], { ann: 4 }]);
    expect(events.map(({ kind }) => kind)).toEqual(Array(4).fill("hookFailed"));
  });

  test("batches run again after conflicts with outside writers, and do not starve them", async () => {
    await using subject = await open();
    const { running } = await start(bank(), subject);
    const repeat = async (count: number, call: () => Promise<unknown>) => {
      for (let i = 0; i < count; i++) await call();
    };
    const outside = () =>
      subject.store.transact((tx) => add({ tables: { accounts: tx.table("accounts", Account) } }, "ann", 1));
    const callers = Array.from({ length: 5 }, () => repeat(10, () => running.as({ id: "ann" }).add(1)));
    await subject.runtime.settle(Promise.all([...callers, repeat(10, outside)]));
    expect(await subject.runtime.settle(running.as({ id: "ann" }).balance())).toBe(60);
  });
});

test("a body that runs again gets its arguments unchanged", async () => {
  await using subject = await embedded();
  const { mutation, define } = app({ tables: {} });
  const toCents = mutation({
    access: "public",
    args: z.object({ amount: z.int() }),
    async run(_, args) {
      args.amount *= 100;
      await subject.runtime.sleep(1);
      return args.amount;
    },
  });
  const { running } = await start(define({ toCents }), subject);
  expect(await resultsOf(subject, [running.anonymous.toCents({ amount: 3 })])).toEqual([300]);
});

test.each(["inspect", "perform"] as const)(
  "%s sends no error whose reads were not confirmed",
  async (name) => {
    await using subject = await cluster();
    const { nodes, runtime } = subject;
    const refuse: Body = async ({ tables, tx }) => {
      tx.savepoint("alone");
      await tables.accounts.get("ann");
      await tables.accounts.get("bob");
      nodes.isolate(1);
      throw new AppError("UNKNOWN_ACCOUNTS");
    };
    const { running } = await start(bank(refuse), subject, { timeoutMs: 20_000 });
    // TX-71: a query has its reads confirmed before it makes them.
    if (name === "inspect") nodes.isolate(1);
    const code = await runtime.settle(running.anonymous[name](0).catch((error) => error.code));
    expect(code).toMatch(/^KHONSU_/);
  },
);

test("a call that runs alone is retried for as long as its time lasts", async () => {
  await using subject = await embedded();
  let runs = 0;
  const outdated: Body = async (context) => {
    context.tx.savepoint("alone");
    const balance = await increment(context);
    if (++runs <= 150)
      await subject.store.transact((tx) =>
        tx.table("accounts", Account).upsert({ owner: "ann", balance: runs }),
      );
    return balance;
  };
  expect((await perform(subject, [outdated], { timeoutMs: 60_000 })).results).toEqual([151]);
});

test("a refused batch is halved until the cause stands alone", async () => {
  await using store = await embedded();
  const { subject, poison } = poisoned(store, new KhonsuError("KHONSU_SCHEMA_MISMATCH", "Refused"));
  const bodies = [...Array(5).fill(increment), poison, increment, increment];
  expect(await perform(subject, bodies)).toMatchObject({
    results: [1, 2, 3, 4, 5, "KHONSU_FUNCTION_FAILED", 6, 7],
    commitCount: 3,
  });
});

test("a batch that keeps conflicting is halved", async () => {
  await using subject = await embedded();
  const conflict: Body = async (context) => {
    await add(context, "bob", 1);
    // Unlike `transact`, a manual commit does not let a transaction that keeps losing go first.
    const rival = (subject.store as Khonsu).begin();
    rival.table("accounts", Account).upsert({ owner: "bob", balance: 0 });
    void rival.commit();
  };
  const { results } = await perform(subject, [increment, conflict, increment], { timeoutMs: 50_000 });
  expect(results).toEqual([1, "KHONSU_TIMEOUT", 2]);
});

test("a commit in doubt never runs again, and its errors are not sent", async () => {
  await using subject = await embedded();
  let runs = 0;
  const store: AppStore = {
    live: (body, options) => subject.store.live(body, options),
    async transact(body, options) {
      const before = runs;
      const result = await subject.store.transact(body, options);
      if (runs > before) throw new KhonsuError("KHONSU_IN_DOUBT", "No response");
      return result;
    },
  };
  const counted: Body = (context) => add(context, "ann", ++runs);
  const refused: Body = () => Promise.reject(new AppError("REFUSED"));
  const { results, balances } = await perform({ ...subject, store }, [counted, refused]);
  expect([results, balances, runs]).toEqual([["KHONSU_IN_DOUBT", "KHONSU_IN_DOUBT"], { ann: 1 }, 1]);
});

test("a call whose read takes long leaves its batch", async () => {
  await using subject = await embedded();
  const has = () => subject.runtime.sleep(400).then(() => true);
  using _ = vi.spyOn(Transaction.prototype, "has").mockImplementation(has as never);
  const bodies: Body[] = [increment, ({ tx }) => tx.has("remote"), increment];
  const { results, durations } = await perform(subject, bodies, { stallMs: 50 });
  expect([results, durations]).toEqual([
    [1, true, 2],
    [50, 450, 50],
  ]);
});

test.each([
  ["calls", { batchCallsMax: 2 }],
  ["bytes", { batchBytesMax: 40 }],
])("a batch is bounded in %s", async (_, limits) => {
  await using subject = await embedded();
  expect(await perform(subject, Array(6).fill(increment), limits)).toMatchObject({
    results: [1, 2, 3, 4, 5, 6],
    commitCount: 3,
  });
});

test("a batch is bounded in time, the event loop turns in between, and slow calls are reported", async () => {
  await using db = await Khonsu.open();
  let nowMs = 0;
  const runtime = {
    now: () => nowMs,
    random: Math.random,
    schedule(milliseconds: number, run: () => void) {
      const timer = setTimeout(run, milliseconds);
      return () => clearTimeout(timer);
    },
  };
  const log: string[] = [];
  const busy: Body = () => {
    nowMs += 100;
    log.push("call");
    setTimeout(() => log.push("turn"));
  };
  await using running = await startApp(bank(busy), db, { runtime, onEvent: ({ kind }) => log.push(kind) });
  await Promise.all([running.anonymous.perform(0), running.anonymous.perform(0)]);
  expect(log).toEqual(["call", "slow", "turn", "call", "slow"]);
});

test("a lone call waits for no timer", async () => {
  await using subject = await embedded();
  expect((await perform(subject, [increment])).durations).toEqual([0]);
});

test("a caller learns nothing of an internal error but its id", async () => {
  await using subject = await embedded();
  const bodies: Body[] = [
    () => Promise.reject(new Error("secret")),
    () => Promise.reject("secret"),
    () => Promise.reject({ code: "secret", message: "secret" }),
    ({ tables }) => tables.accounts.insert({ owner: "secret", balance: "secret" as never }),
    () => Promise.reject(new AppError("BAD", "secret", new Map())),
    async (context) => (await increment(context)) && new Map(),
    async (context) => (await increment(context)) && "secret".repeat(100),
  ];
  const { running, events } = await start(bank(...bodies), subject, { resultBytesMax: 100 });
  for (const name of ["perform", "inspect"]) {
    for (const i of bodies.keys()) {
      const request = { name, args: `${i}`, caller: { kind: "anonymous" } } as const;
      const reply = await subject.runtime.settle(running.respond(request));
      const { id } = events.pop() as { id: string };
      expect(JSON.parse(reply).error).toMatchObject({ code: "KHONSU_FUNCTION_FAILED", data: { id } });
      expect(reply).not.toContain("secret");
    }
  }
  expect(await subject.runtime.settle(running.internal.all())).toEqual([]);
});

test("calls beyond the limits are refused at once, and closing ends those that wait", async () => {
  await using subject = await embedded();
  const { running } = await start(bank(never), subject, { openCallsMax: 2 });
  const calls = [0, 0, 0].map((i) => running.anonymous.perform(i).catch((error) => error.code));
  expect(await calls[2]).toBe("KHONSU_OVERLOADED");
  await subject.runtime.elapse(10);
  await running.close();
  expect(await Promise.all(calls)).toEqual(["KHONSU_UNAVAILABLE", "KHONSU_UNAVAILABLE", "KHONSU_OVERLOADED"]);
  await expect(running.internal.all()).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
});

test.for(STORES)("AP-2 on %s a branch that outlives a refused call writes nothing", async ([, open]) => {
  await using subject = await open();
  const refused: Body = async ({ tables, tx }) => {
    // This makes the call run alone.
    tx.delete("other");
    const branch = async () => {
      for (let balance = 0; balance < 50; balance++) await tables.accounts.upsert({ owner: "ann", balance });
    };
    await Promise.all([branch(), Promise.reject(new AppError("SOLD_OUT"))]);
  };
  const { results, balances } = await perform(subject, [refused]);
  expect([results, balances]).toEqual([["SOLD_OUT"], {}]);
});

test.for(STORES)(
  "on %s a call that runs alone keeps its calls that were not awaited, and its error",
  async ([, open]) => {
    await using subject = await open();
    const notAwaited: Body = ({ tables, tx }) =>
      void tx.update("other", () => void tables.accounts.upsert({ owner: "ann", balance: 1 }));
    const refused: Body = ({ tx }) => {
      tx.delete("other");
      return Promise.all([tx.nested(never), Promise.reject(new AppError("SOLD_OUT"))]);
    };
    const { results, balances } = await perform(subject, [notAwaited, refused]);
    expect([results, balances]).toEqual([[undefined, "SOLD_OUT"], { ann: 1 }]);
  },
);

test.each(["perform", "inspect"] as const)(
  "AP-27 a loop of reads in %s ends at its deadline, even if it catches the error, and does not run again",
  async (name) => {
    await using db = await Khonsu.open();
    let [nowMs, runs] = [0, 0];
    const runtime = { ...systemRuntime, now: () => nowMs };
    const endless: Body = async (context) => {
      runs++;
      try {
        for (; ; nowMs += 10) await context.tables.accounts.get("ann");
      } catch {
        return "caught";
      }
    };
    await using running = await startApp(bank(endless, increment), db, { runtime, onEvent() {} });
    const request = {
      name,
      args: "0",
      caller: { kind: "anonymous" },
      id: `${Date.now()}-0123456789abcdef`,
    } as const;
    const replies = [running.respond(request), running.anonymous.perform(1)];
    expect(await Promise.all(replies)).toEqual([expect.stringContaining("KHONSU_TIMEOUT"), 1]);
    expect([await running.respond(request), runs]).toEqual([await replies[0], 1]);
  },
);

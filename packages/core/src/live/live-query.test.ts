/** LQ-1 to LQ-5 in an embedded store. Time is virtual, so a test can verify that a body has not run. */
import { Int32, tableFromArrays } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { ManualStorage } from "../../test/hand-driven-storage.ts";
import { settle, VirtualRuntime } from "../../test/virtual-runtime.ts";
import { Khonsu, type LiveOptions, type OpenOptions, rowType, type Transaction } from "../index.ts";

const Item = rowType(
  { id: new Int32(), group: new Int32(), n: new Int32() },
  { key: "id", indexes: { byGroup: { on: ["group"] } } },
);
const items = (tx: Transaction) => tx.table("items", Item);
const one = (n: number) => tableFromArrays({ n: Int32Array.of(n) });
const numberAt = (key: string) => (tx: Transaction) => tx.read(key)?.getChild("n")?.get(0);

async function open(options: OpenOptions = {}) {
  const runtime = new VirtualRuntime();
  const db = await Khonsu.open({ runtime, ...options });
  const idle = async (milliseconds = 1) => {
    await settle();
    runtime.advance(milliseconds);
    await settle();
  };
  /** Consumes a query as fast as it delivers. */
  const follow = <R>(body: (tx: Transaction) => R | Promise<R>, live?: LiveOptions) => {
    const query = db.live(body, live);
    const results: R[] = [];
    const ended = (async () => {
      for await (const result of query) results.push(result);
    })().catch((error: unknown) => error);
    return { query, results, ended };
  };
  const write = (key: string, n: number) => db.transact((tx) => tx.write(key, one(n)));
  return { db, runtime, idle, follow, write };
}

describe("LQ-1: a live query runs again only after a change of", () => {
  type Write = (tx: Transaction) => unknown;
  const put =
    (id: number, group: number): Write =>
    (tx) =>
      items(tx).upsert({ id, group, n: 1 });
  const key =
    (name: string): Write =>
    (tx) =>
      tx.write(name, one(1));
  const cases: [string, (tx: Transaction) => unknown, other: Write, own: Write][] = [
    ["an absent key", numberAt("a"), key("b"), key("a")],
    ["a range of keys", (tx) => [...tx.scan({ prefix: "a/" })].length, key("b/1"), key("a/1")],
    ["a row", (tx) => items(tx).get(1), put(2, 1), put(1, 1)],
    ["an absent row", (tx) => items(tx).get(9), put(8, 1), put(9, 1)],
    ["a row, by deleting its table", (tx) => items(tx).get(1), key("a"), (tx) => tx.delete("items")],
    ["a whole table", (tx) => [...items(tx).rows()].length, key("a"), put(7, 7)],
    [
      "an index range",
      (tx) =>
        items(tx)
          .by("byGroup")
          .count({ prefix: [1] }),
      put(5, 2),
      put(3, 1),
    ],
    ["a full page", (tx) => items(tx).page({ limit: 2 }), put(3, 3), put(0, 3)],
  ];
  // A commit keeps no undo records when it is the only open transaction, but must still wake readers (RW-10).
  const bothWays = cases.flatMap(([name, ...rest]) =>
    [false, true].map((isBusy) => [name, isBusy, ...rest] as const),
  );
  test.each(bothWays)("%s; another transaction is open: %s", async (_, isBusy, body, other, own) => {
    const { db, idle, follow } = await open();
    await db.transact((tx) => {
      tx.defineTable("items", Item);
      for (const id of [1, 2, 3]) items(tx).insert({ id, group: id, n: 0 });
    });
    const { results } = follow(body);
    await idle();
    using _open = isBusy ? db.begin() : undefined;
    await db.transact(other);
    await idle();
    expect(results).toHaveLength(1);
    await db.transact(own);
    await idle();
    expect(results).toHaveLength(2);
    expect(results[1]).toEqual(await db.transact(body));
    expect(results[1]).not.toEqual(results[0]);
  });
});

test("LQ-1: a commit wakes every query of a row as queries are added and removed", async () => {
  const { db, idle, follow } = await open();
  let n = 0;
  const put = () => db.transact((tx) => items(tx).upsert({ id: 1, group: 1, n: ++n }));
  await put();
  const followers: ReturnType<typeof follow<number | undefined>>[] = [];
  for (const count of [1, 2, 3, 4, 3, 2, 1]) {
    if (count > followers.length) followers.push(follow((tx) => items(tx).get(1)?.n));
    else await followers.shift()!.query.return();
    await idle()
      .then(put)
      .then(() => idle());
    expect(followers.map(({ results }) => results.at(-1))).toEqual(Array(count).fill(n));
  }
});

test("LQ-1: each run replaces the reads of the last one", async () => {
  const { idle, follow, write } = await open();
  await write("pointer", 1);
  const { results } = follow((tx) => numberAt(`target/${numberAt("pointer")(tx)}`)(tx));
  for (const [key, n] of [
    ["target/1", 10],
    ["pointer", 2],
    ["target/1", 11],
    ["target/2", 20],
  ] as const) {
    await idle();
    await write(key, n);
  }
  await idle();
  expect(results).toEqual([undefined, 10, undefined, 20]);
});

test("LQ-2: a commit during a run is absent from its result, and causes the next run", async () => {
  const { db, idle, follow } = await open({ isolation: "read-committed" });
  const both = (n: number) => db.transact((tx) => ["a", "b"].map((key) => tx.write(key, one(n))));
  await both(1);
  const gate = Promise.withResolvers<void>();
  const { results } = follow(async (tx) => {
    const a = numberAt("a")(tx);
    await gate.promise;
    return [a, numberAt("b")(tx)];
  });
  await idle();
  await both(2);
  gate.resolve();
  await idle();
  expect(results).toEqual([
    [1, 1],
    [2, 2],
  ]);
});

test("LQ-2: a result waits until its snapshot is durable, and a lost commit is never shown", async () => {
  const storage = new ManualStorage();
  const { idle, follow, write } = await open({ storage });
  const { results, ended } = follow(numberAt("a"));
  await idle();
  void write("a", 1);
  await idle();
  expect(results).toEqual([undefined]);
  storage.complete();
  await idle();
  write("a", 2).catch(() => {});
  await idle();
  storage.fail(new Error("disk"));
  expect(await ended).toMatchObject({ code: "KHONSU_STORAGE_FAILED" });
  expect(results).toEqual([undefined, 1]);
});

test("LQ-3: a burst of commits causes one run, and runs respect the interval", async () => {
  const { idle, follow, write } = await open();
  const [fast, slow] = [follow(numberAt("a")), follow(numberAt("a"), { interval: 100 })];
  await idle();
  for (let n = 1; n <= 500; n++) await write("a", n);
  await idle();
  expect([fast.results, slow.results]).toEqual([[undefined, 500], [undefined]]);
  await idle(98);
  expect(slow.results).toEqual([undefined, 500]);
});

test("LQ-4: a slow consumer gets the latest result, and the store keeps nothing for it", async () => {
  const { db, idle, write } = await open();
  let runs = 0;
  await using query = db.live((tx) => [++runs, numberAt("a")(tx)]);
  await query.next();
  for (let n = 1; n <= 20; n++) await write("a", n).then(() => idle());
  expect(db.stats()).toMatchObject({ versions: 1, openTransactions: 0, parkedTransactions: 0 });
  const next = query.next();
  await idle();
  expect((await next).value).toEqual([2, 20]);
});

test("a body that calls retry yields no result until it passes", async () => {
  const { idle, follow, write } = await open();
  const { results } = follow((tx) => (numberAt("a")(tx) % 2 === 0 ? numberAt("a")(tx) : tx.retry()));
  for (const n of [1, 2, 3, 4]) await write("a", n).then(() => idle());
  expect(results).toEqual([2, 4]);
});

describe("LQ-5: a live query releases all its resources when it ends by", () => {
  test.each(["return", "its signal", "an error of the body", "closing the store"] as const)(
    "%s",
    async (how) => {
      const { db, runtime, idle, follow, write } = await open();
      const controller = new AbortController();
      const body = (tx: Transaction) => {
        if (numberAt("a")(tx) === 1) tx.delete("a");
        return numberAt("absent")(tx);
      };
      const { query, results, ended } = follow(body, { signal: controller.signal });
      await idle();
      if (how === "return") await query.return();
      else if (how === "its signal") controller.abort();
      else if (how === "closing the store") await db.close();
      else await write("a", 1);
      await idle();
      const codes: Partial<Record<typeof how, string>> = {
        "its signal": "KHONSU_ABORTED",
        "an error of the body": "KHONSU_READ_ONLY",
      };
      expect(((await ended) as { code: string } | undefined)?.code).toBe(codes[how]);
      expect([results.length, runtime.timers, await query.next()]).toEqual([1, 0, { done: true }]);
      const keys = how === "an error of the body" ? 1 : 0;
      expect(db.stats()).toMatchObject({ keys, openTransactions: 0, parkedTransactions: 0 });
    },
  );

  test("return while its body is running", async () => {
    const { db, idle, follow } = await open();
    const { query, results } = follow((tx) => new Promise(() => numberAt("a")(tx)));
    await idle();
    await query.return();
    expect([results, db.stats().openTransactions]).toEqual([[], 0]);
  });
});

test("a body without reads yields one result", async () => {
  const { follow } = await open();
  const { results, ended } = follow(() => 7);
  expect([await ended, results]).toEqual([undefined, [7]]);
});

test("live rejects invalid options and a closed store", async () => {
  const { db } = await open();
  for (const options of [{ interval: -1 }, { interval: "5" }, { throttle: 5 }])
    expect(() => db.live(() => 0, options as LiveOptions)).toThrow(Object.keys(options)[0]);
  await db.close();
  await expect(db.live(() => 0).next()).rejects.toMatchObject({ code: "KHONSU_STORE_CLOSED" });
});

/** A watch reports every commit once, in the order of each shard, with the contents as of that commit. */
import { rowType } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { Float64, Int32, tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { World } from "../../../test/migration-world.ts";
import type { ClusterSession } from "../cluster-session.ts";
import type { ClusterCommitEvent, ClusterWatch } from "./cluster-watch.ts";

const Account = rowType({ id: new Int32(), balance: new Float64() }, { key: "id" });
const UPPER_HALF = [{ from: 2 ** 31, to: 2 ** 32 }];
const amount = (value: number) => tableFromArrays({ amount: [value] });

function inWorld(steps: (world: World, session: ClusterSession) => Promise<void>, seed = 1): Promise<void> {
  const world = new World(seed);
  world.restores = 0;
  return world.until(async () => {
    await world.open();
    await steps(world, world.node.session());
  });
}

function keyIn(world: World, shard: number): string {
  for (let number = 0; ; number++)
    if (world.placement.shardOf(`key-${number}`) === shard) return `key-${number}`;
}

async function take(watch: ClusterWatch, count: number): Promise<ClusterCommitEvent[]> {
  const events: ClusterCommitEvent[] = [];
  while (events.length < count) events.push((await watch.next()).value!);
  return events;
}

/** The events that arrive after a later event of their shard. */
function late(events: readonly ClusterCommitEvent[]): readonly ClusterCommitEvent[] {
  return events.filter(({ shard, timestamp }, at) =>
    events.slice(0, at).some((before) => before.shard === shard && before.timestamp > timestamp),
  );
}

/** Above 1 MiB, so that a response with whole values has one commit. */
async function createLargeTable(session: ClusterSession): Promise<void> {
  const rows = Array.from({ length: 100_000 }, (_, id) => ({ id, balance: 0 }));
  await session.transact((tx) => tx.write("accounts", Account.toBatch(rows)));
  for (const id of [0, 1])
    await session.transact((tx) => tx.table("accounts", Account).upsert({ id, balance: 1 }));
}

test.each([
  ["an ensure", false],
  ["a response that assumes a table which the watch lacks", true],
])("a watch reports all row changes after %s", (_, isMisled) =>
  inWorld(async (world, session) => {
    await createLargeTable(session);
    const fromTimestamp = session.observed;
    if (!isMisled) await session.transact((tx) => tx.ensure("accounts"));
    for (const id of [2, 3, 4])
      await session.transact((tx) => tx.table("accounts", Account).upsert({ id, balance: 2 }));
    await session.transact((tx) => tx.write("end", amount(0)));
    const replica = world.node.replicaOf(0)!;
    const serve = replica.serve.bind(replica);
    replica.serve = (request) => {
      if (!isMisled || request.kind !== "changes") return serve(request);
      replica.serve = serve;
      return serve({ ...request, toldFrom: 0 as never });
    };
    const events = await take(session.watch({ fromTimestamp }), 4);
    expect(events.map(({ changes }) => changes[0]!.key)).toEqual(["accounts", "accounts", "accounts", "end"]);
    // Released clients lose commits if they have to request whole values.
    if (!isMisled) expect(events[0]!.changes[0]!.rows?.put.numRows).toBe(1);
  }),
);

test("a watch refuses a mistyped bound instead of following every key", () =>
  inWorld(async (_, session) => {
    const watch = (options: object) => session.watch(options);
    expect(() => watch({ prefx: "a" })).toThrow(expect.objectContaining({ code: "KHONSU_INVALID_RANGE" }));
    const all = watch({ bufferCommits: 5, signal: new AbortController().signal });
    await all.started;
    await all.return();
    await watch({ resume: all.position }).return();
  }));

test("a watch reports the rows that were appended to a table with a key", () =>
  inWorld(async (_, session) => {
    await session.transact((tx) => tx.table("accounts", Account).upsert({ id: 1, balance: 1 }));
    const watch = session.watch({ fromTimestamp: session.observed });
    await session.transact((tx) => tx.append("accounts", Account.toBatch([{ id: 2, balance: 2 }])));
    const { batch, rows } = (await take(watch, 1))[0]!.changes[0]!;
    expect([batch?.numRows, rows && Account.rows(rows.put)]).toEqual([2, [{ id: 2, balance: 2 }]]);
  }));

test.each([
  [0, 1, true],
  [1, 0, true],
  [0, 1, false],
  [1, 0, false],
])("SH-17: a watch survives a merge of idle shards, last commits in %i and %i, waiting: %s", (...given) =>
  inWorld(async (world, session) => {
    const [first, second, isWaiting] = given;
    await world.move(0, 1, UPPER_HALF);
    const watch = session.watch();
    await watch.started;
    // The GC threshold advances only if a key was overwritten.
    for (const shard of [first, first, second, second]) {
      await session.transact((tx) => tx.write(keyIn(world, shard), amount(1)));
      await take(watch, 1);
    }
    const next = isWaiting ? watch.next() : undefined;
    // The lease of the first migration expires, and the GC thresholds reach the clocks.
    await world.pause(40_000);
    await world.move(1, 0);
    await session.transact((tx) => tx.write("next", amount(1)));
    expect((await (next ?? watch.next())).value?.changes[0]?.key).toBe("next");
  }),
);

test("SH-18: the commits of a merged shard are reported in order, also after a resume", () =>
  inWorld(async (world, session) => {
    await world.move(0, 1, UPPER_HALF);
    const keys = [0, 1].map((shard) => keyIn(world, shard));
    const watch = session.watch();
    await watch.started;
    const resume = watch.position;
    const write = async (from: number, to: number) => {
      for (let n = from; n < to; n++) await session.transact((tx) => tx.write(keys[n % 2]!, amount(n)));
    };
    await write(0, 4);
    const early = await take(watch, 1);
    await world.move(1, 0);
    await write(4, 12);
    for (const events of [
      [...early, ...(await take(watch, 11))],
      await take(session.watch({ resume }), 12),
    ]) {
      expect(late(events)).toEqual([]);
      expect(new Set(events.map(({ timestamp }) => timestamp)).size).toBe(12);
    }
  }));

test("a watch of one key resumes after its shard was merged into another", () =>
  inWorld(async (world, session) => {
    await world.move(0, 1, UPPER_HALF);
    const key = keyIn(world, 1);
    const watch = session.watch({ key });
    await watch.started;
    await world.move(1, 0);
    await session.transact((tx) => tx.write(key, amount(1)));
    expect(await take(session.watch({ key, resume: watch.position }), 1)).toMatchObject([
      { changes: [{ key }] },
    ]);
  }));

test.each(Array.from({ length: howMany(3, 60) }, (_, index) => index + 1))(
  "a watch that pauses and resumes agrees with the writer while keys move, seed %i",
  (seed) =>
    inWorld(async (world, session) => {
      world.restores = 0.02;
      const keys = ["a", "b", "c", "d", "e", "f"];
      /** The rows of each table after each commit that changed it, as text. */
      const written = new Map(keys.map((key) => [key, [] as string[]]));
      const reported = new Map(keys.map((key) => [key, [] as string[]]));
      const textOf = (rows: readonly object[]) => JSON.stringify(rows);
      let isOver = false;
      let watch = session.watch();
      await watch.started;
      const reading = (async () => {
        for (;;) {
          const { changes } = (await watch.next()).value!;
          for (const { batch, key } of changes) {
            if (key === "end") continue;
            reported.get(key)!.push(batch === undefined ? "deleted" : textOf(Account.rows(batch)));
          }
          if (isOver && keys.every((key) => reported.get(key)!.length >= written.get(key)!.length)) return;
          if (world.random() < 0.1) await world.pause(100 * world.random());
          if (world.random() < 0.05) watch = session.watch({ resume: watch.position });
        }
      })();
      reading.catch(() => {});
      let isMoving = true;
      const moving = (async () => {
        for (let count = 0; count < 4; count++) await world.migrate();
        isMoving = false;
      })();
      for (let n = 0; isMoving; n++) {
        const key = world.pick(keys);
        const operation = world.pick(["upsert", "upsert", "upsert", "append", "write", "ensure", "delete"]);
        const text = await session.transact(async (tx) => {
          const row = { id: operation === "upsert" ? n % 5 : 5 + n, balance: n };
          if (operation === "ensure") return void (await tx.ensure(key));
          if (operation === "delete") {
            if (!(await tx.has(key))) return undefined;
            tx.delete(key);
            return "deleted";
          }
          if (operation === "upsert") tx.table(key, Account).upsert(row);
          else tx[operation as "append" | "write"](key, Account.toBatch([row]));
          return textOf(Account.rows((await tx.read(key))!));
        });
        if (text !== undefined) written.get(key)!.push(text);
        await world.pause(20 * world.random());
      }
      await moving;
      isOver = true;
      await session.transact((tx) => tx.write("end", amount(0)));
      await reading;
      expect(reported).toEqual(written);
    }, seed),
);

test.each([100, 3000])(
  "a watch without events can resume every %i ms, for longer than versions are retained",
  (everyMs) =>
    inWorld(async (world, session) => {
      let watch = session.watch({ prefix: "watched" });
      await watch.started;
      for (let round = 0; round * everyMs < 6000; round++) {
        const next = watch.next();
        for (let ms = 0; ms < everyMs; ms += 100) {
          await session.transact((tx) => tx.write("other", amount(ms)));
          await Promise.race([next, world.pause(100)]);
        }
        watch = session.watch({ prefix: "watched", resume: watch.position });
      }
      await session.transact((tx) => tx.write("watched", amount(1)));
      expect((await take(watch, 1))[0]!.changes.map(({ key }) => key)).toEqual(["watched"]);
    }),
);

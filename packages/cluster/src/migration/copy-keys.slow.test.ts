/**
 * Tests that keys move between shards while transactions, scans and watches continue: nothing is lost,
 * duplicated or torn (docs/internals/spec/key-migration.md). One node has all shards, time is virtual, and
 * each seed gives a different run.
 */

import type { KeyRange } from "@khonsu/core/isolation";
import { howMany } from "@khonsu/properties/how-many";
import { tableFromArrays } from "apache-arrow";
import { describe, expect, test, vi } from "vitest";
import { BOOTSTRAPPED, SHARDS, World } from "../../test/migration-world.ts";
import { ShardDriver } from "../../test/shard-driver.ts";
import type { ClusterSession } from "../session/cluster-session.ts";
import { MigrationProgress } from "./migration-progress.ts";

const ACCOUNTS = Array.from({ length: 24 }, (_, index) => `account/${index}`);
const START = 100;

const amountOf = async (tx: { read: (key: string) => Promise<unknown> }, key: string): Promise<number> => {
  const batch = (await tx.read(key)) as { getChild: (name: string) => { get: (row: number) => number } };
  return batch.getChild("amount").get(0);
};

async function transfer(world: World, session: ClusterSession, isSerializable: boolean): Promise<void> {
  const [from, to] = [world.pick(ACCOUNTS), world.pick(ACCOUNTS)];
  if (from === to) return;
  const isolation = isSerializable ? "serializable" : "repeatable-read";
  await session.transact(
    async (tx) => {
      const [a, b] = [await amountOf(tx, from), await amountOf(tx, to)];
      tx.write(from, tableFromArrays({ amount: [a - 1] }));
      tx.write(to, tableFromArrays({ amount: [b + 1] }));
    },
    { isolation },
  );
}

/** Sets or deletes a key that no other client writes. Resolves with whether the key exists afterwards. */
async function visit(session: ClusterSession, key: string, isThere: boolean, world: World): Promise<boolean> {
  const stays = world.random() < 0.5;
  await session.transact(async (tx) => {
    const found = (await tx.read(key)) !== undefined;
    if (found !== isThere)
      throw new Error(`${key} is ${found ? "there" : "gone"}, although no transaction caused that`);
    if (stays) tx.write(key, tableFromArrays({ amount: [1] }));
    else tx.delete(key);
  });
  return stays;
}

async function total(session: ClusterSession): Promise<readonly [number, number]> {
  return session.transact(async (tx) => {
    let [count, sum] = [0, 0];
    for await (const [, batch] of tx.scan({ prefix: "account/" })) {
      count++;
      sum += batch.getChild("amount")!.get(0);
    }
    return [count, sum] as const;
  });
}

describe("keys move between shards while transactions, scans and watches continue", () => {
  const seeds = Array.from({ length: howMany(2, 200) }, (_, index) => index + 1);
  test.each(seeds)("seed %i", async (seed) => {
    const world = new World(seed);
    const failures: unknown[] = [];
    await world.until(async () => {
      await world.open();
      const session = world.node.session();
      const ending = new AbortController();
      const watch = session.watch({ prefix: "account/", signal: ending.signal });
      await watch.started;
      const seen = new Map<string, number>();
      let events = 0;
      let isWatching = true;
      const watching = (async () => {
        for await (const { changes, timestamp } of watch) {
          for (const { batch, key } of changes) {
            const name = `${key}@${timestamp}`;
            if (seen.has(name)) throw new Error(`the watch tells ${name} twice`);
            seen.set(name, batch!.getChild("amount")!.get(0));
            events++;
          }
        }
      })().catch((error) => {
        // A watch waits longer for quiet keys than these shards keep versions.
        if (error.code === "KHONSU_WATCH_TOO_OLD") isWatching = false;
        else if (!ending.signal.aborted) failures.push(error);
      });
      await session.transact((tx) => {
        for (const key of ACCOUNTS) tx.write(key, tableFromArrays({ amount: [START] }));
      });
      let commits = 0;
      let isOver = false;
      const workers = Array.from({ length: 4 }, async (_, worker) => {
        const own = world.node.session();
        while (!isOver) {
          if (worker === 3) expect(await total(own)).toEqual([ACCOUNTS.length, START * ACCOUNTS.length]);
          else {
            await transfer(world, own, worker > 0);
            commits++;
          }
          await world.pause(5 * world.random());
        }
      });
      const guests = new Map(Array.from({ length: 6 }, (_, index) => [`guest/${index}`, false]));
      const visits = (async () => {
        const own = world.node.session();
        while (!isOver) {
          const key = world.pick([...guests.keys()]);
          guests.set(key, await visit(own, key, guests.get(key)!, world));
          await world.pause(20 * world.random());
        }
        for (const [key, isThere] of guests) await visit(own, key, isThere, world);
      })();
      const guarded = [...workers, visits].map((worker) => worker.catch((error) => failures.push(error)));
      for (let migration = 0; migration < 6; migration++) {
        await world.migrate();
        await world.pause(100 * world.random());
      }
      isOver = true;
      await Promise.all(guarded);
      expect(await total(session)).toEqual([ACCOUNTS.length, START * ACCOUNTS.length]);
      expect(world.migrations.length).toBeGreaterThan(1);
      expect(commits).toBeGreaterThan(20);
      // The watch has reported the newest value of each account.
      await world.pause(12_000);
      const newest = new Map<string, readonly [number, number]>();
      for (const [name, amount] of seen) {
        const [key, timestamp] = name.split("@") as [string, string];
        if ((newest.get(key)?.[0] ?? 0) < Number(timestamp)) newest.set(key, [Number(timestamp), amount]);
      }
      const sum = [...newest.values()].reduce((all, [, amount]) => all + amount, 0);
      if (isWatching) {
        expect([newest.size, sum, events]).toEqual([ACCOUNTS.length, START * ACCOUNTS.length, seen.size]);
      }
      ending.abort();
      await watching;
      // Each shard holds only its own keys once the migrated ones are removed.
      const keys = world.placement.keys;
      const everything: KeyRange = { low: "", high: undefined, isHighIncluded: false };
      for (let shard = 0; shard < SHARDS; shard++) {
        const { versions } = world.node.replicaOf(shard)!.log.machine;
        while (!versions.isPurged) versions.purge(1000);
        const there = [...versions.allKeys()].filter(
          (key) => key.startsWith("account/") && versions.newest(key)?.value !== undefined,
        );
        expect(there).toEqual(ACCOUNTS.filter((key) => keys.shardOf(key) === shard).sort());
        expect([...versions.chainsIn(everything)].length).toBeGreaterThanOrEqual(there.length);
      }
    });
    expect(failures).toEqual([]);
  });
});

/** All keys go to a new shard. */
const layout = {
  ...BOOTSTRAPPED,
  migrations: [{ number: 1, source: 0, target: 1, spans: [{ from: 0, to: 2 ** 32 }] }],
};
const amount = (value: number) => tableFromArrays({ amount: [value] });

/** Runs `steps` in a world where "guest" has the amount 1. */
function withGuest(steps: (world: World, session: ClusterSession) => Promise<void>): Promise<void> {
  const world = new World(1);
  return world.until(async () => {
    await world.open();
    const session = world.node.session();
    await session.transact((tx) => tx.write("guest", amount(1)));
    await steps(world, session);
  });
}

test("TX-50: a claim holds no writer back once its keys have moved", () =>
  withGuest(async (world, session) => {
    const write = () => world.node.session().transact((tx) => tx.write("guest", amount(2)));
    await session.transact((tx) => tx.write("other", amount(1)));
    const reading = session.transact(
      async (tx) => {
        for await (const _ of tx.scan({ prefix: "guest" }));
        await world.pause(300);
        await write();
        tx.write("other", amount(2));
      },
      { maxRetries: 1 },
    );
    await expect(reading).rejects.toThrow();
    let isHeld = true;
    const writing = write().then(() => (isHeld = false));
    await world.pause(100);
    expect(isHeld).toBe(true);
    await world.copy(layout, () => false);
    const movedAt = world.time.now();
    await writing;
    expect(world.time.now() - movedAt).toBeLessThan(100);
  }));

test("SH-5: a replica that lags behind the target shard's position sends nothing", () =>
  withGuest(async (world) => {
    const target = world.node.replicaOf(1)!;
    const upTo = (world.node.replicaOf(0)!.log.machine.clock + 1) as never;
    await target.migrate({
      kind: "receive",
      migrationNumber: 1,
      attempt: 1,
      piece: 1,
      layout,
      versions: [],
      upTo,
    });
    const until = world.time.now() + 500;
    expect(await world.copy(layout, () => world.time.now() > until)).toBe(false);
    expect(target.log.machine.migration.state.incoming).toMatchObject({ pieces: 1, upTo });
  }));

test("SH-7: a copier detects that another copier's late piece has replaced its own", () =>
  withGuest(async (world, session) => {
    const target = world.node.replicaOf(1)!;
    const migration = target.migrate.bind(target);
    target.migrate = async (command) => {
      target.migrate = migration;
      // The former leader had not seen the commit yet.
      if (command.kind === "receive") await migration({ ...command, versions: [] });
      await migration(command);
    };
    await world.copy(layout, () => false);
    expect(await session.transact((tx) => amountOf(tx, "guest"))).toBe(1);
  }));

test("SH-11: a copier that is unaware of the cancellation hands over nothing", () =>
  withGuest(async (world) => {
    const source = world.node.replicaOf(0)!;
    await source.migrate({ kind: "withdraw", migrationNumber: 1, round: 2 ** 32 - 1 });
    expect(await world.copy(layout, () => false)).toBe(false);
    expect(source.log.machine.migration.epoch).toBe(0);
  }));

test("a step that no replica could decode is not proposed", () =>
  withGuest(async (world) => {
    const source = world.node.replicaOf(0)!;
    const propose = vi.spyOn(source.consensus, "propose");
    await expect(source.migrate({ kind: "give", layout, round: 2 ** 32 })).rejects.toThrow(/32 bits/);
    expect(propose).not.toHaveBeenCalled();
  }));

test("a migration completes although the target shard's digest takes longer than the request timeout", () =>
  withGuest(async (world, session) => {
    await session.transact((tx) => {
      for (let index = 0; index < 3000; index++) tx.delete(`key-${index}`);
    });
    const { schedule } = world.runtime;
    // Each slice of the digest takes as long as a whole digest over millions of keys would.
    world.runtime.schedule = (milliseconds, run) => schedule(milliseconds === 0 ? 12_000 : milliseconds, run);
    for (const shard of [0, 1]) world.node.replicaOf(shard)!.raiseThresholds = async () => {};
    const serve = vi.spyOn(world.node.replicaOf(1)!, "serve");
    expect(await world.copy(layout, () => false)).toBe(true);
    expect(serve.mock.calls.filter(([request]) => "digest" in request).length).toBeGreaterThan(1);
  }));

test("SH-12: a target shard that has passed keys on has no digest for a late copier", () =>
  withGuest(async (world) => {
    await world.copy(layout, () => false);
    const next = { ...layout.migrations[0]!, number: 2, source: 1, target: 2 };
    await world.copy({ ...layout, migrations: [...layout.migrations, next] }, () => false);
    const response = await world.node.router.ask(1, {
      kind: "migration",
      command: undefined,
      digest: { migrationNumber: 1 },
    });
    expect(response).toMatchObject({ kind: "migrationState", digest: undefined });
  }));

test("a migration completes although clients write faster than pieces can be copied one at a time", () =>
  withGuest(async (world) => {
    const large = tableFromArrays({ bytes: new Uint8Array(100_000) });
    let isOver = false;
    const writers = Array.from({ length: 8 }, async (_, index) => {
      const session = world.node.session();
      while (!isOver) await session.transact((tx) => tx.write(`large/${index}`, large));
    });
    await world.pause(100);
    const target = world.node.replicaOf(1)!;
    const migration = target.migrate.bind(target);
    target.migrate = (command) => world.pause(10).then(() => migration(command));
    const until = world.time.now() + 2000;
    const isDone = await world.copy(layout, () => world.time.now() > until, 30);
    isOver = true;
    await Promise.all(writers);
    expect(isDone).toBe(true);
  }));

test.for([
  ["in one commit", 2 ** 21, 0],
  ["by an upload", 2 ** 22, 0],
  ["in small commits, although no pass is short", 2 ** 18, 5],
] as const)("a migration completes while a table is rewritten %s", ([how, bytes, others]) =>
  withGuest(async (world) => {
    world.restores = 0;
    const rows = tableFromArrays({ bytes: new Uint8Array(bytes) });
    const batches = async function* () {
      yield* rows.batches;
    };
    let isOver = false;
    const writers = Array.from({ length: 1 + others }, async (_, index) => {
      const [session, key] = [world.node.session(), `table/${index}`];
      while (!isOver) {
        const staged = how === "by an upload" ? await session.upload(key, batches()) : undefined;
        await session.transact((tx) => (staged ? staged.writeIn(tx, {}) : tx.write(key, rows)));
        await world.pause(200);
      }
    });
    await world.pause(100);
    // The end of a pass waits for the indexes of the rows that it has brought.
    const target = world.node.replicaOf(1)!;
    const migrate = target.migrate.bind(target);
    let indexingMs = 0;
    target.migrate = async (command) => {
      if (command.kind !== "receive") return migrate(command);
      const isLast = command.upTo !== undefined;
      await world.pause(isLast ? indexingMs : others === 0 ? 40 : 0);
      indexingMs = isLast ? 0 : 300;
      return migrate(command);
    };
    const until = world.time.now() + 12_000;
    const isDone = await world.copy(layout, () => world.time.now() > until, others === 0 ? 30 : 0);
    isOver = true;
    await Promise.all(writers);
    expect(isDone).toBe(true);
  }),
);

test("SH-21: a migration that rewrites keep from ending says so, and ends after them", () =>
  withGuest(async (world) => {
    world.restores = 0;
    const rows = tableFromArrays({ bytes: new Uint8Array(1.1 * 2 ** 20) });
    const progress = new MigrationProgress(layout.migrations[0]!, world.runtime);
    const target = world.node.replicaOf(1)!;
    const migrate = target.migrate.bind(target);
    target.migrate = (command) => world.pause(190).then(() => migrate(command));
    const until = world.time.now() + 120_000;
    const writers = [0, 1, 2].map(async (index) => {
      const session = world.node.session();
      while (progress.stalled === undefined && world.time.now() < until) {
        await session.transact((tx) => tx.write(`table/${index}`, rows));
        await world.pause(1400);
      }
      return progress.stalled?.cause;
    });
    await world.pause(100);
    const copying = world.copy(layout, () => world.time.now() > until + 60_000, 0, progress);
    expect(await Promise.race(writers)).toBe("clients write the keys as fast as they are copied");
    expect(await copying).toBe(true);
  }));

test("keys are not closed while a transaction is in doubt", () =>
  withGuest(async (world, session) => {
    const source = world.node.replicaOf(0)!;
    const { clock } = source.log.machine;
    const request = new ShardDriver(0).requestOf({ snapshot: clock, deletes: ["doubtful"] });
    await source.certify({
      kind: "prepare",
      id: { birth: clock, random: 1, home: 2 },
      participants: [0, 2],
      request,
    });
    const copying = world.copy(layout, () => false);
    await world.pause(200);
    const began = world.time.now();
    await session.transact((tx) => tx.write("guest", amount(2)));
    expect(world.time.now() - began).toBeLessThan(50);
    expect(await copying).toBe(true);
  }));

test("a lost digest request is retried", () =>
  withGuest(async (world) => {
    const target = world.node.replicaOf(1)!;
    const serve = target.serve.bind(target);
    target.serve = (request) => {
      if (!("digest" in request)) return serve(request);
      target.serve = serve;
      return new Promise(() => {});
    };
    expect(await world.copy(layout, () => world.time.now() > 15_000)).toBe(true);
  }));

test("SH-12: the source shard keeps keys that the target shard has lost", () =>
  withGuest(async (world) => {
    const target = world.node.replicaOf(1)!;
    const migration = target.migrate.bind(target);
    target.migrate = (command) => {
      // The memory of the target shard is corrupted.
      if (command.kind === "take") target.log.machine.versions.newest("guest")!.value = undefined;
      return migration(command);
    };
    await expect(world.copy(layout, () => false)).rejects.toThrow(/SH-12/);
    await world.pause(5000);
    expect(world.node.replicaOf(0)!.log.machine.versions.newest("guest")?.value).toBeDefined();
  }));

test("SH-13: an old snapshot with a lease outlasts a slow migration", () =>
  withGuest(async (world, session) => {
    const source = world.node.replicaOf(0)!;
    const reader = session.begin({ isolation: "repeatable-read" });
    await reader.read("other");
    source.leases.renew(source.log.machine.clock, world.time.now());
    await world.pause(1500);
    await session.transact((tx) => tx.write("guest", amount(2)));
    await world.copy(layout, () => false, 4000);
    await world.pause(500);
    expect(await amountOf(reader, "guest")).toBe(1);
  }));

test("SH-8: the version of an `ensure` moves too, and conflicts at the target shard", () =>
  withGuest(async (world, session) => {
    const writer = session.begin({ isolation: "repeatable-read" });
    writer.write("guest", amount((await amountOf(writer, "guest")) + 1));
    await world.node.session().transact((tx) => tx.ensure("guest"), { isolation: "repeatable-read" });
    await world.copy(layout, () => false);
    await expect(writer.commit()).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
  }));

test("SH-1: a read of one shard needs no validation after a migration", () =>
  withGuest(async (world) => {
    await world.move(0, 1);
    const time = { kind: "at-least", timestamp: 0 as never } as const;
    const request = { keys: ["guest"], ranges: [] };
    const response = await world.node.router.ask(1, {
      kind: "read",
      time,
      isFresh: true,
      request,
      epoch: 1,
    });
    expect(response).toMatchObject({ kind: "read", isNewest: true });
  }));

test("SH-9: a first read that waits for the keys reads at the clock that arrives with them", () =>
  withGuest(async (world) => {
    world.restores = 0;
    // As if the new shard were on another node, whose clocks it would follow.
    world.node.replicaOf(1)!.advanceTo = async () => {};
    await world.pause(5000);
    const time = { kind: "at-least", timestamp: 0 as never } as const;
    const request = { keys: ["guest"], ranges: [] };
    const response = world.node.router.ask(1, { kind: "read", time, isFresh: true, request, epoch: 1 });
    await world.move(0, 1);
    expect(await response).toMatchObject({ kind: "read", entries: [{ key: "guest" }] });
  }));

test("SH-1: a lagging watch receives the source shard's commits from the target shard", () =>
  withGuest(async (world, session) => {
    const watch = session.watch({});
    await watch.started;
    await session.transact((tx) => tx.write("guest", amount(2)));
    await world.copy(layout, () => false);
    const next = watch.next();
    await world.pause(100);
    await session.transact((tx) => tx.write("guest", amount(3)));
    expect((await next).value?.changes[0]?.batch?.getChild("amount")?.get(0)).toBe(2);
  }));

test("SH-6: a key that was deleted long before copying resumes stays deleted", async () => {
  const world = new World(1);
  const isHere = await world.until(async () => {
    await world.open();
    const session = world.node.session();
    await session.transact((tx) => {
      tx.write("guest", tableFromArrays({ amount: [1] }));
      // The first pass is not short, so the keys are not handed over after it.
      for (let index = 0; index < 4; index++) {
        tx.write(`large/${index}`, tableFromArrays({ text: ["x".repeat(200_000)] }));
      }
    });
    const { machine } = world.node.replicaOf(1)!.log;
    await world.copy(layout, () => (machine.migration.state.incoming?.upTo ?? 0) > 0, 30);
    expect(machine.versions.newest("guest")).toBeDefined();
    await session.transact((tx) => tx.delete("guest"));
    // The copier's snapshot lease expires, and the deletion is purged.
    await world.pause(30_000);
    await world.copy(layout, () => false);
    world.placement.learn(layout);
    return session.transact(async (tx) => (await tx.read("guest")) !== undefined);
  });
  expect(isHere).toBe(false);
});

test("a migration completes even if each entry is slow and its keys are being written", async () => {
  const world = new World(1, 60);
  let isOver = false;
  await world.until(async () => {
    await world.open();
    const session = world.node.session();
    const writing = (async () => {
      for (let round = 0; !isOver; round++)
        await session.transact((tx) => {
          for (const key of ACCOUNTS) tx.write(key, amount(round));
        });
    })();
    while (world.migrations.length === 0) await world.migrate();
    isOver = true;
    await writing;
  });
});

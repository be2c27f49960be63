/**
 * Concurrent transactions read ranges and race for unique values while nodes crash and shards are split and
 * merged. Replayed one by one in the order of their commit timestamps, they must read the same values.
 */
import { shardsOf } from "@khonsu/cluster/internal";
import { isKhonsuError, type RowOf, rowType, type TransactionContext } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { batch, inCluster, migration } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { Prng } from "../../../testkit/src/simulator/prng.ts";

const Seat = rowType(
  { id: new Int32(), room: new Int32(), ticket: new Int32() },
  { key: "id", indexes: { byRoom: { on: ["room"] }, byTicket: { on: ["ticket"], unique: true } } },
);
type SeatRow = RowOf<typeof Seat>;

const TABLES = ["a", "b", "c"];
const SEATS_MAX = 3;

interface Request extends SeatRow {
  readonly table: string;
  readonly kind: number;
}

/** The operations that `book` needs, on a store or on the model. */
interface Seats {
  inRoom(room: number): Promise<number[]>;
  holderOf(ticket: number): Promise<number | undefined>;
  put(row: SeatRow): void;
  delete(id: number): Promise<void>;
}

/** Returns the values read. Kind 0 takes a ticket without reading, so only the unique index protects it. */
async function book(seats: Seats, { kind, id, room, ticket }: Request): Promise<unknown> {
  if (kind === 0) return seats.put({ id, room: -1, ticket });
  const [ids, holder] = [await seats.inRoom(room), await seats.holderOf(ticket)];
  if (holder !== undefined) await seats.delete(holder);
  if (kind === 1 && ids.length > 0) await seats.delete(ids[0]!);
  else if (ids.length < SEATS_MAX) seats.put({ id, room, ticket });
  return [ids, holder];
}

function stored(tx: TransactionContext, table: string): Seats {
  const seats = tx.table(table, Seat);
  return {
    inRoom: async (room) => (await seats.by("byRoom").page({ prefix: [room] })).rows.map(({ id }) => id),
    holderOf: async (ticket) => (await seats.by("byTicket").get(ticket))?.id,
    put: (row) => seats.upsert(row),
    delete: async (id) => seats.delete(id),
  };
}

function modelled(rows: Map<number, SeatRow>): Seats {
  const where = (matches: (row: SeatRow) => boolean) =>
    [...rows.values()]
      .filter(matches)
      .map(({ id }) => id)
      .sort((a, b) => a - b);
  return {
    inRoom: async (room) => where((row) => row.room === room),
    holderOf: async (ticket) => where((row) => row.ticket === ticket)[0],
    put(row) {
      rows.set(row.id, row);
      expect(where(({ ticket }) => ticket === row.ticket)).toEqual([row.id]);
    },
    delete: async (id) => void rows.delete(id),
  };
}

const FIRST_SEED = Number(process.env.KHONSU_SEED ?? 1);
const SEEDS = Array.from({ length: howMany(1, 6) }, (_, at) => FIRST_SEED + at);

test.each(SEEDS)("TB-6, TB-8: index reads are serializable under crashes and splits, seed %i", (seed) =>
  inCluster({ seed, shards: 1, restores: 0.02 }, async (cluster) => {
    const { runtime } = cluster;
    const prng = new Prng(seed);
    const below = (bound: number) => prng.uint32() % bound;
    const transact = <R>(body: (tx: TransactionContext) => Promise<R>) =>
      runtime.settle(cluster.node(1).session().transact(body));
    await transact(async (tx) => {
      for (const table of TABLES) await tx.defineTable(table, Seat);
    });

    // Each attempt writes a key of its own. The key's version shows whether and when it has committed.
    const attempts: { request: Request; read: unknown; isAcknowledged?: true }[] = [];
    let isOver = false;
    const client = async (): Promise<void> => {
      while (!isOver) {
        const request = {
          table: TABLES[below(3)]!,
          kind: below(4),
          id: below(30),
          room: below(3),
          ticket: below(20),
        };
        const body = async (tx: TransactionContext) => {
          const number = attempts.push({ request, read: "unfinished" }) - 1;
          attempts[number]!.read = await book(stored(tx, request.table), request);
          tx.write(`log/${number}`, batch(number));
          return number;
        };
        const id = 1 + below(3);
        try {
          const number = cluster.isServing(id)
            ? await cluster.onNode(id, (node) => node.session().transact(body))
            : undefined;
          if (number !== undefined) attempts[number]!.isAcknowledged = true;
        } catch (error) {
          if (!isKhonsuError(error) || (error.code === "KHONSU_CONSTRAINT_VIOLATED" && request.kind !== 0))
            throw error;
        }
        await runtime.sleep(below(150));
      }
    };
    const clients = Promise.all(Array.from({ length: 5 }, client));
    for (const kind of ["split", "crash", "split", "crash", "merge"] as const) {
      await runtime.elapse(400);
      const [shard, into] = shardsOf(cluster.directory.state!) as [number, number];
      if (kind !== "crash") {
        await migration(cluster, kind === "split" ? { kind, shard } : { kind, shard, into });
        continue;
      }
      const victim = cluster.leaderOf(cluster.placement.shardOf("a")) ?? 1;
      cluster.crash(victim);
      await runtime.elapse(600);
      await runtime.settle(cluster.start(victim));
    }
    isOver = true;
    await runtime.settle(clients);

    const { versions, tables } = await transact(async (tx) => ({
      versions: await Promise.all(attempts.map((_, number) => tx.version(`log/${number}`))),
      tables: await Promise.all(TABLES.map(async (table) => (await tx.table(table, Seat).page()).rows)),
    }));
    const history = attempts.map((attempt, number) => ({ ...attempt, at: versions[number] }));
    expect(history.filter(({ at, isAcknowledged }) => isAcknowledged && at === undefined)).toEqual([]);
    const committed = history.filter(({ at }) => at !== undefined).sort((a, b) => a.at! - b.at!);
    const model = new Map(TABLES.map((table) => [table, new Map<number, SeatRow>()]));
    for (const { request, read } of committed) {
      expect(read).toEqual(await book(modelled(model.get(request.table)!), request));
    }
    expect(tables).toEqual([...model.values()].map((rows) => [...rows.values()].sort((a, b) => a.id - b.id)));
    expect(committed.length).toBeGreaterThan(40);
    expect(cluster.problems).toEqual([]);
  }),
);

test("a watch gets the deleted composite keys", () =>
  inCluster({ shards: 1 }, async (cluster) => {
    const { runtime } = cluster;
    const Pair = rowType({ a: new Int32(), b: new Int32() }, { key: ["a", "b"] });
    const session = cluster.node(1).session();
    const change = (body: (tx: TransactionContext) => unknown) => runtime.settle(session.transact(body));
    await change((tx) => tx.defineTable("pairs", Pair));
    const after = session.observed;
    const watch = session.watch({ key: "pairs", fromTimestamp: after });
    for (const b of [1, 2]) await change((tx) => tx.table("pairs", Pair).insert({ a: 7, b }));
    await change((tx) => tx.table("pairs", Pair).delete([7, 1]));
    const seen: unknown[] = [];
    while (seen.length < 3) {
      const { batch: whole, rows } = (await runtime.settle(watch.next())).value!.changes[0]!;
      seen.push([whole!.numRows, rows?.deletedKeys]);
    }
    expect(seen).toEqual([
      [1, []],
      [2, []],
      [1, [[7, 1]]],
    ]);
  }));

test.each(["serializable", "repeatable-read", "read-committed"] as const)(
  "TB-6: a duplicate that comes from an outdated read in another shard is retried, under %s",
  (isolation) =>
    inCluster({ seed: 1, shards: 3 }, async (cluster) => {
      const session = cluster.node(1).session();
      const transact = <R>(body: (tx: TransactionContext) => Promise<R>) =>
        session.transact(body, { isolation });
      for (const table of ["a", "b", "c", "d", "e", "f"]) {
        await cluster.runtime.settle(transact(async (tx) => tx.defineTable(table, Seat)));
        const takeNext = async (tx: TransactionContext, id: number, meanwhile?: () => Promise<unknown>) => {
          const counter = tx.table("counter", Seat);
          const ticket = ((await counter.get(0))?.ticket ?? 0) + 1;
          await meanwhile?.();
          counter.upsert({ id: 0, room: 0, ticket });
          tx.table(table, Seat).upsert({ id, room: 0, ticket });
          return ticket;
        };
        let rival: Promise<number> | undefined;
        const meanwhile = () => (rival ??= transact((tx) => takeNext(tx, 2)));
        const ticket = await cluster.runtime.settle(transact((tx) => takeNext(tx, 1, meanwhile)));
        expect(ticket).toBe((await rival!) + 1);
      }
    }),
);

test("TB-6: under read committed, a duplicate from valid reads is reported at the first attempt", () =>
  inCluster({ seed: 1, shards: 3 }, async (cluster) => {
    const session = cluster.node(1).session();
    const transact = (body: (tx: TransactionContext) => Promise<unknown>) =>
      session.transact(body, { isolation: "read-committed" });
    const count = (id: number) => transact(async (tx) => tx.table("counter", Seat).upsert(seatOf(id)));
    const seatOf = (id: number) => ({ id, room: 0, ticket: id });
    await cluster.runtime.settle(count(0));
    for (const table of ["a", "b", "c", "d", "e", "f"]) {
      const fill = transact(async (tx) => {
        tx.defineTable(table, Seat);
        tx.table(table, Seat).insert(seatOf(1));
      });
      await cluster.runtime.settle(fill);
      let attempts = 0;
      const refused = transact(async (tx) => {
        attempts++;
        await tx.table("counter", Seat).update(0, { room: 1 });
        // Another row of the counter's table changes.
        await count(1);
        tx.table(table, Seat).upsert({ ...seatOf(1), id: 2 });
      }).catch((error: unknown) => error);
      expect(await cluster.runtime.settle(refused)).toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
      expect(attempts).toBe(1);
    }
  }));

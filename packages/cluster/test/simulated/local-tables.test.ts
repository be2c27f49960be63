/** A session inside a node reads its replica's tables in place, with the results of any store (TX-67). */
import { Khonsu, optional, rowType, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "apache-arrow";
import { afterEach, expect, test, vi } from "vitest";
import { Table } from "../../../core/src/engine/table.ts";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { Random } from "../../../testkit/src/values/random.ts";
import { ShardReplica } from "../../src/replica/shard-replica.ts";
import { RowList } from "../../src/values/row-list.ts";
import { range } from "../table-log.ts";

const KEYS = { a: new Int32(), b: new Utf8() };
const Item = rowType(
  { ...KEYS, code: optional(new Int32()), size: optional(new Int32()), note: optional(new Utf8()) },
  { key: ["a", "b"], indexes: { byCode: { on: ["code"], unique: true }, bySize: { on: ["size", "note"] } } },
);
const Narrow = rowType({ ...KEYS, size: optional(new Int32()) }, { key: ["a", "b"] });

type Body<T = unknown> = (tx: TransactionContext) => T | Promise<T>;
type Transact = <T>(body: Body<T>) => Promise<T>;

const itemOf = (a: number) => ({ a, b: "x", code: a, size: a % 3, note: `n${a}` });

async function load(transact: Transact): Promise<void> {
  await transact((tx) => tx.defineTable("t", Item));
  await transact((tx) => tx.append("t", Item.toBatch(range(0, 12).map(itemOf))));
}

function inNode(run: (transact: Transact) => Promise<void>) {
  return inCluster({ nodes: 1, shards: 1 }, async (cluster) => {
    const session = cluster.node(1).session();
    const transact: Transact = (body) => session.transact(body);
    await cluster.runtime.settle(load(transact).then(() => run(transact)));
  });
}

function randomStep(random: Random): Body {
  const key: [number, string] = [random.below(16), "x"];
  const [a, b] = key;
  const [code, size, note] = [random.below(40), random.below(3), random.pick([null, "p", "q"])];
  const items = (tx: TransactionContext) => tx.table("t", Item);
  const page = { prefix: [size], limit: 1 + random.below(5), reverse: random.chance(2) };
  return random.pick<Body>([
    (tx) => items(tx).get(key),
    (tx) => items(tx).get(key, { columns: ["note", "code"] }),
    (tx) => items(tx).update(key, { size }),
    (tx) => items(tx).update(key, { note }),
    (tx) => items(tx).update(key, { code }),
    (tx) => items(tx).insert({ a, b, code, size, note }),
    (tx) => items(tx).delete(key),
    (tx) => tx.table("t", Narrow).upsert({ a, b, size }),
    (tx) => tx.table("t", Narrow).update(key, { size }),
    (tx) => tx.table("t", Item, { onConflict: "replace" }).update(key, { note }),
    (tx) => items(tx).page({ from: [a], limit: 3 }),
    (tx) => items(tx).by("bySize").page(page),
    (tx) =>
      items(tx)
        .by("bySize")
        .count({ prefix: [size] }),
    (tx) => items(tx).by("byCode").get(code),
    (tx) => items(tx).deleteRange({ from: [a], to: [a + 2] }),
    async (tx) => [...(await items(tx).rows())],
    (tx) => tx.savepoint("s"),
    (tx) => tx.rollbackTo("s"),
  ]);
}

/** The result of each step, and of each commit. */
async function resultsOf(transact: Transact, seed: number): Promise<unknown[]> {
  const random = new Random(seed);
  const results: unknown[] = [];
  const codeOf = ({ code }: { code: string }) => code;
  for (let round = 0; round < 6; round++) {
    const steps = range(0, 1 + random.below(14)).map(() => randomStep(random));
    const body: Body = async (tx) => {
      // The first read takes the snapshot.
      await tx.has("other");
      for (const step of steps) results.push(await (async () => step(tx))().catch(codeOf));
    };
    results.push(await transact(body).catch(codeOf));
    results.push((await transact(async (tx) => tx.table("t", Item).page())).rows);
  }
  return results;
}

afterEach(() => void vi.restoreAllMocks());

test("random programs have the results of the embedded store", async () => {
  for (let seed = 1; seed <= 40; seed++) {
    await using embedded = await Khonsu.open();
    const transact: Transact = (body) => embedded.transact(body);
    await load(transact);
    const expected = await resultsOf(transact, seed);
    await inNode(async (inShard) => expect(await resultsOf(inShard, seed), `${seed}`).toEqual(expected));
  }
});

test("a table is opened once, and an update sends only its key and the assigned cells", () =>
  inNode(async (transact) => {
    const opened = vi.spyOn(ShardReplica.prototype, "readLocally");
    const encoded = vi.spyOn(RowList, "encodePartial");
    await transact(async (tx) => {
      await tx.has("other");
      const items = tx.table("t", Item);
      for (const { a, b } of (await items.page({ limit: 2 })).rows) await items.update([a, b], { size: 9 });
    });
    const cells = [0, 1].map((a) => [a, "x", undefined, 9, undefined]);
    expect([opened.mock.calls.length, encoded.mock.calls[0]![1]]).toEqual([1, cells]);
  }));

test("a writer on the leader takes its snapshot without a request, and its reads are still checked", () =>
  inNode(async (transact) => {
    const served = vi.spyOn(ShardReplica.prototype, "serve");
    const notes: unknown[] = [];
    await transact(async (tx) => {
      const items = tx.table("t", Item);
      notes.push((await items.get([1, "x"]))!.note);
      if (notes.length === 1) {
        expect(served).not.toHaveBeenCalled();
        await transact((rival) => rival.table("t", Item).update([1, "x"], { note: "new" }));
      }
      await items.update([2, "x"], { size: 9 });
    });
    expect(notes).toEqual(["n1", "new"]);
  }));

test("the leader applies the rows that its session has encoded, and a follower decodes the same", () =>
  inNode(async (transact) => {
    const given = vi.spyOn(RowList, "ofEncoded");
    const applied = vi.spyOn(Table.prototype, "apply");
    await transact(async (tx) => {
      await tx.has("other");
      await tx.table("t", Item).insert({ a: 50, b: "é\u{1f600}", code: 50, size: -0, note: "ü" });
    });
    const [bytes, rows, { keyColumn, keys }] = given.mock.calls[0]!;
    const decoded = new RowList(bytes);
    expect([decoded.changes, decoded.keys(keyColumn, "t")]).toStrictEqual([rows, keys]);
    expect(applied.mock.calls[0]![0].changes[0]!.cells).toBe(rows[0]);
  }));

const READS: [string, Body][] = [
  ["a row", (tx) => tx.table("t", Item).get([1, "x"])],
  ["a page", (tx) => tx.table("t", Item).page({ limit: 3 })],
  [
    "a count",
    (tx) =>
      tx
        .table("t", Item)
        .by("bySize")
        .count({ prefix: [1] }),
  ],
];

test.each(READS)("%s stays as in the snapshot, and conflicts only with a change of it", (_, read) =>
  inNode(async (transact) => {
    for (const changed of [9, 1]) {
      let attempts = 0;
      await transact(async (tx) => {
        await tx.has("other");
        const before = await read(tx);
        if (++attempts === 1)
          await transact((rival) => rival.table("t", Item).update([changed, "x"], { size: 7 }));
        expect(await read(tx)).toEqual(before);
        await tx.table("t", Item).update([11, "x"], { note: "own" });
      });
      expect(attempts).toBe(changed === 1 ? 2 : 1);
    }
  }),
);

test("a range that shows the committed cells of an own row has read them, even after a rollback", () =>
  inNode(async (transact) => {
    const change: Body = (rival) => rival.table("t", Item).update([1, "x"], { note: "new" });
    const seen: unknown[] = [];
    await transact(async (tx) => {
      await tx.has("other");
      tx.savepoint("s");
      tx.table("t", Narrow).upsert({ a: 1, b: "x", size: 50 });
      seen.push(
        (
          await tx
            .table("t", Item)
            .by("bySize")
            .page({ prefix: [50] })
        ).rows[0]!.note,
      );
      tx.rollbackTo("s");
      if (seen.length === 1) await transact(change);
      await tx.table("t", Item).update([11, "x"], { note: "own" });
    });
    expect(seen).toEqual(["n1", "new"]);
  }));

test("more updates than a partial record holds are committed", () =>
  inNode(async (transact) => {
    const ids = range(100, 5100);
    await transact((tx) => tx.append("t", Item.toBatch(ids.map(itemOf))));
    await transact(async (tx) => {
      await tx.has("other");
      for (const a of ids) await tx.table("t", Item).update([a, "x"], { size: -a });
    });
    const { rows } = await transact(async (tx) => tx.table("t", Item).page({ from: [100] }));
    expect(rows).toEqual(ids.map((a) => ({ ...itemOf(a), size: -a })));
  }));

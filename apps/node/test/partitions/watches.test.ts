/** Watches and live queries follow partitioned and copied tables in every kind of store (PT-15). */
import { type AlterOptions, type Change, rowType, type TransactionContext } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { type Commit, inMemory, oneNode, sharedStore, simulatedCluster } from "../model/subjects.ts";
import { Mirror } from "./mirror.ts";

const Sale = rowType({ shop: new Int32(), id: new Int32() }, { key: ["shop", "id"] });
const TABLE = "t/sales";
const LAYOUTS: readonly AlterOptions[] = [
  { partitionBy: ["shop"], partitions: 4 },
  { partitions: 8 },
  { partitionBy: ["id"] },
  { partitionBy: [], partitions: 4 },
  { partitions: 2 },
  { partitionBy: ["shop"], partitions: 1 },
  { partitionBy: null },
];

const subjects = [
  { name: "memory", subject: await inMemory() },
  { name: "threads", subject: await sharedStore() },
  { name: "a node", subject: await oneNode(false) },
  { name: "a simulated cluster", subject: await simulatedCluster(1) },
];
afterAll(() => Promise.all(subjects.map(({ subject }) => subject.close())));

describe.for(subjects)("$name", ({ subject }) => {
  const run = (body: (tx: TransactionContext) => unknown) => subject.settle(subject.store.transact(body, {}));
  const create = (layout: AlterOptions) =>
    run(async (tx) => {
      await tx.delete(TABLE);
      await tx.defineTable(TABLE, Sale);
      await tx.alterTable(TABLE, layout);
    });
  const insert = (id: number) =>
    run((tx) => tx.append(TABLE, Sale.toBatch([0, 1, 2, 3, 4, 5].map((shop) => ({ shop, id })))));

  async function open(selection: object): Promise<() => Promise<readonly Change[]>> {
    const watch = subject.store.watch(selection as { prefix: string });
    onTestFinished(() => void watch.return());
    await subject.settle(watch.started ?? Promise.resolve());
    return async () => ((await subject.settle(watch.next())).value as Commit).changes;
  }

  test.for([{ key: TABLE }, { prefix: "t/" }, { prefix: "" }, { from: "t/r", to: "u" }])(
    "a watch of %j keeps a mirror through conversions and a drop",
    async (selection) => {
      await create({ partitionBy: null });
      const next = await open(selection);
      const mirror = new Mirror();
      for (const [id, layout] of LAYOUTS.entries()) {
        await run((tx) => tx.alterTable(TABLE, layout));
        await insert(id);
        while (!mirror.has(6 * (id + 1), id)) mirror.apply(await next());
      }
      await run((tx) => tx.alterTable(TABLE, LAYOUTS[0]!));
      await run((tx) => tx.delete(TABLE));
      while (!mirror.isDropped) mirror.apply(await next());
      expect([...mirror.keys]).toEqual([TABLE]);
    },
  );

  test.for([
    [LAYOUTS[0]!, 4],
    [LAYOUTS[3]!, 1],
  ] as const)(
    "a watch of an existing table with %j reports each changed row once",
    async ([layout, partitions]) => {
      await create(layout);
      const next = await open({ key: TABLE });
      const shops: unknown[] = [];
      for (let shop = 0; shop < 8; shop++) {
        await run((tx) => tx.table(TABLE, Sale).insert({ shop, id: 0 }));
        let changes = await next();
        // In a cluster the watch may begin before a shard has learned of the commit that created the table.
        while (changes[0]!.rows === undefined) changes = await next();
        expect(changes).toMatchObject([
          { key: TABLE, kind: "put", partition: expect.any(Number), partitions },
        ]);
        shops.push(...changes[0]!.rows!.put.getChild("shop")!);
      }
      expect(shops).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
    },
  );

  test("live queries follow the table through conversions", async () => {
    await create({ partitionBy: null });
    const bodies: readonly ((tx: TransactionContext) => unknown)[] = [
      async (tx) => (await tx.table(TABLE, Sale).count()) / 6,
      async (tx) => ((await tx.read(TABLE))?.numRows ?? 0) / 6,
      (tx) => tx.table(TABLE, Sale).count({ prefix: [3] }),
    ];
    const queries = bodies.map((body) => subject.store.live(body)[Symbol.asyncIterator]());
    onTestFinished(
      async () => void (await subject.settle(Promise.all(queries.map((query) => query.return!())))),
    );
    const reach = async (count: number) => {
      for (const query of queries) {
        let value: unknown;
        while (value !== count) {
          ({ value } = await subject.settle(query.next()));
          expect([count - 1, count]).toContain(value);
        }
      }
    };
    await reach(0);
    for (const [i, layout] of LAYOUTS.entries()) {
      await run((tx) => tx.alterTable(TABLE, layout));
      for (const id of [2 * i, 2 * i + 1]) {
        await insert(id);
        await reach(id + 1);
      }
    }
  });
});

/** Tables with rules in a simulated cluster: concurrent writers under faults, uploads and backups. */
import { backup, type ClusterNode, ClusterSession, restore } from "@khonsu/cluster";
import { shardsOf } from "@khonsu/cluster/internal";
import { isKhonsuError, rowType, type TransactionContext } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { Int32, tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { inCluster, migration, outsideSession } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { withinLimit } from "../../../testkit/src/simulator/cluster/values/message-limit.ts";
import { Families, Kept, LEVELS, Parent } from "../../../testkit/src/transaction-suite/tables/families.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED ?? 1);
const SEEDS = Array.from({ length: howMany(1, 6) }, (_, at) => FIRST_SEED + at);
const MESSAGE_BYTES = 2 ** 15;
const VIOLATED = { code: "KHONSU_CONSTRAINT_VIOLATED" };

test.each(SEEDS)("TB-20, TB-23: crashes and splits leave no orphan and repeat no key, seed %i", (seed) =>
  inCluster({ seed, shards: 1, restores: 0.02 }, async (cluster) => {
    const { runtime } = cluster;
    const families = new Families(seed);
    await runtime.settle(cluster.node(1).session().transact(Families.define));
    let isOver = false;
    const client = async (number: number): Promise<void> => {
      const options = { isolation: LEVELS[number % LEVELS.length]! };
      for (let count = 0; !isOver; count++) {
        // A new client outside the cluster knows no rules yet. Its requests pass through the first node.
        const id = number < 3 ? 1 : 1 + (count % 3);
        const sessionOf = (node: ClusterNode) => (number < 3 ? outsideSession(cluster) : node.session());
        if (cluster.isServing(id))
          await families.step(
            (body) => cluster.onNode(id, (node) => sessionOf(node).transact(body, options)),
            true,
          );
        await runtime.sleep(2);
      }
    };
    // A later write may give an orphan its parent again.
    async function auditor(): Promise<void> {
      for (let id = 1; !isOver; id = 1 + (id % 3)) {
        const audit = (node: ClusterNode) => node.session().transact(Families.audit, { readOnly: true });
        if (cluster.isServing(id))
          await cluster.onNode(id, audit).catch((error) => isKhonsuError(error) || Promise.reject(error));
        await runtime.sleep(10);
      }
    }
    const clients = Promise.all([auditor(), ...Array.from({ length: 6 }, (_, number) => client(number))]);
    clients.catch(() => {});
    for (const kind of ["split", "crash", "split", "crash", "merge"] as const) {
      await runtime.elapse(500);
      const [shard, into] = shardsOf(cluster.directory.state!) as [number, number];
      if (kind !== "crash") {
        await migration(cluster, kind === "split" ? { kind, shard } : { kind, shard, into });
        continue;
      }
      const victim = cluster.leaderOf(cluster.placement.shardOf("parents")) ?? 1;
      cluster.crash(victim);
      await runtime.elapse(600);
      await runtime.settle(cluster.start(victim));
    }
    isOver = true;
    await runtime.settle(clients);
    await runtime.settle(outsideSession(cluster).transact(Families.audit));
    expect(families.keys.size).toBeGreaterThan(20);
    expect(cluster.problems).toEqual([]);
  }),
);

const SENT = { inlineBytes: 0, mode: "append" } as const;
const childrenOf = (...parents: number[]) => tableFromArrays({ parent: Int32Array.from(parents) });

async function addParents(tx: TransactionContext): Promise<void> {
  await Families.define(tx);
  await tx.append("parents", Parent.toBatch([1, 2].map((id) => ({ id, visits: 0 }))));
}

test("TB-22: an upload gets its defaults and is checked as it streams, and its parents at the commit", () =>
  inCluster({ shards: 2 }, async (cluster) => {
    const session = outsideSession(cluster);
    const settle = cluster.runtime.settle.bind(cluster.runtime);
    const upload = (...parents: number[]) =>
      settle(session.upload("kept", [childrenOf(1), childrenOf(...parents)], SENT));
    const load = (rows: Awaited<ReturnType<typeof upload>>) =>
      settle(session.transact((tx) => tx.load(rows, { mode: "append" })));
    await settle(session.transact(addParents));
    await expect(upload(-1)).rejects.toMatchObject({ ...VIOLATED, rule: "real" });
    await expect(load(await upload(2, 3))).rejects.toMatchObject({ ...VIOLATED, rule: "ofParent" });
    const [good, orphaned, outdated] = [await upload(1, 1), await upload(2), await upload(1)];
    expect(good.sent).toBeDefined();
    await load(good);
    await settle(session.transact((tx) => tx.table("parents", Parent).delete(2)));
    await expect(load(orphaned)).rejects.toMatchObject({ ...VIOLATED, rule: "ofParent" });
    await settle(
      session.transact((tx) => tx.defineTable("kept", { key: "id", checks: { low: ["id", "<", 999] } })),
    );
    await expect(load(outdated)).rejects.toThrow("Upload them again");
    const { rows } = await settle(session.transact((tx) => tx.table("kept", Kept).page()));
    expect(rows.map(({ parent }) => parent)).toEqual([1, 1, 1]);
  }));

test("TB-24: a cascade may exceed a message, and is refused as a whole if it exceeds the memory", () =>
  inCluster({ nodes: 1, replicas: 1, shards: 2, messageBytes: MESSAGE_BYTES }, async (cluster) => {
    const { clock, coordinators, router } = cluster.node(1);
    const coordinator = withinLimit(coordinators, MESSAGE_BYTES);
    const shards = { placement: router.placement, ask: router.ask.bind(router) };
    const options = { shards, coordinator, clock, runtime: cluster.runtime };
    const [session, full] = [
      new ClusterSession(options),
      new ClusterSession({ ...options, hasMemoryFor: () => false }),
    ];
    const settle = cluster.runtime.settle.bind(cluster.runtime);
    const count = () => settle(session.transact((tx) => tx.table("owned").count()));
    const remove = (tx: TransactionContext) => tx.table("parents", Parent).delete(1);
    await settle(session.transact(addParents));
    await settle(session.transact((tx) => tx.append("owned", childrenOf(...Array(12_000).fill(1), 2))));
    await expect(settle(full.transact(remove))).rejects.toMatchObject({ code: "KHONSU_STORAGE_FULL" });
    expect(await count()).toBe(12_001);
    await settle(session.transact(remove));
    expect(await count()).toBe(1);
  }));

test("TB-24: a cascade whose reads exceed a message is refused, and changes nothing", () =>
  inCluster({ nodes: 1, replicas: 1, shards: 1, messageBytes: MESSAGE_BYTES }, async (cluster) => {
    const { clock, coordinators, router } = cluster.node(1);
    const coordinator = withinLimit(coordinators, MESSAGE_BYTES);
    const shards = { placement: router.placement, ask: router.ask.bind(router) };
    const session = new ClusterSession({ shards, coordinator, clock, runtime: cluster.runtime });
    const transact = <T>(body: (tx: TransactionContext) => T) =>
      cluster.runtime.settle(session.transact(body));
    const Link = rowType(
      { id: new Int32(), up: new Int32() },
      { key: "id", references: { up: { on: ["up"], table: "chain", onDelete: "cascade" } } },
    );
    const links = Array.from({ length: 600 }, (_, id) => ({ id, up: Math.max(0, id - 1) }));
    await transact((tx) => tx.defineTable("chain", Link));
    await transact((tx) => tx.append("chain", Link.toBatch(links)));
    await expect(transact((tx) => tx.table("chain", Link).delete(0))).rejects.toMatchObject({
      code: "KHONSU_TRANSACTION_TOO_LARGE",
    });
    expect(await transact((tx) => tx.table("chain", Link).count())).toBe(600);
  }));

test("TB-27: a cluster is restored with its rules and sequences, also from a table that is uploaded", async () => {
  const chunks: Uint8Array[] = [];
  const count = 140_000;
  await inCluster({ shards: 2 }, async (cluster) => {
    const session = outsideSession(cluster);
    const settle = cluster.runtime.settle.bind(cluster.runtime);
    await settle(session.transact(addParents));
    const rows = tableFromArrays({ parent: new Int32Array(count / 4).fill(1) });
    for (let i = 0; i < 4; i++) await settle(session.transact((tx) => tx.append("kept", rows)));
    await settle(session.transact((tx) => tx.table("kept", Kept).delete(count)));
    await settle(backup(session, { write: async (bytes) => void chunks.push(bytes) }));
  });
  await inCluster({ shards: 3, nodes: 1, replicas: 1 }, async (cluster) => {
    const session = outsideSession(cluster);
    const settle = cluster.runtime.settle.bind(cluster.runtime);
    await settle(
      restore(session, async function* () {
        yield* chunks;
      }),
    );
    const insert = (parent: number) =>
      settle(session.transact((tx) => tx.table("kept", Kept).insert({ parent })));
    expect(await insert(2)).toBeGreaterThan(count);
    await expect(insert(3)).rejects.toMatchObject(VIOLATED);
    const Bare = rowType({ id: new Int32() }, { key: "id" });
    await expect(settle(session.transact((tx) => tx.table("parents", Bare).delete(1)))).rejects.toMatchObject(
      VIOLATED,
    );
  });
});

// Clients that keep shops in partitioned tables, at every isolation level, while another one converts these
// tables and those of the registers. A sale refers to its shop, which is partitioned alike at first, and to
// an item, which is copied. Any snapshot must show intact layouts (PT-1, PT-2, PT-7) and references (PT-12).
// Each entry of the ledger belongs to one client, so a lost or repeated one shows at the end (PT-10).

import type { ClusterTransaction, ClusterTransactOptions } from "@khonsu/cluster";
import { type AlterOptions, isKhonsuError, type PartitionOptions, rowType } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import type { OperationStatus } from "../../../history/index.ts";
import { layoutFaults } from "../../../transaction-suite/tables/shops.ts";
import { ensure, SimulationFailure } from "../../failure.ts";
import { Prng } from "../../prng.ts";
import { UNKNOWN_OUTCOMES } from "../execute.ts";
import { TABLES as REGISTERS, Register } from "../row-steps.ts";
import type { TestCluster } from "../test-cluster.ts";

const BY_SHOP: PartitionOptions<"shop"> = { partitionBy: ["shop"], partitions: 4 };
const Shop = rowType({ shop: new Utf8() }, { key: "shop", ...BY_SHOP });
const Item = rowType(
  { item: new Int32(), price: new Int32() },
  { key: "item", partitionBy: [], partitions: 4 },
);
const Sale = rowType(
  { shop: new Utf8(), id: new Int32(), item: new Int32() },
  {
    key: ["shop", "id"],
    ...BY_SHOP,
    references: {
      ofShop: { on: ["shop"], table: "shops", onDelete: "cascade" },
      ofItem: { on: ["item"], table: "items" },
    },
  },
);
const Entry = rowType(
  { shop: new Utf8(), id: new Int32() },
  { key: ["shop", "id"], indexes: { byId: { on: ["id"] } }, ...BY_SHOP },
);

/** The columns by which each table can be partitioned. */
const KEYS: Readonly<Record<string, readonly string[]>> = {
  shops: ["shop"],
  items: ["item"],
  sales: ["shop", "id"],
  ledger: ["shop", "id"],
  ...Object.fromEntries(REGISTERS.map((name) => [name, ["id"]])),
};
const SHOPS = ["north", "south", "öst", "väst", "五"];
const ITEMS = 3;
const WRITERS = 3;
const LEVELS = ["serializable", "repeatable-read", "read-committed"] as const;
/** How long a client waits before it counts the outcome as unknown, in milliseconds. */
const TIMEOUT_MS = 10_000;
/** No conversion may make a transaction fail in these ways. */
const UNEXPECTED = /^KHONSU_(STORAGE|SCHEMA|INVALID|KEY_COLUMN|UNSUPPORTED)/;

type Body = (tx: ClusterTransaction) => Promise<unknown>;
type GoesOn = (meanMs: number) => Promise<boolean>;

export class PartitionClients {
  readonly counts = { conversions: 0, "shop commits": 0, "shop audits": 0 };
  readonly #cluster: TestCluster;
  readonly #prng: Prng;
  /** The outcome of each entry of the ledger, by its id. It is unknown while the transaction runs. */
  readonly #entries: OperationStatus[] = [];

  constructor(cluster: TestCluster, seed: number) {
    this.#cluster = cluster;
    this.#prng = new Prng(seed).split("partitions");
  }

  /** Called before the faults begin. */
  async load(): Promise<void> {
    const define: Body = async (tx) => {
      await tx.defineTable("shops", Shop);
      await tx.defineTable("items", Item);
      await tx.defineTable("sales", Sale);
      await tx.defineTable("ledger", Entry);
      for (const name of REGISTERS) {
        await tx.defineTable(name, Register);
        await tx.alterTable(name, { partitionBy: name === "t2" ? [] : ["id"], partitions: 4 });
      }
      for (const shop of SHOPS) tx.table("shops", Shop).upsert({ shop });
      for (let item = 0; item < ITEMS; item++) tx.table("items", Item).upsert({ item, price: 0 });
    };
    while ((await this.#transact(define)) !== "ok");
  }

  async run(milliseconds: number): Promise<void> {
    const { runtime } = this.#cluster;
    const end = runtime.now() + milliseconds;
    const goesOn: GoesOn = (meanMs) =>
      runtime.sleep(this.#prng.exponential(meanMs)).then(() => runtime.now() < end);
    const writers = Array.from({ length: WRITERS }, () => this.#write(goesOn));
    await Promise.all([this.#convert(goesOn), this.#watch(goesOn), ...writers]);
  }

  /** Called after the faults are healed. */
  async check(): Promise<void> {
    const audit: Body = async (tx) => {
      await this.#audit(tx, true);
      for (const name of Object.keys(KEYS)) await this.#checkLayout(tx, name);
    };
    for (let attempts = 0; attempts < 20; attempts++)
      if ((await this.#cluster.runtime.settle(this.#transact(audit, { readOnly: true }))) === "ok") return;
    throw new SimulationFailure("liveness", "final-read", "the shops cannot be read");
  }

  async #convert(goesOn: GoesOn): Promise<void> {
    const prng = this.#prng;
    const meanMs = prng.pick([30, 150]);
    while (await goesOn(meanMs)) {
      const name = prng.pick(Object.keys(KEYS));
      const partitionBy = prng.chance(0.25) ? [] : [prng.pick(KEYS[name]!)];
      const options: AlterOptions = prng.chance(0.2)
        ? { partitionBy: null }
        : { partitionBy, partitions: prng.pick([1, 2, 4, 4]) };
      const convert: Body = (tx) => tx.alterTable(name, options);
      if ((await this.#transact(convert, { isolation: prng.pick(LEVELS) })) === "ok")
        this.counts.conversions++;
    }
  }

  async #write(goesOn: GoesOn): Promise<void> {
    const prng = this.#prng;
    while (await goesOn(60)) {
      const id = this.#entries.push("unknown") - 1;
      const shop = prng.pick(SHOPS);
      // Most transactions stay within one shop.
      const steps = [
        this.#drawEntry(shop, id),
        this.#drawChange(prng.chance(0.7) ? shop : prng.pick(SHOPS), id),
      ];
      const [first, second] = prng.shuffled(steps) as [Body, Body];
      const body: Body = prng.chance(0.3)
        ? (tx) => Promise.all([first(tx), second(tx)])
        : (tx) => first(tx).then(() => second(tx));
      const onConflict = prng.pick(["fail", "fail", "replace"] as const);
      this.#entries[id] = await this.#transact(body, { isolation: prng.pick(LEVELS), onConflict });
      if (this.#entries[id] === "ok") this.counts["shop commits"]++;
    }
  }

  #drawEntry(shop: string, id: number): Body {
    return this.#prng.pick<Body>([
      (tx) => tx.table("ledger", Entry).insert({ shop, id }),
      (tx) => tx.table("ledger").insert({ shop, id }),
      async (tx) => tx.table("ledger", Entry).upsert({ shop, id }),
      async (tx) => tx.append("ledger", Entry.toBatch([{ shop, id }])),
    ]);
  }

  #drawChange(shop: string, id: number): Body {
    const item = this.#prng.integer(0, ITEMS - 1);
    return this.#prng.weighted<Body>([
      [3, async () => {}],
      [4, (tx) => tx.table("sales", Sale).insert({ shop, id, item })],
      [1, async (tx) => tx.append("sales", Sale.toBatch([{ shop, id, item }]))],
      [1, (tx) => tx.table("sales", Sale).deleteRange({ prefix: [shop] })],
      [1, (tx) => tx.table("shops", Shop).delete(shop)],
      [2, async (tx) => tx.table("shops", Shop).upsert({ shop })],
      [1, (tx) => tx.table("items", Item).delete(item)],
      [2, async (tx) => tx.table("items", Item).upsert({ item, price: id })],
      [1, (tx) => tx.table("items", Item).update(item, { price: id })],
    ]);
  }

  async #watch(goesOn: GoesOn): Promise<void> {
    const prng = this.#prng;
    while (await goesOn(120)) {
      const consistency = prng.pick(["strict", "snapshot", "available"] as const);
      const name = prng.pick(Object.keys(KEYS));
      const read: Body = prng.pick<Body>([
        (tx) => this.#audit(tx, false),
        (tx) => this.#checkLayout(tx, name),
      ]);
      // A serializable body may see an earlier snapshot before it runs again, but never a mixture.
      const outcome = await this.#transact(read, { readOnly: true, consistency, maxRetries: 2 });
      if (outcome === "ok") this.counts["shop audits"]++;
    }
  }

  async #checkLayout(tx: ClusterTransaction, name: string): Promise<void> {
    const faults = await layoutFaults(tx, name);
    this.#ensure(faults.length === 0, "PT-2", () => `${name}: ${faults}`);
  }

  /** @param isFinal whether every acknowledged entry must be there */
  async #audit(tx: ClusterTransaction, isFinal: boolean): Promise<void> {
    const [shops, items, sales, entries] = await Promise.all([
      tx.table("shops", Shop).page(),
      tx.table("items", Item).rows(),
      tx.table("sales", Sale).rows(),
      tx.table("ledger", Entry).by("byId").page(),
    ]);
    const parents = new Set([
      ...shops.rows.map(({ shop }) => shop),
      ...Array.from(items, ({ item }) => item),
    ]);
    const orphan = [...sales].find(({ item, shop }) => !parents.has(shop) || !parents.has(item));
    this.#ensure(orphan === undefined, "PT-12", () => `${JSON.stringify(orphan)} has no parent`);
    const ids = entries.rows.map(({ id }) => id);
    const isSorted = ids.every((id, i) => i === 0 || ids[i - 1]! < id);
    this.#ensure(isSorted, "PT-11", () => `the ledger has ${ids}`);
    const wrong = this.#entries.findIndex((outcome, id) =>
      ids.includes(id) ? outcome === "fail" : outcome === "ok" && isFinal,
    );
    this.#ensure(
      wrong < 0,
      "PT-10",
      () => `entry ${wrong} is "${this.#entries[wrong]}", and the ledger has ${ids}`,
    );
  }

  #ensure(...check: Parameters<typeof ensure>): void {
    this.#cluster.observe(() => ensure(...check));
  }

  #transact(body: Body, options?: ClusterTransactOptions): Promise<OperationStatus> {
    const cluster = this.#cluster;
    return cluster.whenServing(this.#prng.pick(cluster.ids), async (through) => {
      const attempt = cluster.onNode(through, (node) =>
        node
          .session()
          .transact(body, { maxRetries: 8, ...options })
          .then(() => "ok" as const, this.#outcomeOf),
      );
      return (await Promise.race([attempt, cluster.runtime.sleep(TIMEOUT_MS)])) ?? "unknown";
    });
  }

  readonly #outcomeOf = (error: unknown): OperationStatus => {
    if (!isKhonsuError(error)) throw error;
    this.#ensure(!UNEXPECTED.test(error.code), "PT-4", () => `${error.code}: ${error.stack}`);
    return UNKNOWN_OUTCOMES.includes(error.code) ? "unknown" : "fail";
  };
}

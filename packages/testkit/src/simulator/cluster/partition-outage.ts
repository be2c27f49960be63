// PT-17: a random shard goes down for good amid calls on the routes of partitions. The calls arrive at random
// times, and wait for no reply. Each call that stays within the healthy shards has to end within a bound.
//
// Each partition that is used has two shops. Transfers with the lost shard may leave the rows of the exposed
// one locked for good. The sheltered one shares its tables and its batches, and all its calls must succeed.

import { app, type MutationContext } from "@khonsu/app";
import { rowType, serial } from "@khonsu/core";
import { Int32 } from "@khonsu/core/apache-arrow";
import { PartitionLayout } from "@khonsu/core/tables";
import { SimulationFailure } from "../failure.ts";
import type { Prng } from "../prng.ts";
import { anyArguments, type CallAt, serveEverywhere } from "./outage-app.ts";
import type { TestCluster } from "./test-cluster.ts";

/** The time for the elections in the shards that have lost one replica. All times are in milliseconds. */
const ELECTION_MS = 4000;
/** Longer than the timeout of a call, and than the time for which the routes of outcomes are fixed. */
const OUTAGE_MS = 14_000;
/** The bound for a call that needs no locked row, and that for one that may, which can time out. */
const SUCCESS_MS = 2500;
const END_MS = 25_000;
/** The mean time between two calls before the outage, which should interrupt some commit, and during it. */
const BUSY_GAP_MS = 3;
const GAP_MS = 25;
const EPOCH_MS = 1_700_000_000_000;
/** The definitions of all partitions must fit into the smallest message of the simulator. */
const PARTITIONS = 8;

const int = new Int32();
const BY_SHOP = { partitionBy: ["shop"], partitions: PARTITIONS } as const;
const tables = {
  tills: rowType({ shop: int, cents: int, visits: int }, { key: "shop", ...BY_SHOP }),
  sales: rowType({ shop: int, id: serial() }, { key: ["shop", "id"], ...BY_SHOP }),
  prices: rowType({ item: int, cents: int }, { key: "item", partitionBy: [], partitions: PARTITIONS }),
};
const LAYOUT = PartitionLayout.of("tills", { by: ["shop"], count: PARTITIONS });

interface Shops {
  readonly shop: number;
  readonly other: number;
}

async function add(
  { tables: { tills } }: MutationContext<typeof tables, "public">,
  shop: number,
  cents: number,
) {
  const till = (await tills.get(shop))!;
  await tills.update(shop, { cents: till.cents + cents, visits: till.visits + 1 });
}

const { define, mutation, query } = app({ tables });
const ROUTED = { access: "public", route: "tills({shop})", args: anyArguments<Shops>() } as const;
const SHOPS = define({
  sell: mutation({
    ...ROUTED,
    async run(context, { shop }) {
      await add(context, shop, (await context.tables.prices.get(1))!.cents);
      await context.tables.sales.insert({ shop });
    },
  }),
  /** It writes no row but its own, which may be in a range that another transaction has locked. */
  note: mutation({ ...ROUTED, run: ({ tables }, { shop }) => tables.sales.insert({ shop }) }),
  transfer: mutation({
    ...ROUTED,
    async run(context, { shop, other }) {
      await add(context, shop, -1);
      await add(context, other, 1);
    },
  }),
  /** It locks a range of the other shop, and moves no money. */
  audit: mutation({
    ...ROUTED,
    async run(context, { shop, other }) {
      await add(context, shop, 0);
      return context.tables.sales.count({ prefix: [other] });
    },
  }),
  till: query({
    ...ROUTED,
    async run({ tables }, { shop }) {
      await tables.sales.page({ prefix: [shop], reverse: true, limit: 3 });
      return (await tables.tills.get(shop))!.cents;
    },
  }),
});

type Name = keyof typeof SHOPS.functions;
const NAMES: readonly (readonly [number, Name])[] = [
  [4, "sell"],
  [1, "note"],
  [4, "transfer"],
  [2, "audit"],
  [1, "till"],
];

interface Shop {
  readonly id: number;
  readonly isSheltered: boolean;
  readonly isHealthy: boolean;
  /** By the calls that have succeeded. Undefined once the outcome of one is not known. */
  cents: number | undefined;
}

/** The cluster must have no faults. @returns how many calls of sheltered shops had to succeed */
export async function checkPartitionOutage(cluster: TestCluster, prng: Prng): Promise<number> {
  const { placement, runtime } = cluster;
  const callAt = await serveEverywhere(SHOPS, cluster, () => EPOCH_MS + runtime.now());
  const lost = placement.replicasOf(placement.shardOf(prng.pick(LAYOUT.keys)));
  const down = prng.shuffled([...lost]).slice(0, 2);
  const shops = shopsOf(cluster, down);
  const filling = cluster
    .node(1)
    .session()
    .transact((tx) => {
      tx.table("prices", tables.prices).upsert({ item: 1, cents: 1 });
      for (const { id } of shops) tx.table("tills", tables.tills).upsert({ shop: id, cents: 0, visits: 0 });
    });
  await runtime.settle(filling);
  const arrivals = new Arrivals(cluster, prng, callAt, shops, down);
  await arrivals.run(prng.integer(200, 600), BUSY_GAP_MS, false);
  for (const id of down) cluster.crash(id);
  await arrivals.run(ELECTION_MS, GAP_MS, false);
  await arrivals.run(OUTAGE_MS, GAP_MS, true);
  await arrivals.finish();
  return arrivals.successes;
}

/** Two shops in one partition of each shard. */
function shopsOf({ placement }: TestCluster, down: readonly number[]): Shop[] {
  const keyOf = (shop: number) => LAYOUT.keys[LAYOUT.numberOfKey("shop", shop)!]!;
  const byPartition = Map.groupBy(Array(20 * PARTITIONS).keys(), keyOf);
  const byShard = new Map(Array.from(byPartition, ([key, ids]) => [placement.shardOf(key), ids]));
  return [...byShard].flatMap(([shard, ids]) => {
    const isHealthy = !down.every((id) => placement.replicasOf(shard).includes(id));
    return ids.slice(0, 2).map((id, i) => ({ id, isSheltered: i === 0, isHealthy, cents: 0 }));
  });
}

class Arrivals {
  successes = 0;
  readonly #cluster: TestCluster;
  readonly #prng: Prng;
  readonly #callAt: CallAt;
  readonly #shops: readonly Shop[];
  readonly #down: readonly number[];
  readonly #checks: Promise<void>[] = [];
  #count = 0;
  #problem: string | undefined = undefined;

  constructor(
    cluster: TestCluster,
    prng: Prng,
    callAt: CallAt,
    shops: readonly Shop[],
    down: readonly number[],
  ) {
    this.#cluster = cluster;
    this.#prng = prng;
    this.#callAt = callAt;
    this.#shops = shops;
    this.#down = down;
  }

  async run(milliseconds: number, gapMs: number, isChecked: boolean): Promise<void> {
    const { runtime } = this.#cluster;
    for (const end = runtime.now() + milliseconds; runtime.now() < end;) {
      this.#arrive(isChecked);
      await runtime.elapse(this.#prng.integer(0, 2 * gapMs));
    }
  }

  async finish(): Promise<void> {
    const { runtime } = this.#cluster;
    await runtime.settle(Promise.all(this.#checks));
    if (this.#problem !== undefined)
      throw new SimulationFailure(
        "liveness",
        "partitions-in-outage",
        `without nodes ${this.#down}: ${this.#problem}`,
      );
    for (const shop of this.#shops.filter(({ isHealthy, isSheltered }) => isHealthy && isSheltered)) {
      const reply = await runtime.settle(this.#send("till", shop, shop));
      if (shop.cents !== undefined && JSON.parse(reply).result !== shop.cents)
        throw new SimulationFailure(
          "safety",
          "tills-in-outage",
          `shop ${shop.id} has ${reply}, not ${shop.cents}`,
        );
    }
  }

  #arrive(isChecked: boolean): void {
    const prng = this.#prng;
    const name = prng.weighted(NAMES);
    const shop = prng.pick(this.#shops);
    // A sheltered shop audits the lost shard too. That locks none of its own rows, and must not hold them up.
    const isPartner = (other: Shop) =>
      other.isSheltered === shop.isSheltered &&
      (!shop.isSheltered || other.isHealthy === shop.isHealthy || (name === "audit" && shop.isHealthy));
    const other = name === "transfer" || name === "audit" ? prng.pick(this.#shops.filter(isPartner)) : shop;
    const replying = this.#send(name, shop, other);
    if (!shop.isHealthy || !other.isHealthy) return;
    const mustSucceed = isChecked && shop.isSheltered;
    const limitMs = mustSucceed ? SUCCESS_MS : END_MS;
    const late = this.#cluster.runtime.sleep(limitMs).then(() => undefined);
    const check = (reply: string | undefined): void => {
      const isDone = reply !== undefined && !("error" in JSON.parse(reply));
      if (isChecked && (mustSucceed ? !isDone : reply === undefined))
        this.#problem ??= `${name} of the shops ${shop.id} and ${other.id} gets ${reply ?? `no reply in ${limitMs} ms`}`;
      if (mustSucceed) this.successes++;
      if (name === "sell" || name === "transfer") count(other, 1, isDone);
      if (name === "transfer") count(shop, -1, isDone);
    };
    this.#checks.push(Promise.race([replying, late]).then(check));
  }

  /** Like a client, it sends a call again whose node has gone down with it. */
  async #send(name: Name, shop: Shop, other: Shop): Promise<string> {
    const { ids, runtime } = this.#cluster;
    const number = ++this.#count;
    const id = `${Math.floor(EPOCH_MS + runtime.now())}-${String(number).padStart(16, "0")}`;
    const args = JSON.stringify({ shop: shop.id, other: other.id });
    const call = { name, args, caller: { kind: "anonymous" }, id } as const;
    const send = () => this.#callAt(this.#prng.pick(ids.filter((node) => !this.#down.includes(node))), call);
    const first = send();
    if (!shop.isSheltered || this.#down.some((node) => !this.#cluster.isRunning(node))) return first;
    return Promise.race([first, runtime.sleep(ELECTION_MS).then(send)]);
  }
}

function count(shop: Shop, cents: number, isDone: boolean): void {
  shop.cents = isDone && shop.cents !== undefined ? shop.cents + cents : undefined;
}

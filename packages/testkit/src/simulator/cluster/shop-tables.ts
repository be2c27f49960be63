// Where the simulated apps keep the rows of their shops: in a table for each shop, or in the partitions of
// one table, whose number an operator changes while the app runs.

import { isKhonsuError, type PartitionOptions } from "@khonsu/core";
import type { Prng } from "../prng.ts";
import type { TestCluster } from "./test-cluster.ts";

export class ShopTables {
  readonly #name: string;
  readonly #isPartitioned: boolean;

  constructor(name: string, isPartitioned: boolean) {
    this.#name = name;
    this.#isPartitioned = isPartitioned;
  }

  /** For the row type. It names no number, so the app starts with any. */
  get partitioning(): PartitionOptions<"shop"> {
    return this.#isPartitioned ? { partitionBy: ["shop"] } : {};
  }

  tableOf(shop: string): string {
    return this.#isPartitioned ? this.#name : `${shop}/${this.#name}`;
  }

  /** @param shop may be a placeholder */
  routeOf(shop: string): string {
    return this.#isPartitioned ? `${this.#name}(${shop})` : this.tableOf(shop);
  }

  /** Processes that start at different times thus have different routes for one shop (AP-15). */
  async keepConverting(cluster: TestCluster, prng: Prng, endMs: number): Promise<void> {
    const { runtime } = cluster;
    while (this.#isPartitioned && runtime.now() < endMs) {
      const partitions = prng.pick([2, 4, 8]);
      const converting = cluster.whenServing(prng.pick(cluster.ids), (id) =>
        cluster.onNode(id, (node) =>
          node
            .session()
            .transact((tx) => tx.alterTable(this.#name, { partitions }), { maxRetries: 8 })
            .catch((error) => isKhonsuError(error) || Promise.reject(error)),
        ),
      );
      await Promise.race([converting, runtime.sleep(5000)]);
      await runtime.sleep(Math.min(prng.exponential(700), Math.max(0, endMs - runtime.now())));
    }
  }
}

/** The stock of each product: one key with a row for each delivery or sale. */
import type { Transaction } from "@khonsu/core";
import { tableFromArrays } from "apache-arrow";

export const STOCK_PREFIX = "stock/";

export function deliver(product: string, pieces: number): (tx: Transaction) => void {
  return (tx) => tx.append(STOCK_PREFIX + product, tableFromArrays({ pieces: Int32Array.of(pieces) }));
}

/** An ordinary read. As a live query it runs again when a key under the prefix changes, appears or goes. */
export function totals(tx: Transaction): Record<string, number> {
  const sums = Array.from(tx.scan({ prefix: STOCK_PREFIX }), ([key, batch]) => {
    const pieces: Int32Array = batch.getChild("pieces")?.toArray();
    return [key, pieces.reduce((sum, count) => sum + count, 0)];
  });
  return Object.fromEntries(sums);
}

/** What SmallBank and YCSB share: loading, and comparing a store with their own accounts. */

/** How many transactions load data at the same time. */
const LOADERS = 2;

/** Runs `work` over `items` in transactions of at most `size` items, several at a time. */
export async function inTransactions<Tx, T>(
  store: { transact(body: (tx: Tx) => Promise<void>): Promise<void> },
  items: readonly T[],
  work: (tx: Tx, item: T) => void,
  size = 100,
): Promise<void> {
  let from = 0;
  const loader = async () => {
    while (from < items.length) {
      const part = items.slice(from, from + size);
      from += size;
      await store.transact(async (tx) => {
        for (const item of part) work(tx, item);
      });
    }
  };
  await Promise.all(Array.from({ length: LOADERS }, loader));
}

/** The numbers 1, 2, 3 and so on up to `count`. */
export function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index + 1);
}

/** @throws Error that names the condition, unless `actual` equals `expected` */
export function assertEqual(what: string, actual: number, expected: number): void {
  if (actual !== expected) throw new Error(`Inconsistent: ${what}: ${actual} instead of ${expected}`);
}

/** The size of the database, and the distributions of keys and transactions that all stores share. */
import type { Prng } from "@khonsu/testkit/simulator";

export interface Scale {
  readonly warehouses: number;
  readonly items: number;
  /** In each district. Each of them has one order at the start. */
  readonly customers: number;
  /** The distinct last names in each district. */
  readonly names: number;
}

/** TPC-C prescribes 100,000 items. Other sizes keep its proportions. */
export function scaleOf(warehouses: number, items: number): Scale {
  const names = Math.min(1000, Math.ceil(items / 100));
  return { warehouses, items, customers: Math.ceil((items * 3) / 100), names };
}

/** The share of each transaction, in percent. */
export const MIX = { newOrder: 45, payment: 43, orderStatus: 4, delivery: 4, stockLevel: 4 } as const;

/** How often each special case occurs, in percent. */
export const PERCENT = { unknownItem: 1, remoteLine: 1, remotePayment: 15, byName: 60 } as const;

/** The inclusive bounds of the inputs that are uniform. */
export const BOUNDS = {
  district: [1, 10],
  lines: [5, 15],
  quantity: [1, 10],
  amount: [100, 500_000],
  carrier: [1, 10],
  threshold: [10, 20],
} as const;

/** The parameters A and C of the function NURand (clause 2.1.6). */
export interface Skew {
  readonly mask: number;
  readonly offset: number;
}

export const SKEWS = {
  item: { mask: 8191, offset: 5003 },
  customer: { mask: 1023, offset: 337 },
  name: { mask: 255, offset: 173 },
  // The offsets of the names must differ by 65 to 119, or the most common names would also be the most used.
  loadedName: { mask: 255, offset: 90 },
} as const satisfies Record<string, Skew>;

/** Draws a number from 1 to `count`. */
export function skewed(random: Prng, { mask, offset }: Skew, count: number): number {
  return (((random.integer(0, mask) | random.integer(1, count)) + offset) % count) + 1;
}

export const SYLLABLES = "BAR OUGHT ABLE PRI PRES ESE ANTI CALLY ATION EING".split(" ");

const LAST_NAMES = SYLLABLES.flatMap((a) => SYLLABLES.flatMap((b) => SYLLABLES.map((c) => a + b + c)));

/** @param number from 1 to 1,000 */
export function lastName(number: number): string {
  return LAST_NAMES[number - 1]!;
}

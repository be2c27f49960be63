/** The tables of orders on which the suites `rows` and `scaling` run. */
import { date, optional, rowType } from "@khonsu/core";
import { Dictionary, Float64, Int32, Utf8 } from "apache-arrow";

export type LayoutName = "everyday" | "text-key" | "composite-key";
export type Key = number | string | readonly (number | string)[];

/** The columns that all layouts have, and the dictionary column of some. */
export interface Order {
  readonly id: number;
  readonly customer: number;
  readonly number: string;
  readonly note: string | null;
  readonly total: number;
  readonly status?: string;
}

export const INITIAL_TOTAL = 1000;
export const STATUSES = ["open", "paid", "packed", "shipped", "returned"] as const;

const REGIONS = ["north", "east", "south", "west"] as const;
const EPOCH = Date.UTC(2024, 0, 1);

/** Distinct ids give distinct results, in another order. */
export const scattered = (id: number): number => Math.imul(id, 0x9e3779b1) >>> 0;
export const numberOf = (id: number): string => `A-${scattered(id).toString(36)}`;
const codeOf = (id: number): string => `order-${Math.imul(id, 0x85ebca6b) >>> 0}`;
const regionOf = (id: number): string => REGIONS[id % REGIONS.length]!;

const COLUMNS = {
  id: new Int32(),
  customer: new Int32(),
  number: new Utf8(),
  note: new Utf8(),
  total: new Float64(),
};
const MIXED_COLUMNS = {
  ...COLUMNS,
  note: optional(new Utf8()),
  status: new Dictionary(new Utf8(), new Int32()),
  placed: date(),
  shipped: optional(date()),
  label: new Utf8(),
};
const BY_NUMBER = { on: ["number"], unique: true } as const;
const MIXED_INDEXES = { byCustomer: { on: ["customer", "placed"] }, byNumber: BY_NUMBER } as const;

const Plain = rowType(COLUMNS, { key: "id" });
const Indexed = rowType(COLUMNS, {
  key: "id",
  indexes: { byCustomer: { on: ["customer"] }, byNumber: BY_NUMBER },
});

/** The static type under which the workloads use every layout, since they need only the common columns. */
export type OrderType = typeof Indexed;

export interface Layout {
  readonly type: OrderType;
  keyOf(id: number): Key;
  rowOf(id: number, customer: number): Order;
}

const plainRow = (id: number, customer: number): Order => ({
  id,
  customer,
  number: numberOf(id),
  note: "new",
  total: INITIAL_TOTAL,
});

function mixedRow(id: number, customer: number, label: string) {
  const placed = EPOCH + id * 1000;
  return {
    id,
    customer,
    number: numberOf(id),
    note: id % 2 === 0 ? null : "new",
    total: INITIAL_TOTAL,
    status: STATUSES[id % STATUSES.length]!,
    placed: new Date(placed),
    shipped: id % 3 === 0 ? new Date(placed + 86_400_000) : null,
    label,
  };
}

/** @param needsIndexes whether the everyday table has its indexes; the other tables always do */
export function layoutOf(name: LayoutName, needsIndexes: boolean): Layout {
  const common = (type: unknown) => type as OrderType;
  switch (name) {
    case "everyday":
      return { type: common(needsIndexes ? Indexed : Plain), keyOf: (id) => id, rowOf: plainRow };
    case "text-key":
      return {
        type: common(rowType(MIXED_COLUMNS, { key: "label", indexes: MIXED_INDEXES })),
        keyOf: codeOf,
        rowOf: (id, customer) => mixedRow(id, customer, codeOf(id)),
      };
    case "composite-key":
      return {
        type: common(rowType(MIXED_COLUMNS, { key: ["label", "id"], indexes: MIXED_INDEXES })),
        keyOf: (id) => [regionOf(id), id],
        rowOf: (id, customer) => mixedRow(id, customer, regionOf(id)),
      };
  }
}

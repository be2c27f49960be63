/** The workloads of the suite `rows`. Reads check each result, and writes check the table at the end. */
import { Khonsu } from "@khonsu/core";
import { sqliteOrders } from "../peers/sqlite-orders.ts";
import { khonsuOrders } from "./khonsu-orders.ts";
import { type LayoutName, layoutOf, numberOf, type Order, STATUSES } from "./layouts.ts";
import { Model } from "./model.ts";
import type { Changes, Orders } from "./orders.ts";
import { repeating, type Scenario } from "./scenario.ts";

export interface RowWorkload {
  readonly needsIndexes?: boolean;
  readonly needsDictionary?: boolean;
  readonly isReadOnly?: boolean;
  /** A workload that reads pages runs fewer operations. */
  readonly readsPages?: boolean;
  readonly changesOf?: (choice: number, model: Model) => Changes;
  runOn(orders: Orders, model: Model): Scenario["run"];
}

const OPEN = 16;
const PAGE = 20;

export function expectRow(row: Order | undefined, id: number): void {
  if (row?.id !== id) throw new Error(`Read row ${row?.id} instead of ${id}`);
}

export function awaitedTransfers(open: number): RowWorkload {
  return {
    runOn: (orders, model) =>
      repeating(open, model.pick, (id) => orders.transferAwaiting(id, model.transferFrom(id))),
  };
}

function updates(changesOf: (choice: number, model: Model) => Changes): RowWorkload {
  return {
    changesOf,
    runOn: (orders, model) =>
      repeating(1, model.pick, (id) => orders.update(id, changesOf(model.assign(id), model))),
  };
}

/** Leaves out the last customers, so that every page is full. */
function pickCustomer({ pick, customers }: Model): () => number {
  const below = Math.floor(0.9 * customers);
  return () => pick() % below;
}

function expectPage(rows: readonly Order[], from: number): void {
  const isOrdered = rows.every((row, i) => row.customer >= (i === 0 ? from : rows[i - 1]!.customer));
  if (rows.length !== PAGE || !isOrdered) throw new Error(`The page from customer ${from} is wrong`);
}

export const ROW_WORKLOADS: Readonly<Record<string, RowWorkload>> = {
  "get a row": {
    isReadOnly: true,
    runOn: (orders, model) => repeating(1, model.pick, orders.get, expectRow),
  },
  "read and change two rows": {
    runOn: (orders, model) => repeating(1, model.pick, (id) => orders.transfer(id, model.transferFrom(id))),
  },
  "two rows, with await": awaitedTransfers(1),
  [`two rows, ${OPEN} open transactions`]: awaitedTransfers(OPEN),
  "change text": updates((choice) => ({ note: `reminder ${choice % 100}` })),
  "change a dictionary column": {
    ...updates((choice) => ({ status: STATUSES[choice % STATUSES.length]! })),
    needsDictionary: true,
  },
  "insert with two indexes": {
    needsIndexes: true,
    runOn: (orders, model) => repeating(1, model.pick, () => orders.insert(model.newRow())),
  },
  "change an indexed column": {
    ...updates((choice, { customers }) => ({ customer: choice % customers })),
    needsIndexes: true,
  },
  "get by a unique index": {
    needsIndexes: true,
    isReadOnly: true,
    runOn: (orders, model) => repeating(1, model.pick, (id) => orders.getByNumber(numberOf(id)), expectRow),
  },
  [`page of ${PAGE}`]: {
    needsIndexes: true,
    isReadOnly: true,
    readsPages: true,
    runOn: (orders, model) =>
      repeating(1, pickCustomer(model), (from) => orders.page(from, PAGE), expectPage),
  },
  "queue: insert, delete the oldest": {
    needsIndexes: true,
    runOn: (orders, model) =>
      repeating(1, model.pick, () => orders.insertAndDelete(model.newRow(), model.removeOldest())),
  },
  [`${OPEN} open orders: page, insert, update`]: {
    needsIndexes: true,
    readsPages: true,
    runOn: (orders, model) =>
      repeating(
        OPEN,
        pickCustomer(model),
        (customer) => orders.placeOrder(customer, model.newRow()),
        (changed) => model.add(changed, 1),
      ),
  },
};

export interface RowSpec {
  readonly suite: "rows";
  readonly store: "khonsu" | "sqlite";
  readonly layout: LayoutName;
  readonly workload: string;
  readonly rows: number;
}

export async function openRowScenario(spec: RowSpec): Promise<Scenario> {
  const { needsIndexes = false, isReadOnly, changesOf, runOn } = ROW_WORKLOADS[spec.workload]!;
  const layout = layoutOf(spec.layout, needsIndexes);
  const orders =
    spec.store === "khonsu"
      ? await khonsuOrders(await Khonsu.open(), "orders", layout)
      : sqliteOrders(layout);
  const model = new Model(layout, spec.rows);
  await model.load(orders);
  return {
    run: runOn(orders, model),
    check: async () => {
      if (!isReadOnly) model.check(await orders.all(), changesOf);
    },
  };
}

/** Runs the operations on one store, and checks each result against its own record of the stock. */
import { isDeepStrictEqual } from "node:util";
import type { Store } from "@khonsu/core";
import { concurrently } from "../concurrently.ts";
import { ownCpuSeconds } from "../own-cpu-time.ts";
import { Subscriptions, type Watch } from "../subscriptions.ts";
import { assertEqual } from "../workloads/workload.ts";
import { SHAPES, SHELVES, type ShapeName, Shelf, shelfOf } from "./shapes.ts";
import { BODIES, type FunctionKind, PAGE_ROWS } from "./shapes-app.ts";

export const CALLERS = 32;
export const SUBSCRIPTIONS = 50;
/** A prime. Consecutive calls use different shelves, so the callers do not conflict. */
const STRIDE = 7919;
const LOADED_AT_ONCE = 2000;

export type ShapeOperation = FunctionKind | "rerun" | "transaction" | "update by key";

interface Args {
  readonly n: number;
  readonly shelf: number;
}

export type ShapesApi = Record<
  `${FunctionKind}_${ShapeName}`,
  ((args: Args) => Promise<number>) & {
    subscribe(args: Args, listener: Parameters<Watch<number>>[0]): () => void;
  }
>;

export interface ShapeStore {
  readonly db: Pick<Store, "transact">;
  readonly api: ShapesApi;
  /** The CPU time of the node. Absent if the store is in this process. */
  readonly nodeSeconds?: () => Promise<number>;
}

export class ShapeDriver {
  readonly #store: ShapeStore;
  readonly #loadedRows: number;
  /** For each shape, the stock of each of its rows. */
  readonly #stocks = new Map<ShapeName, number[]>();
  #lastRow = 0;

  /** @param rows enough to fill the first page of each shelf */
  constructor(store: ShapeStore, rows: number) {
    this.#store = store;
    this.#loadedRows = rows;
  }

  async load(names: readonly ShapeName[]): Promise<void> {
    const { db } = this.#store;
    const shelves = Array.from({ length: SHELVES }, (_, id) => ({ id }));
    await db.transact((tx) => tx.append("shelves", Shelf.toBatch(shelves)));
    for (const name of names) {
      const { type, rowOf } = SHAPES[name];
      for (let first = 0; first < this.#loadedRows; first += LOADED_AT_ONCE) {
        const length = Math.min(LOADED_AT_ONCE, this.#loadedRows - first);
        await db.transact((tx) => {
          for (let n = first; n < first + length; n++) tx.table(name, type).upsert(rowOf(n));
        });
      }
      this.#stocks.set(name, new Array(this.#loadedRows).fill(0));
    }
  }

  /** @returns the CPU time for one of `count` operations, in microseconds */
  async measure(operation: ShapeOperation, name: ShapeName, count: number): Promise<number> {
    const { nodeSeconds = async () => ownCpuSeconds() } = this.#store;
    const each = async (clock: () => Promise<number>, run: () => Promise<void> | void, done = count) => {
      const before = await clock();
      await run();
      return (((await clock()) - before) * 1e6) / done;
    };
    const byCallers = (call: () => Promise<void>) => () => concurrently(CALLERS, call)(count, []);
    switch (operation) {
      case "rerun": {
        // One update of a shelf's first row changes the results of all subscriptions to that shelf.
        const shelf = shelfOf(this.#nextRow());
        const length = Math.min(SUBSCRIPTIONS, Math.floor(this.#loadedRows / SHELVES));
        const rows = Array.from({ length }, (_, nth) => shelf + nth * SHELVES);
        const updates = Math.ceil(count / length);
        using watched = await Subscriptions.open<number>(
          rows.map((n) => (listener) => this.#store.api[`query_${name}`].subscribe({ n, shelf }, listener)),
        );
        const rerun = async () => {
          for (let i = 0; i < updates; i++) {
            await this.#call("update", name, shelf);
            await watched.untilTheyShow(rows.map((n) => this.#queried(name, n)));
          }
        };
        return await each(nodeSeconds, rerun, updates * length);
      }
      case "transaction": {
        // A remote client does a part of the store's work, so its time counts too.
        const withClient = async () => ((await this.#store.nodeSeconds?.()) ?? 0) + ownCpuSeconds();
        return each(
          withClient,
          byCallers(() => this.#transact(name, this.#nextRow())),
        );
      }
      case "update by key":
        return each(nodeSeconds, () => this.#updateByKey(name, count));
      default: {
        const next = () => (operation === "insert" ? this.#stocks.get(name)!.push(0) - 1 : this.#nextRow());
        return each(
          nodeSeconds,
          byCallers(() => this.#call(operation, name, next())),
        );
      }
    }
  }

  /** @throws Error unless each table has exactly the rows and values that were written */
  async audit(): Promise<void> {
    for (const [name, stocks] of this.#stocks) {
      const { type, rowOf } = SHAPES[name];
      const rows = await this.#store.db.transact(async (tx) => [...(await tx.table(name, type).rows())], {
        readOnly: true,
      });
      assertEqual(`the rows of ${name}`, rows.length, stocks.length);
      const byLabel = new Map(rows.map((row) => [row.label, row]));
      for (const [n, stock] of stocks.entries()) {
        const written = rowOf(n);
        const row = byLabel.get(written.label);
        if (!isDeepStrictEqual({ ...row }, { ...row, ...written, stock }))
          throw new Error(`Inconsistent: the row ${n} of ${name} is not as it was written`);
      }
    }
  }

  async #call(kind: FunctionKind, name: ShapeName, n: number): Promise<void> {
    const result = await this.#store.api[`${kind}_${name}`]({ n, shelf: shelfOf(n) });
    if (kind === "query") assertEqual("the result of a query", result, this.#queried(name, n));
    if (kind === "update") assertEqual("the result of an update", result, ++this.#stocks.get(name)![n]!);
  }

  async #transact(name: ShapeName, n: number): Promise<void> {
    const shape = SHAPES[name];
    const stock = await this.#store.db.transact(async (tx) => {
      const table = tx.table(name, shape.type);
      await table.by("byShelf").page({ prefix: [shelfOf(n)], limit: PAGE_ROWS });
      return BODIES.update(table, shape, n);
    });
    assertEqual("the result of a transaction", stock, ++this.#stocks.get(name)![n]!);
  }

  async #updateByKey(name: ShapeName, count: number): Promise<void> {
    const [{ type, keyOf }, stocks] = [SHAPES[name], this.#stocks.get(name)!];
    for (let i = 0; i < count; i++) {
      const n = this.#nextRow();
      const stock = ++stocks[n]!;
      await this.#store.db.transact((tx) => tx.table(name, type).update(keyOf(n), { stock }));
    }
  }

  /** What a query of the row `n` has to return. */
  #queried(name: ShapeName, n: number): number {
    const stocks = this.#stocks.get(name)!;
    let sum = stocks[n]!;
    for (let nth = 0; nth < PAGE_ROWS; nth++) sum += stocks[shelfOf(n) + nth * SHELVES]!;
    return sum;
  }

  #nextRow(): number {
    this.#lastRow = (this.#lastRow + STRIDE) % this.#loadedRows;
    return this.#lastRow;
  }
}

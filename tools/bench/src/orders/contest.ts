/** The stores of one comparison: loads them, measures them in alternating rounds, and audits them. */
import { type ContestPlan, type Entrant, measureEntrants } from "../entrants.ts";
import type { Detail, MeasuredRow } from "../report/row.ts";
import { temporaryDirectory } from "../temporary-directory.ts";
import { AuditedStore } from "./stores/audited-store.ts";
import type { ChildStore } from "./stores/child-store.ts";
import type { OrderStore } from "./stores/order-store.ts";
import type { Scale } from "./workload/distributions.ts";

export interface OrdersPlan extends ContestPlan {
  readonly scale: Scale;
}

export class Contest implements AsyncDisposable {
  readonly plan: OrdersPlan;
  readonly #resources = new AsyncDisposableStack();
  readonly #stores: AuditedStore[] = [];

  constructor(plan: OrdersPlan) {
    this.plan = plan;
  }

  /** A new directory, which is removed after the stores that are added later. */
  directory(): Promise<string> {
    return temporaryDirectory(this.#resources, "orders");
  }

  /**
   * Starts and loads a store of Khonsu or SQLite, and warms it up.
   * @param callers those of the warm-up. A lone caller that waits for the disk would run too few transactions
   */
  async start(store: ChildStore, callers: number): Promise<AuditedStore> {
    await this.#resources.use(store).start();
    const audited = await this.#load(store);
    await audited.drive(this.plan.compileSeconds, callers);
    return audited;
  }

  /** Loads a store that is running, and needs no warm-up beyond that of each case. */
  adopt(store: OrderStore): Promise<AuditedStore> {
    return this.#load(this.#resources.use(store));
  }

  /** Measures one case, and then audits its stores. Ratios are relative to the first entrant. */
  async measure(name: string, entrants: readonly Entrant[]): Promise<MeasuredRow[]> {
    return (await measureEntrants("orders", name, entrants, this.plan)).rows;
  }

  /** Restarts each store, one at a time, and audits it again. */
  async restart(name: string): Promise<Detail[]> {
    const details: Detail[] = [];
    for (const audited of this.#stores) {
      const before = await audited.mebibytes();
      const seconds = await audited.restart();
      details.push({
        case: name,
        subject: audited.store.name,
        "resident MiB": before,
        "restart s": Number(seconds.toPrecision(3)),
        "MiB after the restart": await audited.mebibytes(),
      });
      await audited.audit("a restart");
    }
    return details;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#resources.disposeAsync();
  }

  async #load(store: OrderStore): Promise<AuditedStore> {
    const { scale, progress } = this.plan;
    progress.plan(1);
    progress.step(`loading ${store.name}`);
    const audited = await AuditedStore.load(store, scale);
    this.#stores.push(audited);
    return audited;
  }
}

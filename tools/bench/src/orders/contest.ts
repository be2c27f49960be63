/** The stores of one comparison: loads them, measures them in alternating rounds, and audits them. */
import { compare } from "../compare.ts";
import type { Progress } from "../progress.ts";
import type { Detail, MeasuredRow } from "../report/row.ts";
import { temporaryDirectory } from "../temporary-directory.ts";
import { type RoundLengths, timed } from "../timed.ts";
import { AuditedStore } from "./stores/audited-store.ts";
import type { ChildStore } from "./stores/child-store.ts";
import type { OrderStore } from "./stores/order-store.ts";
import type { Scale } from "./workload/distributions.ts";

export interface OrdersPlan extends RoundLengths {
  readonly scale: Scale;
  readonly rounds: number;
  /** The first warm-up of a store. V8 needs many thousands of transactions to compile all of their code. */
  readonly compileSeconds: number;
  readonly progress: Progress;
}

/** One subject of a case. */
export interface Entrant {
  readonly audited: AuditedStore;
  readonly callers: number;
  /** Default: the name of the store. */
  readonly name?: string;
  readonly isolation?: "serializable";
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

  /** Measures one case, and then audits all stores. Ratios are relative to the first entrant. */
  async measure(name: string, entrants: readonly Entrant[]): Promise<MeasuredRow[]> {
    const { rounds, progress } = this.plan;
    const subjects = entrants.map(({ audited, callers, name = audited.store.name, isolation }) =>
      timed(name, this.plan, [], (seconds) => audited.drive(seconds, callers, { isolation })),
    );
    const rows = await compare([{ name, subjects, operations: 1 }], { suite: "orders", rounds, progress });
    for (const audited of this.#stores) await audited.audit(`"${name}"`);
    return rows;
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

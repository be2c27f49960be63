/** A loaded store, with a count of what it has acknowledged since, against which it is audited. */
import { audit } from "../audit/audit.ts";
import type { Totals } from "../audit/totals.ts";
import type { Scale } from "../workload/distributions.ts";
import type { Acknowledged, Ran, Run } from "../workload/drive.ts";
import { Terminal } from "../workload/terminal.ts";
import type { OrderStore } from "./order-store.ts";

interface DriveOptions extends Pick<Run, "isLocal" | "timesLocalCalls"> {
  readonly isolation?: "serializable" | undefined;
}

export class AuditedStore {
  readonly store: OrderStore;
  readonly #scale: Scale;
  readonly #loaded: Totals;
  readonly #acknowledged = { orders: 0, payments: 0 };
  /** Each run has the next seed, so it does not repeat the keys of the one before. */
  #seed = 0;

  private constructor(store: OrderStore, scale: Scale, loaded: Totals) {
    this.store = store;
    this.#scale = scale;
    this.#loaded = loaded;
  }

  static async load(store: OrderStore, scale: Scale): Promise<AuditedStore> {
    await store.load(scale);
    const audited = new AuditedStore(store, scale, await store.totals());
    await audited.#runEachKind();
    return audited;
  }

  async drive(seconds: number, callers: number, { isolation, ...options }: DriveOptions = {}): Promise<Ran> {
    const run = { scale: this.#scale, seed: ++this.#seed, seconds, callers, ...options };
    const ran = await this.store.drive(run, isolation);
    this.#count(ran);
    return ran;
  }

  /** @returns the seconds from the start until the store has run one transaction of each kind */
  async restart(): Promise<number> {
    await this.store.stop();
    const startedAt = performance.now();
    await this.store.start();
    await this.#runEachKind();
    return (performance.now() - startedAt) / 1000;
  }

  /** The resident memory, for a table of results. */
  async mebibytes(): Promise<number | string> {
    const bytes = await this.store.residentBytes();
    return bytes === undefined ? "not measured" : Math.round(bytes / 2 ** 20);
  }

  /** @throws Error if the store is inconsistent */
  async audit(after: string): Promise<void> {
    const totals = await this.store.totals();
    try {
      audit(totals, { ...this.#acknowledged, warehouses: this.#scale.warehouses, loaded: this.#loaded });
    } catch (error) {
      throw new Error(`The audit of ${this.store.name} after ${after} failed. ${(error as Error).message}`);
    }
  }

  /** A store may build an index when it is first used, and is not ready before that. */
  async #runEachKind(): Promise<void> {
    const terminal = new Terminal({ scale: this.#scale, callers: 1, seed: ++this.#seed }, 0);
    this.#count(await this.store.execute(terminal.oneOfEachKind()));
  }

  #count({ orders, payments }: Acknowledged): void {
    this.#acknowledged.orders += orders;
    this.#acknowledged.payments += payments;
  }
}

/** A loaded help desk, with a count of what it has acknowledged since, against which it is audited. */
import type { Audited, Conditions } from "../entrants.ts";
import { audit, type Contents } from "./audit.ts";
import { countsOf, type Desk, type Ran } from "./desk.ts";
import { KINDS } from "./requests.ts";

export class AuditedDesk implements Audited {
  readonly store: Desk;
  readonly #customers: number;
  readonly #loaded: Contents;
  readonly #acknowledged = countsOf(() => 0);
  #seed = 0;

  private constructor(store: Desk, customers: number, loaded: Contents) {
    this.store = store;
    this.#customers = customers;
    this.#loaded = loaded;
  }

  static async load(store: Desk, customers: number): Promise<AuditedDesk> {
    await store.load(customers);
    return new AuditedDesk(store, customers, await store.contents());
  }

  async drive(seconds: number, callers: number, conditions: Conditions): Promise<Ran> {
    const run = { ...conditions, customers: this.#customers, seed: ++this.#seed, seconds, callers };
    const ran = await this.store.drive(run);
    for (const kind of KINDS) this.#acknowledged[kind] += ran.acknowledged[kind];
    return ran;
  }

  async audit(after: string): Promise<void> {
    const contents = await this.store.contents();
    try {
      audit(contents, this.#loaded, this.#acknowledged);
    } catch (error) {
      throw new Error(`The audit of ${this.store.name} after ${after} failed. ${(error as Error).message}`);
    }
  }
}

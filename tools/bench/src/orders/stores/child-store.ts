/** The suite's side of `database-process.ts`. */
import { Child } from "../../child.ts";
import type { Totals } from "../audit/totals.ts";
import type { Scale } from "../workload/distributions.ts";
import type { Acknowledged, Ran, Run } from "../workload/drive.ts";
import type { OrderRequest } from "../workload/transactions.ts";
import type { DatabaseSpec, FromDatabase, ToDatabase } from "./database-process.ts";
import type { OrderStore } from "./order-store.ts";

const PROGRAM = "orders/stores/database-process.ts";

export class ChildStore implements OrderStore {
  readonly name: string;
  readonly #spec: DatabaseSpec;
  #child = new Child<ToDatabase, FromDatabase>(PROGRAM);

  /** The store is closed until `start` is called. */
  constructor(name: string, spec: DatabaseSpec) {
    this.name = name;
    this.#spec = spec;
  }

  start(): Promise<void> {
    return this.#call({ kind: "open", spec: this.#spec });
  }

  load(scale: Scale): Promise<void> {
    return this.#call({ kind: "load", scale });
  }

  drive(run: Run): Promise<Ran> {
    return this.#call({ kind: "drive", run });
  }

  execute(requests: readonly OrderRequest[]): Promise<Acknowledged> {
    return this.#call({ kind: "execute", requests });
  }

  totals(): Promise<Totals> {
    return this.#call({ kind: "aggregate" });
  }

  residentBytes(): Promise<number | undefined> {
    return this.#call({ kind: "measure memory" });
  }

  async stop(): Promise<void> {
    await this.#child.end({ kind: "close" });
    this.#child = new Child(PROGRAM);
    // Once it responds, it has loaded its program, which should not count as the time of a restart.
    await this.#call({ kind: "measure memory" });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#child.end({ kind: "close" });
  }

  async #call<T>(request: ToDatabase): Promise<T> {
    return (await this.#child.call(request)).result as T;
  }
}

/** Draws the requests of one caller, which TPC-C calls a terminal. */
import { Prng } from "@khonsu/testkit/simulator";
import { upTo } from "../../workloads/workload.ts";
import { BOUNDS, lastName, MIX, PERCENT, type Scale, SKEWS, skewed } from "./distributions.ts";
import { DISTRICTS } from "./schema.ts";
import type { CustomerChoice, Inputs, Kind, OrderRequest } from "./transactions.ts";

const KINDS = Object.keys(MIX) as Kind[];
const WEIGHTED_KINDS = KINDS.map((kind) => [MIX[kind], kind] as const);

export interface Terminals {
  readonly scale: Scale;
  readonly callers: number;
  readonly seed: number;
  /** Whether no order or payment uses a second warehouse. Default: some do, as in TPC-C. */
  readonly isLocal?: boolean | undefined;
}

export class Terminal {
  readonly #scale: Scale;
  readonly #random: Prng;
  /** One warehouse, or several if there are more warehouses than callers. */
  readonly #homes: readonly number[];
  /** The district whose stock level this terminal checks. */
  readonly #district: number;
  readonly #isLocal: boolean;

  /** @param caller counted from 0 */
  constructor({ scale, callers, seed, isLocal = false }: Terminals, caller: number) {
    this.#isLocal = isLocal;
    this.#scale = scale;
    this.#random = new Prng(`orders/${seed}`).split(caller);
    this.#homes = upTo(Math.ceil(scale.warehouses / callers)).map(
      (nth) => ((caller + (nth - 1) * callers) % scale.warehouses) + 1,
    );
    this.#district = DISTRICTS[caller % DISTRICTS.length]!;
  }

  next(kind = this.#random.weighted(WEIGHTED_KINDS)): OrderRequest {
    const [w, d] = [this.#random.pick(this.#homes), this.#uniform("district")];
    switch (kind) {
      case "newOrder":
        return { kind, input: this.#newOrder(w, d) };
      case "payment":
        return { kind, input: this.#payment(w, d) };
      case "orderStatus":
        return { kind, input: { w, d, customer: this.#customer() } };
      case "delivery":
        return { kind, input: { w, carrier: this.#uniform("carrier") } };
      case "stockLevel":
        return { kind, input: { w, d: this.#district, threshold: this.#uniform("threshold") } };
    }
  }

  oneOfEachKind(): OrderRequest[] {
    return KINDS.map((kind) => this.next(kind));
  }

  #newOrder(w: number, d: number): Inputs["newOrder"] {
    const count = this.#uniform("lines");
    // Distinct items allow a transaction to read all of its stock before it changes any.
    const items = new Set<number>();
    while (items.size < count) items.add(skewed(this.#random, SKEWS.item, this.#scale.items));
    const lines = Array.from(items, (item) => ({
      item,
      supplier: this.#happens("remoteLine") ? this.#otherThan(w) : w,
      quantity: this.#uniform("quantity"),
    }));
    if (this.#happens("unknownItem")) lines[count - 1]!.item = this.#scale.items + 1;
    return { w, d, customer: this.#customerId(), lines };
  }

  #payment(w: number, d: number): Inputs["payment"] {
    const isRemote = this.#happens("remotePayment");
    const [customerW, customerD] = isRemote ? [this.#otherThan(w), this.#uniform("district")] : [w, d];
    return { w, d, customerW, customerD, customer: this.#customer(), amount: this.#uniform("amount") };
  }

  #customer(): CustomerChoice {
    if (!this.#happens("byName")) return this.#customerId();
    return lastName(skewed(this.#random, SKEWS.name, this.#scale.names));
  }

  #customerId(): number {
    return skewed(this.#random, SKEWS.customer, this.#scale.customers);
  }

  /** `w` itself if it is the only warehouse, or the terminal uses no other. */
  #otherThan(w: number): number {
    if (this.#isLocal) return w;
    const { warehouses } = this.#scale;
    return ((w + this.#random.integer(0, Math.max(0, warehouses - 2))) % warehouses) + 1;
  }

  #uniform(input: keyof typeof BOUNDS): number {
    return this.#random.integer(BOUNDS[input][0], BOUNDS[input][1]);
  }

  #happens(event: keyof typeof PERCENT): boolean {
    return this.#random.chance(PERCENT[event] / 100);
  }
}

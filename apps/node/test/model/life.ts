/**
 * The life of an app: customers subscribe, postpone and cancel, while an operator deploys, splits, stops,
 * kills, backs up and restores. No cancelled job may run, none may be lost, and each charge has one key.
 */
import { expect } from "vitest";
import { ROUTES, type Subscription, type Version } from "./installed/life-app.ts";

export interface Row extends Subscription {
  readonly state: string;
  readonly renewals: number;
  readonly payments: number;
  readonly misses: number;
}

/** The nodes that run the app. Each operation ends with all of them started. */
export interface World {
  sleep(milliseconds: number): Promise<void>;
  /** Resolves with whether the call was acknowledged. */
  call(name: "subscribe" | "cancel", args: Subscription & { readonly afterMs?: number }): Promise<boolean>;
  /** Undefined if they cannot be read at present. */
  rows(): Promise<readonly Row[] | undefined>;
  deploy(version: Version): Promise<void>;
  backUp(): Promise<void>;
  /** Replaces all nodes by new ones with the last backup, and deploys the last version on them. */
  restore(): Promise<void>;
  readonly faults: Readonly<Record<string, () => Promise<void>>>;
}

export const FIRST_VERSION: Version = {
  number: 0,
  isAuditFirst: false,
  route: undefined,
  conversions: [],
  renamings: 0,
};
export const DEPLOYMENTS = ["reorder", "rename", "reroute", "convert"] as const;

export class Life {
  /** The payment service: by subscription, the idempotency keys of its requests. */
  readonly keys = new Map<number, Set<string>>();
  readonly #requests = new Map<string, number>();
  readonly #random: () => number;
  #version = FIRST_VERSION;
  #count = 0;
  #acknowledged = new Set<number>();
  /** What a restore returns to, and the subscriptions that have got a new job since. */
  #backup: { readonly acknowledged: ReadonlySet<number>; readonly changed: Set<number> } | undefined;
  /** A restore has undone the call that added their renewal, so they are rightly billed under a new key. */
  readonly #undone = new Set<number>();

  constructor(random: () => number) {
    this.#random = random;
  }

  pick<T>(choices: readonly T[]): T {
    return choices[Math.floor(this.#random() * choices.length)]!;
  }

  /** Returns whether the service may fail. It does so only a few times, since the pauses double. */
  onPayment(key: string, id: number): boolean {
    this.#requests.set(key, (this.#requests.get(key) ?? 0) + 1);
    this.keys.set(id, (this.keys.get(id) ?? new Set<string>()).add(key));
    return this.#requests.get(key)! <= 2;
  }

  /** Customers call during the operation, and for a while after it. */
  async step(world: World, operation: string): Promise<void> {
    let isOver = false;
    const customer = async (): Promise<void> => {
      while (!isOver) await Promise.all([this.#call(world), world.sleep(this.pick([50, 150, 400]))]);
    };
    const operator = async (): Promise<void> => {
      if (operation === "backup") await this.#backUp(world);
      else if (Object.hasOwn(world.faults, operation)) await world.faults[operation]!();
      else if (operation !== "restore") await world.deploy(this.#nextVersion(operation));
      await world.sleep(1000);
    };
    const operating = operator().finally(() => {
      isOver = true;
    });
    await Promise.all([operating, customer(), customer()]);
  }

  /** Waits for the jobs, and resolves with how many subscriptions have ended in each way. */
  async check(world: World): Promise<{ readonly billed: number; readonly cancelled: number }> {
    const isOpen = ({ payments, state }: Row) => state === "active" || (state === "billed" && payments === 0);
    let rows = await world.rows();
    for (let waits = 0; waits < 120 && rows?.some(isOpen) !== false; waits++) {
      await world.sleep(1000);
      rows = await world.rows();
    }
    const isWrong = ({ misses, payments, renewals, state }: Row): boolean =>
      state === "active" || misses > 0 || payments !== renewals || renewals !== (state === "billed" ? 1 : 0);
    expect(rows!.filter(isWrong)).toEqual([]);
    expect([...this.#acknowledged].filter((id) => !rows!.some((row) => row.id === id))).toEqual([]);
    expect([...this.keys].filter(([id, keys]) => keys.size > 1 && !this.#undone.has(id))).toEqual([]);
    const all = [...this.keys.values()].flatMap((keys) => [...keys]);
    expect(new Set(all).size).toBe(all.length);
    const billed = rows!.filter(({ state }) => state === "billed");
    expect(billed.filter(({ id }) => !this.keys.has(id))).toEqual([]);
    return { billed: billed.length, cancelled: rows!.length - billed.length };
  }

  async #call(world: World): Promise<void> {
    const isNew = this.#count === 0 || this.#random() < 0.5;
    const id = isNew ? this.#count++ : Math.max(0, this.#count - 1 - Math.floor(30 * this.#random()));
    const subscription = { shop: id % 7, id };
    if (!isNew && this.#random() < 0.6) return void (await world.call("cancel", subscription));
    this.#backup?.changed.add(id);
    const isAcknowledged = await world.call("subscribe", {
      ...subscription,
      afterMs: this.pick([0, 1500, 5000, 12_000]),
    });
    this.#backup?.changed.add(id);
    if (isAcknowledged) this.#acknowledged.add(id);
  }

  #backUp(world: World): Promise<void> {
    this.#backup = { acknowledged: new Set(this.#acknowledged), changed: new Set() };
    return world.backUp();
  }

  /** It comes before the step "restore". Without a backup it does nothing. */
  async restore(world: World): Promise<void> {
    if (this.#backup === undefined) return;
    await world.restore();
    this.#acknowledged = new Set(this.#backup!.acknowledged);
    for (const id of this.#backup!.changed) this.#undone.add(id);
  }

  #nextVersion(operation: string): Version {
    const last = this.#version;
    const count = this.pick([0, 2, 4, 8].filter((each) => each !== (last.conversions.at(-1) ?? 0)));
    const changes: Readonly<Record<string, Partial<Version>>> = {
      reorder: { isAuditFirst: !last.isAuditFirst },
      rename: { renamings: last.renamings + 1 },
      reroute: { route: this.pick(ROUTES.filter((route) => route !== last.route)) },
      convert: { conversions: [...last.conversions, count], route: this.pick([last.route, ROUTES[3]]) },
    };
    this.#version = { ...last, ...changes[operation], number: last.number + 1 };
    return this.#version;
  }
}

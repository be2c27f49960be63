/**
 * AP-15: which route keeps the outcome of a call. The function's current route cannot decide that, because
 * the attempts of one call may reach versions of the app that name different ones. So the store records, for
 * each mutation, the route of each period of ids. A version fixes the next period some minutes ahead, and
 * then needs no further read. Only the times in the ids are compared, so the clocks need not be right.
 */
import { type MaybePromise, rowType, type TransactionContext } from "@khonsu/core";
import { Float64, Utf8 } from "@khonsu/core/apache-arrow";
import type { App } from "../definition.ts";
import type { Environment } from "../options.ts";
import { type AppStore, SERIALIZABLE } from "./call.ts";

const ROUTES = "khonsu.routes.v1";
const RoutesRow = rowType({ name: new Utf8(), until: new Float64(), periods: new Utf8() }, { key: "name" });
/** How far ahead the routes are fixed, in milliseconds. A quarter of it exceeds the lead of any id. */
const AHEAD_MS = 600_000;

/** A period lasts until the next one begins. */
type Period = [fromMs: number, route: string];

interface Fixed {
  /** The periods of the ids before this time never change. */
  readonly until: number;
  readonly periods: readonly Period[];
}

export class OutcomeRoutes {
  /** The routes that this version names, by mutation. */
  readonly #named: readonly (readonly [name: string, route: string])[];
  readonly #store: AppStore;
  readonly #environment: Environment;
  #fixed = new Map<string, Fixed>();
  #extending: Promise<void> | undefined = undefined;

  constructor({ functions }: App, store: AppStore, environment: Environment) {
    this.#named = Object.entries(functions).flatMap(([name, { kind, route }]) =>
      kind === "mutation" ? [[name, route] as const] : [],
    );
    this.#store = store;
    this.#environment = environment;
  }

  /** Call it before `routeOf`. @throws the errors of the store */
  async open(): Promise<void> {
    if (this.#named.length === 0) return;
    await this.#store.transact((tx) => tx.defineTable(ROUTES, RoutesRow), SERIALIZABLE);
    await this.#extend();
  }

  /**
   * The route as the function has named it, before arguments are filled in. Undefined if the store has
   * failed, or the clock has gone back.
   */
  routeOf(name: string, idMs: number): MaybePromise<string | undefined> {
    const route = this.#fixedRoute(name, idMs);
    if (idMs < this.#fixed.get(name)!.until - AHEAD_MS / 4) return route;
    this.#extending ??= this.#extend()
      .catch((error) => this.#environment.onEvent({ kind: "storeFailed", error }))
      .finally(() => {
        this.#extending = undefined;
      });
    return route ?? this.#extending.then(() => this.#fixedRoute(name, idMs));
  }

  #fixedRoute(name: string, idMs: number): string | undefined {
    const { periods, until } = this.#fixed.get(name)!;
    return idMs < until ? periods.findLast(([fromMs]) => fromMs <= idMs)![1] : undefined;
  }

  async #extend(): Promise<void> {
    const fixAll = (tx: TransactionContext) =>
      Promise.all(
        this.#named.map(async ([name, route]) => [name, await this.#fix(tx, name, route)] as const),
      );
    const options = { ...SERIALIZABLE, timeout: this.#environment.limits.timeoutMs };
    this.#fixed = new Map(await this.#store.transact(fixAll, options));
  }

  async #fix(tx: TransactionContext, name: string, route: string): Promise<Fixed> {
    const table = tx.table(ROUTES, RoutesRow);
    const row = (await table.get(name)) ?? { until: 0, periods: "[]" };
    const periods: Period[] = JSON.parse(row.periods);
    const now = this.#environment.wallClock();
    // Another node has just done this.
    if (row.until > now + AHEAD_MS / 2) return { until: row.until, periods };
    if (periods.at(-1)?.[1] !== route) periods.push([row.until, route]);
    const until = now + AHEAD_MS;
    table.upsert({ name, until, periods: JSON.stringify(periods) });
    return { until, periods };
  }
}

/**
 * AP-15: which route keeps the outcome of a call. The function's current route cannot decide that, because
 * the attempts of one call may reach versions of the app that name different ones. So the store records, for
 * each mutation, the route of each period of ids. A version fixes the next period some time ahead, and
 * then needs no further read. Only the times in the ids are compared, so the clocks need not be right.
 *
 * AP-36: the shard of that record may be down. A period can therefore also be extended in any one of several
 * spare tables, whereas a new route has to be written to all of them.
 */
import { type MaybePromise, rowType, type TransactionContext } from "@khonsu/core";
import { Float64, Utf8 } from "@khonsu/core/apache-arrow";
import type { App } from "../definition.ts";
import { type AppStore, SERIALIZABLE } from "./call.ts";
import type { Environment } from "./environment.ts";

const ROUTES = "khonsu.routes.v1";
/** Keys are placed by their prefixes, so some of this many are likely to be in a shard that serves. */
const SPARES = Array.from({ length: 16 }, (_, number) => `khonsu${number}/${ROUTES}`);
/** How long the main table, and then each spare one, may take before the next is tried, in milliseconds. */
const FIRST_WAIT_MS = 500;
const NEXT_WAIT_MS = 100;
const RoutesRow = rowType({ name: new Utf8(), until: new Float64(), periods: new Utf8() }, { key: "name" });
/**
 * How far ahead the routes are fixed, in milliseconds. A new route applies only after that time, and in a
 * cluster the calls commit through the former shard until then. An embedded store gains nothing by a change.
 */
const CLUSTER_AHEAD_MS = 10_000;
const EMBEDDED_AHEAD_MS = 600_000;
/** For how long a version accepts the route of one that has started later, in milliseconds. */
const YIELD_MS = 600_000;

/** A period lasts until the next one begins. */
type Period = [fromMs: number, route: string];

interface Fixed {
  /** The periods of the ids before this time never change. */
  readonly until: number;
  readonly periods: readonly Period[];
}

/** @param from the time from which on the periods have to reach ahead */
type Attempt = (tx: TransactionContext, name: string, route: string, from: number) => Promise<Fixed>;

export class OutcomeRoutes {
  /** The routes that this version names, by mutation. */
  readonly #named: readonly (readonly [name: string, route: string])[];
  readonly #store: AppStore;
  readonly #environment: Environment;
  readonly #aheadMs: number;
  /** In the order in which they are tried. */
  readonly #attempts: readonly Attempt[];
  #fixed = new Map<string, Fixed>();
  /** Resolves with whether it has succeeded. */
  #extending: Promise<boolean> | undefined = undefined;
  /** The attempt that has succeeded in place of the first one, the last time. */
  #fallback: Attempt | undefined = undefined;
  /** By mutation: when this version may replace another route, by the runtime's clock. Absent: at once. */
  readonly #yieldsUntil = new Map<string, number>();

  constructor({ functions }: App, store: AppStore, environment: Environment) {
    this.#named = Object.entries(functions).flatMap(([name, { kind, route }]) =>
      kind === "mutation" ? [[name, route] as const] : [],
    );
    this.#store = store;
    this.#environment = environment;
    this.#aheadMs = store.shardOf === undefined ? EMBEDDED_AHEAD_MS : CLUSTER_AHEAD_MS;
    this.#attempts = [this.#fix, ...[ROUTES, ...SPARES].map((table) => this.#prolongIn(table))];
  }

  /** Call it before `routeOf`. @throws the errors of the store */
  async open(): Promise<void> {
    if (this.#named.length === 0) return;
    await this.#store.transact((tx) => tx.defineTable(ROUTES, RoutesRow), SERIALIZABLE);
    // A spare table that is still empty does not tell the routes, so this needs the main one.
    await this.#extend(this.#attempts.slice(0, 2), 0);
  }

  /** What `resume` needs, as plain data. */
  get periods(): readonly (readonly [name: string, periods: readonly Period[]])[] {
    return Array.from(this.#fixed, ([name, { periods }]) => [name, periods]);
  }

  /** AP-58: in place of `open`, continues like an idle version of the same app that had these periods. */
  resume(all: OutcomeRoutes["periods"]): void {
    this.#fixed = new Map(all.map(([name, periods]) => [name, { until: 0, periods }]));
  }

  /**
   * The route as the function has named it, before arguments are filled in. Undefined if the store has
   * failed.
   */
  routeOf(name: string, idMs: number): MaybePromise<string | undefined> {
    const route = this.#fixedRoute(name, idMs);
    if (idMs < this.#fixed.get(name)!.until - this.#aheadMs / 4) return route;
    this.#extending ??= this.#extend(this.#attempts, idMs)
      .then(
        () => true,
        (error) => {
          this.#environment.onEvent({ kind: "storeFailed", error });
          return false;
        },
      )
      .finally(() => {
        this.#extending = undefined;
      });
    // The extension may have been for an earlier id.
    return route ?? this.#extending.then((isDone) => (isDone ? this.routeOf(name, idMs) : undefined));
  }

  #fixedRoute(name: string, idMs: number): string | undefined {
    const { periods, until } = this.#fixed.get(name)!;
    return idMs < until ? periods.findLast(([fromMs]) => fromMs <= idMs)![1] : undefined;
  }

  /** Takes the result of the attempt that succeeds first. The next one starts if the others are slow. */
  async #extend(attempts: readonly Attempt[], idMs: number): Promise<void> {
    const { runtime } = this.#environment;
    const fallback = this.#fallback;
    const before = this.#fixed;
    const start = (attempt: Attempt) => this.#start(attempt, idMs, () => this.#fixed === before);
    const started: Promise<Map<string, Fixed>>[] = [];
    for (const attempt of attempts) {
      if (attempt === fallback) continue;
      const isFirst = started.length === 0;
      started.push(start(attempt));
      // While a shard is down, no call waits for it again.
      if (isFirst && fallback !== undefined) started.push(start(fallback));
      const succeeded = await new Promise<boolean>((resolve) => {
        const cancel = runtime.schedule(isFirst ? FIRST_WAIT_MS : NEXT_WAIT_MS, () => resolve(false));
        void Promise.any(started)
          .finally(cancel)
          .then(
            () => resolve(true),
            () => resolve(false),
          );
      });
      if (succeeded) break;
    }
    this.#fixed = await Promise.any(started).catch(({ errors }: AggregateError) => Promise.reject(errors[0]));
    this.#noteRoutes();
  }

  /** @param isNeeded whether no other attempt of the extension has succeeded yet */
  async #start(attempt: Attempt, idMs: number, isNeeded: () => boolean): Promise<Map<string, Fixed>> {
    const { limits, wallClock } = this.#environment;
    const fixAll = async (tx: TransactionContext) => {
      const from = Math.max(idMs, wallClock());
      const fix = async ([name, route]: readonly [string, string]) =>
        [name, await attempt(tx, name, route, from)] as const;
      return new Map(await Promise.all(this.#named.map(fix)));
    };
    const fixed = await this.#store.transact(fixAll, { ...SERIALIZABLE, timeout: limits.timeoutMs });
    if (attempt === this.#fix) this.#fallback = undefined;
    else if (isNeeded()) this.#fallback = attempt;
    return fixed;
  }

  /** Two versions that run side by side would otherwise add periods every few seconds. */
  #noteRoutes(): void {
    const now = this.#environment.runtime.now();
    for (const [name, route] of this.#named) {
      const isOwn = this.#fixed.get(name)!.periods.at(-1)![1] === route;
      if (isOwn) this.#yieldsUntil.set(name, Number.POSITIVE_INFINITY);
      else if (this.#yieldsUntil.get(name) === Number.POSITIVE_INFINITY)
        this.#yieldsUntil.set(name, now + YIELD_MS);
    }
  }

  /** Extends the periods in the main table, with this version's route unless it yields. */
  readonly #fix: Attempt = async (tx, name, route, from) => {
    const main = (await readFixed(tx, ROUTES, name)) ?? { until: 0, periods: [[0, route]] };
    const until = Math.max(main.until, from + this.#aheadMs);
    const isYielding =
      this.#environment.runtime.now() < (this.#yieldsUntil.get(name) ?? Number.NEGATIVE_INFINITY);
    if (main.periods.at(-1)![1] === route || isYielding) {
      // Another node may just have done this.
      const isFarEnough = main.until > from + this.#aheadMs / 2;
      return isFarEnough ? main : writeFixed(tx, ROUTES, name, { until, periods: main.periods });
    }
    // AP-36: the former route may have been fixed further in any spare table, and must not be from now on.
    const spares = await Promise.all(SPARES.map((table) => readFixed(tx, table, name)));
    const start = Math.max(main.until, ...spares.map((spare) => spare?.until ?? 0));
    const fixed = { until: Math.max(start, until), periods: [...main.periods, [start, route] as Period] };
    for (const table of SPARES) writeFixed(tx, table, name, fixed);
    return writeFixed(tx, ROUTES, name, fixed);
  };

  /** Extends the last period in one table, whichever route it has. */
  #prolongIn(table: string): Attempt {
    return async (tx, name, route, from) => {
      const stored = await readFixed(tx, table, name);
      const known = this.#fixed.get(name) ?? { until: 0, periods: [[0, route]] };
      // The periods of a spare table may lag behind those of the main table.
      const { periods } =
        stored !== undefined && stored.periods.length >= known.periods.length ? stored : known;
      return writeFixed(tx, table, name, {
        until: Math.max(stored?.until ?? 0, from + this.#aheadMs),
        periods,
      });
    };
  }
}

/** The route that each mutation has had last, in its stored form. */
export async function lastRoutes(tx: TransactionContext): Promise<Map<string, string>> {
  const { rows } = await tx.table(ROUTES, RoutesRow).page();
  return new Map(rows.map(({ name, periods }) => [name, (JSON.parse(periods) as Period[]).at(-1)![1]]));
}

async function readFixed(tx: TransactionContext, table: string, name: string): Promise<Fixed | undefined> {
  const row = await tx.table(table, RoutesRow).get(name);
  return row && { until: row.until, periods: JSON.parse(row.periods) };
}

function writeFixed(tx: TransactionContext, table: string, name: string, fixed: Fixed): Fixed {
  tx.table(table, RoutesRow).upsert({ name, until: fixed.until, periods: JSON.stringify(fixed.periods) });
  return fixed;
}

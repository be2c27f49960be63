/**
 * AP-15: which route keeps the outcome of a call. The function's current route cannot decide that, because
 * the attempts of one call may reach versions of the app that name different ones. So the store records, for
 * each mutation, the route of each period of ids. A version fixes the next period some minutes ahead, and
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
/** How far ahead the routes are fixed, in milliseconds. A quarter of it exceeds the lead of any id. */
const AHEAD_MS = 600_000;

/** A period lasts until the next one begins. */
type Period = [fromMs: number, route: string];

interface Fixed {
  /** The periods of the ids before this time never change. */
  readonly until: number;
  readonly periods: readonly Period[];
}

type Attempt = (tx: TransactionContext, name: string, route: string) => Promise<Fixed>;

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
    // A spare table that is still empty does not tell the routes, so this needs the main one.
    await this.#extend([this.#fix, this.#prolongIn(ROUTES)]);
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
   * failed, or the clock has gone back.
   */
  routeOf(name: string, idMs: number): MaybePromise<string | undefined> {
    const route = this.#fixedRoute(name, idMs);
    if (idMs < this.#fixed.get(name)!.until - AHEAD_MS / 4) return route;
    this.#extending ??= this.#extend([
      this.#fix,
      ...[ROUTES, ...SPARES].map((table) => this.#prolongIn(table)),
    ])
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

  /** Takes the result of the attempt that succeeds first. The next one starts if the others are slow. */
  async #extend(attempts: readonly Attempt[]): Promise<void> {
    const { limits, runtime } = this.#environment;
    const options = { ...SERIALIZABLE, timeout: limits.timeoutMs };
    const started: Promise<Map<string, Fixed>>[] = [];
    for (const attempt of attempts) {
      const fixAll = async (tx: TransactionContext) =>
        new Map(
          await Promise.all(
            this.#named.map(async ([name, route]) => [name, await attempt(tx, name, route)] as const),
          ),
        );
      started.push(this.#store.transact(fixAll, options));
      const succeeded = await new Promise<boolean>((resolve) => {
        const cancel = runtime.schedule(started.length === 1 ? FIRST_WAIT_MS : NEXT_WAIT_MS, () =>
          resolve(false),
        );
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
  }

  /** Extends the periods in the main table, with this version's route. */
  readonly #fix: Attempt = async (tx, name, route) => {
    const main = (await readFixed(tx, ROUTES, name)) ?? { until: 0, periods: [] };
    const now = this.#environment.wallClock();
    // Another node has just done this.
    if (main.until > now + AHEAD_MS / 2) return main;
    const last = main.periods.at(-1)?.[1];
    if (last === undefined || last === route)
      return writeFixed(tx, ROUTES, name, {
        until: now + AHEAD_MS,
        periods: last === undefined ? [[0, route]] : main.periods,
      });
    // AP-36: the former route may have been fixed further in any spare table, and must not be from now on.
    const spares = await Promise.all(SPARES.map((table) => readFixed(tx, table, name)));
    const from = Math.max(main.until, ...spares.map((spare) => spare?.until ?? 0));
    const fixed = {
      until: Math.max(from, now + AHEAD_MS),
      periods: [...main.periods, [from, route] as Period],
    };
    for (const table of SPARES) writeFixed(tx, table, name, fixed);
    return writeFixed(tx, ROUTES, name, fixed);
  };

  /** Extends the last period in one table, whichever route it has. */
  #prolongIn(table: string): Attempt {
    return async (tx, name, route) => {
      const stored = await readFixed(tx, table, name);
      const known = this.#fixed.get(name) ?? { until: 0, periods: [[0, route]] };
      // An earlier release adds a period only to the main table.
      const { periods } =
        stored !== undefined && stored.periods.length >= known.periods.length ? stored : known;
      const until = Math.max(stored?.until ?? 0, this.#environment.wallClock() + AHEAD_MS);
      return writeFixed(tx, table, name, { until, periods });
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

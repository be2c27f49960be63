/**
 * The definition of an app: its tables, migrations and functions. It is plain data, so that a node can run an
 * app that was defined with another copy of this package.
 */

import type { RowTableContext, RowType, TransactionContext, WantedPartitioning } from "@khonsu/core";
import { checkKey } from "@khonsu/core/internal";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { isFunctionName } from "./api.ts";
import {
  ACTION_TIMEOUT_DEFAULT_MS,
  type ActionContext,
  type ActionOutcome,
  type Jobs,
  type RunningJob,
} from "./job-api.ts";
import { beginLifetime, type Hold } from "./lifetime.ts";
import { hasPlaceholders, isPartitionRoute, partsOfRoute, ROUTE_LENGTH_MAX } from "./route.ts";
import { problemOfSchedule } from "./schedule.ts";

/** Row types by table name. */
export type TableTypes = Readonly<
  Record<string, Pick<RowType<Record<string, unknown>>, "schema" | "indexes">>
>;

/** A handle for each table of an app, as `tx.table` returns it. */
export type Tables<T extends TableTypes> = {
  readonly [N in keyof T]: T[N] extends RowType<infer R, infer K, infer Key, infer I, infer X>
    ? RowTableContext<R, K, Key, I, X>
    : never;
};

/** A signed-in user. */
export interface User {
  /** The subject of the user's token. */
  readonly id: string;
  readonly issuer: string;
  /** All claims of the token. */
  readonly claims: Readonly<Record<string, unknown>>;
}

/** Who may call a function: signed-in users, anyone, or only clients that have access to all data. */
export type Access = "user" | "public" | "internal";

interface TablesContext<T extends TableTypes> {
  readonly tables: Tables<T>;
  /** The transaction, for anything but the rows of `tables`. */
  readonly tx: TransactionContext;
}

export interface MigrationContext<T extends TableTypes> extends TablesContext<T> {
  /** Its default route is that of the app. */
  readonly jobs: Jobs;
}

export interface FunctionContext<T extends TableTypes, A extends Access = "user"> extends TablesContext<T> {
  readonly user: A extends "user" ? User : A extends "public" ? User | undefined : undefined;
}

export interface MutationContext<T extends TableTypes, A extends Access = "user">
  extends FunctionContext<T, A> {
  readonly jobs: Jobs;
  /** Defined if the mutation or `finish` runs as a job. */
  readonly job?: RunningJob | undefined;
}

export interface Migration<T extends TableTypes> {
  /** Identifies the migration in the store, so it must never change. */
  readonly name: string;
  run(context: MigrationContext<T>): unknown;
}

export interface FunctionOptions<
  T extends TableTypes,
  S extends StandardSchemaV1 | undefined,
  A extends Access,
  R,
> {
  /** Validates the arguments before `run` gets them. Default: the function takes none. */
  readonly args?: S;
  /** Default: "user". */
  readonly access?: A;
  /**
   * The table or key whose leader runs the function. Mutations with the same route share transactions.
   * `{name}` stands for the argument of that name, a string or a number. Each route keeps a small table, so
   * use an argument with few values, such as a tenant. For a partitioned table, `orders({shop})` names the
   * partition with these values, and may have any number of them. Default: the app's first table.
   */
  readonly route?: string;
  /** The body of a transaction. It may run more than once, so side effects belong in `tx.onCommit`. */
  run(context: FunctionContext<T, A>, args: ArgumentsOf<S>): R;
}

export interface MutationOptions<
  T extends TableTypes,
  S extends StandardSchemaV1 | undefined,
  A extends Access,
  R,
> extends Omit<FunctionOptions<T, S, A, R>, "run"> {
  /**
   * How often it runs as a job at most, while it fails with other errors than `AppError`. Default: 10, or 1
   * for each run of a recurring mutation.
   */
  readonly attempts?: number;
  /**
   * Runs it at each multiple of this many milliseconds since 1970. It must be internal, take no arguments,
   * and have no placeholder in its route. Default: it does not recur.
   */
  readonly everyMs?: number;
  /** Runs it at the times of a cron expression, such as "0 9 * * MON-FRI", in place of `everyMs`. */
  readonly cron?: string;
  /** The time zone of `cron`, such as "Europe/Berlin". Default: "UTC". */
  readonly timeZone?: string;
  /** The body of a transaction. It may run more than once, so side effects belong in an action. */
  run(context: MutationContext<T, A>, args: ArgumentsOf<S>): R;
}

export interface ActionOptions<T extends TableTypes, S extends StandardSchemaV1 | undefined, R> {
  /** Validates the arguments when the job is added, and for each run. Default: the action takes none. */
  readonly args?: S;
  /** How often `run` is called at most. Default: 10. */
  readonly attempts?: number;
  /** How long one attempt may take, in milliseconds. Default: 30,000. */
  readonly timeoutMs?: number;
  /** Runs outside any transaction. It is repeated after a crash, and after any error but an `AppError`. */
  run(context: ActionContext, args: ArgumentsOf<S>): R;
  /** The body of a mutation that commits exactly once, after the last attempt. Default: it does nothing. */
  finish?(
    context: MutationContext<T, "internal">,
    args: ArgumentsOf<S>,
    outcome: ActionOutcome<Awaited<R>>,
  ): unknown;
}

/** The arguments as a function gets them from its validator. */
export type ArgumentsOf<S> = S extends StandardSchemaV1 ? StandardSchemaV1.InferOutput<S> : undefined;
/** The arguments as a caller passes them. */
export type InputOf<S> = S extends StandardSchemaV1 ? StandardSchemaV1.InferInput<S> : undefined;

/** A query, a mutation or an action. */
export interface AppFunction<Args = unknown, Result = unknown, Kind = "query" | "mutation" | "action"> {
  readonly kind: Kind;
  readonly access: Access;
  readonly route: string;
  readonly args: StandardSchemaV1 | undefined;
  readonly run: (context: FunctionContext<TableTypes, "public">, args: unknown) => unknown;
  /** @internal */
  readonly attempts?: number | undefined;
  /** @internal */
  readonly everyMs?: number | undefined;
  /** @internal */
  readonly cron?: string | undefined;
  /** @internal */
  readonly timeZone?: string | undefined;
  /** Only an action has these, and its `run` is unused. @internal */
  readonly action?: ActionParts;
  /** Exists only for the compiler. */
  readonly types?: { readonly args: Args; readonly result: Result };
}

/** @internal */
export interface ActionParts {
  readonly timeoutMs: number;
  readonly run: (context: ActionContext, args: unknown) => unknown;
  readonly finish: AnyActionOptions["finish"];
}

/** What an app's module exports by default. Callers import only its type. */
export interface App<F extends Record<string, AppFunction> = Record<string, AppFunction>> {
  readonly tables: TableTypes;
  readonly migrations: readonly Migration<TableTypes>[];
  readonly functions: F;
  /** Keeps the app's `signal` from being aborted. @internal */
  readonly hold: Hold;
}

export type FunctionBuilder<T extends TableTypes, Kind = "query" | "mutation"> = <
  R,
  S extends StandardSchemaV1 | undefined = undefined,
  A extends Access = "user",
>(
  options: FunctionOptions<T, S, A, R>,
) => AppFunction<InputOf<S>, Awaited<R>, Kind>;

export type MutationBuilder<T extends TableTypes> = <
  R,
  S extends StandardSchemaV1 | undefined = undefined,
  A extends Access = "user",
>(
  options: MutationOptions<T, S, A, R>,
) => AppFunction<InputOf<S>, Awaited<R>, "mutation">;

export type ActionBuilder<T extends TableTypes> = <R, S extends StandardSchemaV1 | undefined = undefined>(
  options: ActionOptions<T, S, R>,
) => AppFunction<InputOf<S>, Awaited<R>, "action">;

export interface AppBuilder<T extends TableTypes> {
  /** Defines a function that only reads. */
  readonly query: FunctionBuilder<T, "query">;
  /** Defines a function that may write. */
  readonly mutation: MutationBuilder<T>;
  /** Defines a job that calls another service. Only `jobs.add` starts it. */
  readonly action: ActionBuilder<T>;
  /** Names the functions. A name is a letter followed by letters, digits and underscores. */
  readonly define: <F extends Record<string, AppFunction>>(functions: F) => App<F>;
  /**
   * Aborted when this version of the app ends: it is replaced or refused, or its node or `RunningApp` closes.
   * Use it to stop the timers and connections of the module.
   */
  readonly signal: AbortSignal;
}

export interface AppOptions<T extends TableTypes> {
  /** Declared with `defineTable` at every start. */
  readonly tables: T;
  /** Each runs once per store, in this order, and commits with the changes of `tables`. Default: none. */
  readonly migrations?: readonly Migration<NoInfer<T>>[];
}

const ACCESS: readonly Access[] = ["user", "public", "internal"];

/**
 * Begins the definition of an app.
 *
 * @example
 * ```ts
 * const { query, define } = app({ tables: { orders: Order } });
 * const shop = define({ orderCount: query({ run: ({ tables }) => tables.orders.count() }) });
 * ```
 * @throws TypeError if an option or a name is invalid, also from the returned functions
 */
export function app<T extends TableTypes>({ tables, migrations = [] }: AppOptions<T>): AppBuilder<T> {
  const names = migrations.map(({ name }) => name);
  const invalid = names.findIndex((name, i) => typeof name !== "string" || names.indexOf(name) < i);
  if (invalid >= 0) throw new TypeError(`Cannot define migration ${invalid + 1}: it needs a unique name`);
  const defaultRoute = defaultRouteOf(tables);
  const { hold, signal } = beginLifetime();
  return {
    signal,
    query: ((options: AnyOptions) => functionOf("query", options, defaultRoute, tables)) as FunctionBuilder<
      T,
      "query"
    >,
    mutation: ((options: AnyOptions) =>
      functionOf("mutation", options, defaultRoute, tables)) as MutationBuilder<T>,
    action: ((options: AnyActionOptions) => actionOf(options, defaultRoute)) as ActionBuilder<T>,
    define(functions) {
      for (const [name, each] of Object.entries(functions)) checkFunction(name, each);
      return { tables, migrations, functions, hold };
    },
  };
}

/** @internal */
export function defaultRouteOf(tables: TableTypes): string {
  return Object.keys(tables)[0] ?? "app";
}

type AnyOptions = MutationOptions<TableTypes, StandardSchemaV1 | undefined, Access, unknown>;
type AnyActionOptions = ActionOptions<TableTypes, StandardSchemaV1 | undefined, unknown>;

const OPTIONS: Readonly<Record<AppFunction["kind"], readonly string[]>> = {
  query: ["args", "access", "route", "run"],
  mutation: ["args", "access", "route", "attempts", "everyMs", "cron", "timeZone", "run"],
  action: ["args", "attempts", "timeoutMs", "finish", "run"],
};

function functionOf(
  kind: "query" | "mutation",
  options: AnyOptions,
  defaultRoute: string,
  tables: TableTypes,
): AppFunction {
  const { access = "user", args, attempts, cron, everyMs, route = defaultRoute, timeZone } = options;
  const refuse = checkOptions(kind, options);
  if (!ACCESS.includes(access)) throw refuse(`access must be one of ${ACCESS.join(", ")}`);
  checkRoute(route, tables, refuse);
  if ((attempts ?? everyMs ?? cron) !== undefined && access !== "internal")
    throw refuse('attempts, everyMs and cron are for jobs, which need access "internal"');
  if ((everyMs ?? cron) !== undefined && (args !== undefined || hasPlaceholders(route)))
    throw refuse("with everyMs or cron it can have neither args nor a placeholder in its route");
  const problem = problemOfSchedule(options);
  if (problem !== undefined) throw refuse(problem);
  return {
    kind,
    access,
    route,
    args,
    run: options.run as AppFunction["run"],
    attempts,
    everyMs,
    cron,
    timeZone,
  };
}

/** @internal */
export function checkRoute(route: string, tables: TableTypes, refuse: (why: string) => TypeError): void {
  checkKey(route);
  if (route.length > ROUTE_LENGTH_MAX) throw refuse(`route is limited to ${ROUTE_LENGTH_MAX} characters`);
  if (isPartitionRoute(route)) throw refuse("route is a reserved key");
  const { table = "", values = [] } = partsOfRoute(route) ?? {};
  const columns = partitionColumnsOf(tables, table);
  const isMixed = (value: string) => value === "" || (hasPlaceholders(value) && !/^\{\w+\}$/.test(value));
  if (columns.length > 0 && (values.length !== columns.length || values.some(isMixed)))
    throw refuse(
      `route needs one argument or value for each partition column, as in ${table}({${columns.join("}, {")}})`,
    );
}

/** Empty unless the app declares the table as partitioned. @internal */
export function partitionColumnsOf(tables: TableTypes, name: string): readonly string[] {
  const type = Object.hasOwn(tables, name)
    ? (tables[name] as { partitioning?: WantedPartitioning })
    : undefined;
  return type?.partitioning?.by ?? [];
}

function actionOf(options: AnyActionOptions, route: string): AppFunction {
  const { args, attempts, finish, run, timeoutMs = ACTION_TIMEOUT_DEFAULT_MS } = options;
  const refuse = checkOptions("action", options);
  if (finish !== undefined && typeof finish !== "function") throw refuse("finish must be a function");
  const action = { timeoutMs, run, finish };
  return { kind: "action", access: "internal", route, args, run() {}, attempts, action };
}

/** A later due time would not fit into a `Date`. */
const NUMBER_MAX = { attempts: 2 ** 31 - 1, everyMs: 2 ** 48, timeoutMs: 2 ** 48 };

/** Checks what all kinds have in common, and returns the maker of the errors for the rest. */
function checkOptions(kind: AppFunction["kind"], options: AnyOptions | AnyActionOptions) {
  const refuse = (why: string) => new TypeError(`Cannot define the ${kind}: ${why}`);
  const known = OPTIONS[kind];
  // A misspelt `access` would otherwise open an internal function to all users.
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw refuse(`there is no option "${unknown}", only ${known.slice(0, -1).join(", ")} and run`);
  if (typeof options.run !== "function") throw refuse("run must be a function");
  if (options.args !== undefined && options.args?.["~standard"]?.version !== 1)
    throw refuse("args must be a Standard Schema, such as z.object({ … })");
  for (const [name, max] of Object.entries(NUMBER_MAX)) {
    const value = Reflect.get(options, name);
    if (value !== undefined && !(Number.isInteger(value) && value >= 1 && value <= max))
      throw refuse(`${name} must be a whole number from 1 to ${max}`);
  }
  return refuse;
}

function checkFunction(name: string, value: AppFunction | undefined): void {
  const refuse = (why: string) => new TypeError(`Cannot define the function ${JSON.stringify(name)}: ${why}`);
  if (!isFunctionName(name))
    throw refuse("the name is reserved, or is not a letter followed by A-Z, 0-9 and _");
  if (value === undefined || !Object.hasOwn(OPTIONS, value?.kind))
    throw refuse("it is not a query, a mutation or an action");
}

/** Whether a module's export is the result of `define`. */
export function isApp(value: unknown): value is App {
  const { tables, migrations, functions, hold } = (value ?? {}) as Partial<App>;
  const hasParts = typeof tables === "object" && Array.isArray(migrations) && typeof functions === "object";
  return hasParts && typeof hold === "function";
}

/** The handles of the app's tables in one transaction. */
export function tablesIn(tx: TransactionContext, types: TableTypes): Tables<TableTypes> {
  const tables: Record<string, unknown> = {};
  for (const name in types) tables[name] = tx.table(name, types[name] as RowType<Record<string, unknown>>);
  return tables as Tables<TableTypes>;
}

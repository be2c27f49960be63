/**
 * The definition of an app: its tables, migrations and functions. It is plain data, so that a node can run an
 * app that was defined with another copy of this package.
 */
import { checkKey, type RowTableContext, type RowType, type TransactionContext } from "@khonsu/core";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { isFunctionName } from "./api.ts";
import { beginLifetime, type Hold } from "./lifetime.ts";
import { ROUTE_LENGTH_MAX } from "./route.ts";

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

export interface MigrationContext<T extends TableTypes> {
  readonly tables: Tables<T>;
  /** The transaction, for anything but the rows of `tables`. */
  readonly tx: TransactionContext;
}

export interface FunctionContext<T extends TableTypes, A extends Access = "user">
  extends MigrationContext<T> {
  readonly user: A extends "user" ? User : A extends "public" ? User | undefined : undefined;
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
   * use an argument with few values, such as a tenant. Default: the app's first table.
   */
  readonly route?: string;
  /** The body of a transaction. It may run more than once, so side effects belong in `tx.onCommit`. */
  run(
    context: FunctionContext<T, A>,
    args: S extends StandardSchemaV1 ? StandardSchemaV1.InferOutput<S> : undefined,
  ): R;
}

/** A query or a mutation. */
export interface AppFunction<Args = unknown, Result = unknown, Kind = "query" | "mutation"> {
  readonly kind: Kind;
  readonly access: Access;
  readonly route: string;
  readonly args: StandardSchemaV1 | undefined;
  readonly run: (context: FunctionContext<TableTypes, "public">, args: unknown) => unknown;
  /** Exists only for the compiler. */
  readonly types?: { readonly args: Args; readonly result: Result };
}

/** What an app's module exports by default. Callers import only its type. */
export interface App<F extends Record<string, AppFunction> = Record<string, AppFunction>> {
  readonly tables: TableTypes;
  readonly migrations: readonly Migration<TableTypes>[];
  readonly functions: F;
  /** Absent in an app that an earlier release has defined. @internal */
  readonly hold?: Hold;
}

export type FunctionBuilder<T extends TableTypes, Kind = AppFunction["kind"]> = <
  R,
  S extends StandardSchemaV1 | undefined = undefined,
  A extends Access = "user",
>(
  options: FunctionOptions<T, S, A, R>,
) => AppFunction<S extends StandardSchemaV1 ? StandardSchemaV1.InferInput<S> : undefined, Awaited<R>, Kind>;

export interface AppBuilder<T extends TableTypes> {
  /** Defines a function that only reads. */
  readonly query: FunctionBuilder<T, "query">;
  /** Defines a function that may write. */
  readonly mutation: FunctionBuilder<T, "mutation">;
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
  const [defaultRoute = "app"] = Object.keys(tables);
  const builderOf = <Kind extends AppFunction["kind"]>(kind: Kind) =>
    ((options: AnyOptions) => functionOf(kind, options, defaultRoute)) as FunctionBuilder<T, Kind>;
  const { hold, signal } = beginLifetime();
  return {
    signal,
    query: builderOf("query"),
    mutation: builderOf("mutation"),
    define(functions) {
      for (const [name, each] of Object.entries(functions)) checkFunction(name, each);
      return { tables, migrations, functions, hold };
    },
  };
}

type AnyOptions = FunctionOptions<TableTypes, StandardSchemaV1 | undefined, "public", unknown>;

function functionOf(kind: AppFunction["kind"], options: AnyOptions, defaultRoute: string): AppFunction {
  const { args, access = "user", route = defaultRoute, run, ...others } = options;
  const refuse = (why: string) => new TypeError(`Cannot define the ${kind}: ${why}`);
  // A misspelt `access` would otherwise open an internal function to all users.
  const [unknown] = Object.keys(others);
  if (unknown !== undefined)
    throw refuse(`there is no option "${unknown}", only args, access, route and run`);
  if (!ACCESS.includes(access)) throw refuse(`access must be one of ${ACCESS.join(", ")}`);
  if (typeof run !== "function") throw refuse("run must be a function");
  if (args !== undefined && args?.["~standard"]?.version !== 1)
    throw refuse("args must be a Standard Schema, such as z.object({ … })");
  checkKey(route);
  if (route.length > ROUTE_LENGTH_MAX) throw refuse(`route is limited to ${ROUTE_LENGTH_MAX} characters`);
  return { kind, access, route, args, run };
}

function checkFunction(name: string, value: AppFunction | undefined): void {
  const refuse = (why: string) => new TypeError(`Cannot define the function ${JSON.stringify(name)}: ${why}`);
  if (!isFunctionName(name))
    throw refuse("the name is reserved, or is not a letter followed by A-Z, 0-9 and _");
  if (value?.kind !== "query" && value?.kind !== "mutation") throw refuse("it is not a query or a mutation");
}

/** Whether a module's export is the result of `define`. */
export function isApp(value: unknown): value is App {
  const { tables, migrations, functions } = (value ?? {}) as Partial<App>;
  return typeof tables === "object" && Array.isArray(migrations) && typeof functions === "object";
}

/** The handles of the app's tables in one transaction. */
export function tablesIn(tx: TransactionContext, types: TableTypes): Tables<TableTypes> {
  const tables: Record<string, unknown> = {};
  for (const name in types) tables[name] = tx.table(name, types[name] as RowType<Record<string, unknown>>);
  return tables as Tables<TableTypes>;
}

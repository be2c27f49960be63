/**
 * Runs one migration. The app's tables are declared before it, so the new name of a column that it renames
 * is already taken by a column without values. Its `alterTable` replaces that column (AP-30).
 */
import type { AlterOptions, MaybePromise, TableDescription, TransactionContext } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import { offeredInternalsOf } from "@khonsu/core/tables";
import { type Migration, type TableTypes, tablesIn } from "../definition.ts";
import type { CallJobs } from "../execution/call.ts";
import type { Declarations } from "./declarations.ts";

type Alter = (tx: TransactionContext, name: string, options: AlterOptions) => MaybePromise<void>;
type Renaming = readonly [from: string, to: string];

export async function runMigration(
  migration: Migration<TableTypes>,
  tx: TransactionContext,
  declarations: Declarations,
  jobs: CallJobs,
): Promise<void> {
  const alterations: Alteration[] = [];
  const alter: Alter = (...args) => {
    const altering = alterTable(...args, declarations);
    if (!(altering instanceof Promise)) return;
    alterations.push(new Alteration(altering));
    return alterations.at(-1);
  };
  await offeredInternalsOf(tx).withRules?.((rules) => {
    rules.isMigration = true;
  });
  await migration.run({ tables: tablesIn(tx, declarations.types), tx: withAlter(tx, alter), jobs });
  await jobs.finish();
  for (const alteration of alterations) await alteration.finish();
}

/** As with any operation, the commit waits for it, and a failure that nothing has awaited rolls back. */
class Alteration extends Promise<void> {
  readonly #work: Promise<void>;
  #isAwaited = false;

  constructor(work: Promise<void>) {
    super((resolve) => resolve());
    this.#work = work;
    work.catch(() => {});
  }

  // biome-ignore lint/suspicious/noThenProperty: only this method can tell whether the caller awaits it
  override then<A = void, B = never>(
    onResult?: ((value: never) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.#isAwaited = true;
    return this.#work.then(onResult as () => A, onError);
  }

  override finally(onEnd?: (() => void) | null): Promise<void> {
    return this.then().finally(onEnd);
  }

  finish(): Promise<void> {
    return this.#isAwaited ? this.#work.catch(() => {}) : this.#work;
  }
}

function withAlter(tx: TransactionContext, alter: Alter): TransactionContext {
  type Body = (inner: TransactionContext) => unknown;
  const inside = (body: Body) => (inner: TransactionContext) => body(withAlter(inner, alter));
  const replaced = new Map<PropertyKey, unknown>([
    ["alterTable", (name: string, options: AlterOptions) => alter(tx, name, options)],
    ["nested", (body: Body) => tx.nested(inside(body))],
    ["orElse", (first: Body, second: Body) => tx.orElse(inside(first), inside(second))],
  ]);
  return new Proxy(tx, {
    get(_, property) {
      const value: unknown = replaced.get(property) ?? Reflect.get(tx, property);
      return typeof value === "function" ? value.bind(tx) : value;
    },
  });
}

/** The store's own method is tried first, so a change that it accepts keeps its position in call order. */
function alterTable(
  tx: TransactionContext,
  name: string,
  options: AlterOptions,
  declarations: Declarations,
): MaybePromise<void> {
  const proceed = () => (declarations.isLenient ? declarations.declareAgain(tx, name) : undefined);
  const recover = (error: unknown): MaybePromise<void> => {
    const type = declarations.types[name];
    if (type === undefined || codeOf(error) !== "KHONSU_SCHEMA_MISMATCH") throw error;
    const replace = (table: TableDescription | undefined): Promise<void> => {
      const isDeclared = ([, to]: Renaming) => type.schema.fields.some((field) => field.name === to);
      const blocked = blockedRenamings(table, options).filter(isDeclared);
      if (blocked.length === 0) throw error;
      return replaceColumns(tx, name, table!, options, blocked, error).then(proceed);
    };
    const described = tx.describeTable(name);
    return described instanceof Promise ? described.then(replace) : replace(described);
  };
  let altering: MaybePromise<void>;
  try {
    altering = tx.alterTable(name, options);
  } catch (error) {
    return recover(error);
  }
  return altering instanceof Promise ? altering.then(proceed, recover) : proceed();
}

function blockedRenamings(table: TableDescription | undefined, options: AlterOptions): Renaming[] {
  const { drop = [], rename = {} } = options;
  const exists = (column: string) => table?.columns.some(({ name }) => name === column) === true;
  const stays = (column: string) => !drop.includes(column) && !Object.hasOwn(rename, column);
  return Object.entries(rename).filter(([from, to]) => exists(from) && exists(to) && stays(to));
}

/** Drops the columns that have the new names, and moves their indexes to the renamed ones. */
async function replaceColumns(
  tx: TransactionContext,
  name: string,
  table: TableDescription,
  { drop = [], dropIndexes = [], rename = {}, ...others }: AlterOptions,
  blocked: readonly Renaming[],
  refusal: unknown,
): Promise<void> {
  const targets = blocked.map(([, to]) => to);
  const moved = Object.entries(table.indexes).filter(
    ([index, { on }]) => !dropIndexes.includes(index) && on.some((column) => targets.includes(column)),
  );
  const renamed = (column: string) => (Object.hasOwn(rename, column) ? rename[column]! : column);
  const indexes = moved.map(([index, { on, unique }]) => [index, { on: on.map(renamed), unique }]);
  // A migration may catch the error, and must then find the table unchanged.
  await tx.nested(async (inner) => {
    for (const renaming of blocked) await keepValues(inner, name, table, renaming, refusal);
    await inner.alterTable(name, {
      ...others,
      rename,
      drop: [...drop, ...targets],
      dropIndexes: [...dropIndexes, ...moved.map(([index]) => index)],
    });
    const key = table.key.map(renamed);
    await inner.defineTable(name, { key, indexes: Object.fromEntries(indexes), reuseNames: true });
  });
}

/**
 * On a store that has skipped deployments, an earlier migration may have added rows under the new name.
 * @throws `refusal` if a row has values in both columns, since one of them would be lost
 */
async function keepValues(
  tx: TransactionContext,
  name: string,
  { key }: TableDescription,
  [from, to]: Renaming,
  refusal: unknown,
): Promise<void> {
  const column = (await tx.readTable(name))!.getChild(to)!;
  if (column.nullCount === column.length) return;
  const table = tx.table(name);
  for (const row of await table.rows()) {
    if (row[to] === null) continue;
    if (row[from] !== null) throw refusal;
    await table.update(key.length === 1 ? row[key[0]!] : key.map((part) => row[part]), { [from]: row[to] });
  }
}

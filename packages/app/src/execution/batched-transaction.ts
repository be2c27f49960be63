/**
 * The handles that a call gets in a batch (AP-2, AP-3). They pass on the operations whose effect is the same
 * as in a transaction of its own. Every other operation evicts the call, so an operation that is added to the
 * transaction API does not compile here until it has been classified.
 */
import type {
  CommitTimestamp,
  IndexContext,
  MaybePromise,
  MergeOptions,
  Page,
  PageOptions,
  RangeOptions,
  ReadOptions,
  Row,
  RowTableContext,
  RowType,
  Selected,
  TransactionContext,
  Unchecked,
} from "@khonsu/core";
import { offeredInternalsOf, type TransactionInternals, verifyReferences } from "@khonsu/core/tables";
import { guardedHook } from "./call.ts";
import type { CallScope } from "./call-scope.ts";

type AnyRowType = RowType<Row, string, unknown>;
type AnyTable = RowTableContext<Row, never, unknown>;

const EVICTING = [
  // These wait, or concern the transaction as a whole.
  ...(["retry", "orElse", "nested", "savepoint", "rollbackTo", "release", "onRollback"] as const),
  // These would see the versions from before the batch, or outlive the operation that starts them.
  ...(["version", "ensure", "scan"] as const),
  // Only the commit checks these, and by then a later call may have hidden a violation.
  ...([
    "write",
    "delete",
    "append",
    "upsert",
    "update",
    "defineTable",
    "alterTable",
    "describeTable",
  ] as const),
];
type Evicting = (typeof EVICTING)[number];

/** @param name of the function */
export function batchedTransaction(
  tx: TransactionContext,
  scope: CallScope,
  name: string,
): TransactionContext {
  return new BatchedTransaction(tx, scope, name) as unknown as TransactionContext;
}

class BatchedTransaction
  implements
    Record<Exclude<keyof TransactionContext, Evicting>, unknown>,
    Pick<TransactionInternals, "guardOperations" | "verifyReferences">
{
  readonly #tx: TransactionContext;
  readonly #scope: CallScope;
  readonly #name: string;

  constructor(tx: TransactionContext, scope: CallScope, name: string) {
    this.#tx = tx;
    this.#scope = scope;
    this.#name = name;
  }

  table(key: string, type?: AnyRowType, options?: Pick<MergeOptions, "onConflict">): AnyTable {
    if (options?.onConflict !== undefined) this.#scope.evict();
    return new BatchedTable(this.#open().table(key, type), type, this.#scope, this.#tx, key);
  }

  read(key: string): unknown {
    return this.#scope.read(this.#open().read(key));
  }

  readTable(key: string): unknown {
    return this.#scope.read(this.#open().readTable(key));
  }

  has(key: string): unknown {
    return this.#scope.read(this.#open().has(key));
  }

  check(condition: boolean): void {
    if (!condition) this.#scope.evict();
  }

  onCommit(hook: (timestamp: CommitTimestamp) => unknown): void {
    this.#open().onCommit(guardedHook(hook, this.#name, this.#scope.environment));
  }

  guardOperations(check: (() => void) | undefined): void {
    this.#scope.guard = check;
  }

  /** Called once the body has returned. */
  verifyReferences(): MaybePromise<void> {
    const verifying = verifyReferences(this.#open());
    this.#scope.hasReturned = true;
    return this.#scope.read(verifying);
  }

  get id(): never {
    return this.#scope.evict();
  }

  // Each call has a handle, so these are shared by the prototype instead of being fields.
  static {
    for (const name of EVICTING) {
      Object.assign(BatchedTransaction.prototype, {
        [name](this: BatchedTransaction) {
          this.#scope.evict();
        },
      });
    }
  }

  #open(): TransactionContext {
    this.#scope.checkOpen();
    return this.#tx;
  }
}

class BatchedTable implements AnyTable {
  readonly #table: AnyTable;
  readonly #type: AnyRowType | undefined;
  readonly #scope: CallScope;

  readonly #tx: TransactionContext;
  readonly #key: string;

  constructor(
    table: AnyTable,
    type: AnyRowType | undefined,
    scope: CallScope,
    tx: TransactionContext,
    key: string,
  ) {
    this.#tx = tx;
    this.#key = key;
    this.#table = table;
    this.#type = type;
    this.#scope = scope;
  }

  get<C extends string = never>(
    key: unknown,
    options?: ReadOptions<C>,
  ): MaybePromise<Selected<Row, C> | undefined> {
    return this.#scope.read(this.#open().get(key, options));
  }

  rows(): MaybePromise<Iterable<Row>> {
    return this.#scope.read(this.#open().rows());
  }

  page<_, C extends string = never>(
    options?: PageOptions<Unchecked, C>,
  ): MaybePromise<Page<Selected<Row, C>>> {
    return this.#scope.read(this.#open().page(options));
  }

  count(range?: RangeOptions): MaybePromise<number> {
    return this.#scope.read(this.#open().count(range));
  }

  insert(row: Row): MaybePromise<void> {
    return this.#scope.write(this.#openFor(row).insert(row));
  }

  update(key: unknown, changes: Row): MaybePromise<boolean> {
    return this.#scope.write(this.#openFor(changes).update(key, changes));
  }

  delete(key: unknown): MaybePromise<void> {
    return this.#scope.write(this.#open().delete(key));
  }

  deleteRange(range: RangeOptions): MaybePromise<number> {
    return this.#scope.write(this.#open().deleteRange(range));
  }

  /**
   * The store checks the unique values of an upsert only at the commit, but those of an update and an insert
   * at once. So this updates the row, or else inserts it. If that fails, the call's own commit has to decide,
   * because the call may still remove the duplicate.
   */
  upsert(row: Row): void {
    const table = this.#openFor(row);
    const scope = this.#scope;
    const type = this.#type ?? scope.evict();
    try {
      const parts = type.keyColumns.map((name) => row[name]);
      const changes = { ...row };
      for (const { name } of type.schema.fields) {
        const value = row[name];
        changes[name] = value === undefined && !this.#hasDefault(name) ? null : value;
      }
      if (parts.includes(undefined)) return void scope.write(table.insert(row));
      const updating = table.update(type.isKeyArray ? parts : parts[0], changes);
      if (updating === false) table.insert(row);
      if (typeof updating === "boolean") return;
      // The insert keeps its position among the call's operations only if it is queued now.
      const both = Promise.allSettled([updating, table.insert(row)]).then(([updated, inserted]) => {
        const isWritten =
          updated.status === "fulfilled" && (updated.value || inserted.status === "fulfilled");
        if (!isWritten) scope.evictLater();
      });
      scope.write(both);
    } catch {
      scope.evict();
    }
  }

  /** An upsert that omits such a column keeps its value. */
  #hasDefault(name: string): boolean {
    const rules = [this.#type!.rules, offeredInternalsOf(this.#tx).knownRules?.(this.#key)];
    return rules.some((each) => each?.defaults.some(({ column }) => column === name));
  }

  by(name: string): IndexContext<Row> {
    const scope = this.#scope;
    const index = () => this.#open().by(name);
    return {
      get: (value, options) => scope.read(index().get(value, options)),
      page: (options) => scope.read(index().page(options)),
      count: (range) => scope.read(index().count(range)),
      delete: (range) => scope.write(index().delete(range)),
    };
  }

  #open(): AnyTable {
    this.#scope.checkOpen();
    return this.#table;
  }

  #openFor(row: Row): AnyTable {
    for (const name in row) this.#scope.writtenBytes += sizeOf(row[name]);
    return this.#open();
  }
}

function sizeOf(value: unknown): number {
  if (typeof value === "string") return value.length;
  if (ArrayBuffer.isView(value)) return value.byteLength;
  return Array.isArray(value) ? 8 * value.length : 8;
}

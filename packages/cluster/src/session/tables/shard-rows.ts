/** The reads and writes of one table by a transaction on a cluster, for `AsyncTable`. */
import {
  type Define,
  definitionOf,
  encodeQuery,
  entryReader,
  exactRowOf,
  type FoundRow,
  foundRowOf,
  type IndexQuery,
  type IndexRange,
  isSameKeyName,
  rangeRead,
  type Selection,
  type SomeRowType,
  selectionIn,
  type TableAccess,
  type TableMetadata,
  tableBy,
  withDefinition,
} from "@khonsu/core/tables";
import {
  type ChangedRow,
  type ConflictPolicy,
  DELETED,
  RowsOperation,
  type RowWrite,
} from "@khonsu/core/transactions";
import {
  concatWidening,
  findRows,
  type KeyValue,
  keysIn,
  type Rows,
  type StoredValue,
} from "@khonsu/core/values";
import type { ClusterState } from "../cluster-state.ts";
import {
  changeRows,
  emptyTableOf,
  knownOwnHead,
  ownHead,
  ownValue,
  prepareDefinition,
} from "./own-tables.ts";

export class ShardRows implements TableAccess {
  readonly #state: ClusterState;
  readonly #name: string;
  readonly #policy: ConflictPolicy;

  constructor(state: ClusterState, name: string, policy: ConflictPolicy) {
    this.#state = state;
    this.#name = name;
    this.#policy = policy;
  }

  get defaultKey(): string | undefined {
    return this.#policy.keyColumn;
  }

  head(): Promise<TableMetadata | undefined> {
    return ownHead(this.#state, this.#name);
  }

  knownHead(): TableMetadata | undefined {
    return knownOwnHead(this.#state, this.#name);
  }

  async find(type: SomeRowType, key: KeyValue): Promise<FoundRow | undefined> {
    const written = this.#state.writes.get(this.#name);
    const intent = written?.intent;
    if (intent === undefined || intent.kind === "ensure") return this.#findCommitted(type, key);
    if (intent.kind === "rows" && isSameKeyName(intent.rows.keyColumn, type.keyColumn)) {
      const own = intent.rows.readBack(key);
      if (own === undefined) return this.#findCommitted(type, key);
      if (own === DELETED || intent.rows.hasSchema(type.schema)) return ownRow(type, own);
    }
    const last = intent.kind === "merge" ? intent.steps.at(-1) : undefined;
    if (
      intent.kind !== "merge" ||
      !(last instanceof RowsOperation) ||
      !last.continuesWith(type.keyColumn, type.schema)
    ) {
      return exactRowOf(await this.readAll(), this.#name, type, key);
    }
    // Merging the last step for each read would be quadratic in its changes.
    written!.isReadBack = true;
    const own = last.readBack(key);
    const before = await this.#state.applied({ kind: "merge", steps: intent.steps.slice(0, -1) }, this.#name);
    return own === undefined ? exactRowOf(before, this.#name, type, key) : ownRow(type, own);
  }

  async prefetch({ keyColumn }: SomeRowType, key: KeyValue): Promise<void> {
    const intent = this.#state.writes.get(this.#name)?.intent;
    const isNeeded = intent === undefined || (intent.kind === "rows" && intent.rows.find(key) === undefined);
    // Under read committed each read is a new request.
    if (!isNeeded || this.#state.isolation === "read-committed") return;
    await this.#state.committedRow(this.#name, keyColumn, key).catch(() => {});
  }

  readAll(): Promise<StoredValue | undefined> {
    return this.#state.value(this.#name);
  }

  async select(keyColumn: string, query: IndexQuery): Promise<Selection | undefined> {
    const found = await this.#selectAtShard(query);
    if (found !== undefined) return found;
    const table = await this.#wholeTable(keyColumn);
    return table && selectionIn(table, query, this.#name);
  }

  async count(keyColumn: string, range: IndexRange): Promise<number> {
    const query = { ...range, isReverse: false, limit: Number.POSITIVE_INFINITY };
    const head = this.#state.writes.get(this.#name) === undefined ? await this.#declaredHead() : undefined;
    const found = head && (await this.#state.tables.range(this.#name, head.keyColumn!, query, true));
    if (found === undefined) return (await this.select(keyColumn, query))?.rows.numRows ?? 0;
    this.#state.reads.rows.addQuery(this.#name, head!.keyColumn!, encodeQuery(query));
    return found.count;
  }

  async declare(change: Define): Promise<void> {
    (await prepareDefinition(this.#state, this.#name, change))();
  }

  write({ keyColumn, schema }: SomeRowType, writes: readonly RowWrite[]): void {
    changeRows(this.#state, this.#name, keyColumn, schema, writes, this.#policy);
  }

  async #findCommitted(type: SomeRowType, key: KeyValue): Promise<FoundRow | undefined> {
    const seen = await this.#state.committedRow(this.#name, type.keyColumn, key);
    if (seen === undefined)
      return exactRowOf((await this.#state.committed(this.#name)).value, this.#name, type, key);
    if (seen.found === undefined) return undefined;
    const binding = type.bind(seen.found.schema);
    return seen.found.numRows === 0 ? undefined : foundRowOf(binding, { source: seen.found, row: 0 });
  }

  async #declaredHead(): Promise<TableMetadata | undefined> {
    const head = await this.#state.tables.head(this.#name);
    return head?.definition === undefined ? undefined : head;
  }

  /**
   * The shard's rows in the range, merged with the transaction's own row-level changes. Undefined if the
   * whole table has to be read: it is not declared, or the transaction has written it in another way.
   */
  async #selectAtShard(query: IndexQuery): Promise<Selection | undefined> {
    const [state, name] = [this.#state, this.#name];
    const intent = state.writes.get(name)?.intent;
    const own = intent?.kind === "rows" ? intent.rows : undefined;
    const head =
      intent === undefined || intent.kind === "ensure" || own ? await this.#declaredHead() : undefined;
    if (head === undefined) return undefined;
    const keyColumn = head.keyColumn!;
    const mine = own && ownRows(own, head, name);
    if (own !== undefined && mine === undefined) return undefined;
    // Each of the transaction's changes can remove one of the shard's rows from the range.
    const limit = query.limit + (own?.effective().length ?? 0);
    const found = await state.tables.range(name, keyColumn, { ...query, limit }, false);
    if (found === undefined) return undefined;
    if (found.head !== head) return this.#selectAtShard(query);
    let { rows } = found;
    if (mine !== undefined) {
      const kept = keysIn(rows, keyColumn, name).filter((key) => own!.find(key!) === undefined);
      const both = concatWidening([
        findRows(rows, kept as KeyValue[], keyColumn, name),
        mine.select(query, name),
      ]);
      rows = withDefinition(both, head.definition!, name).select(query, name);
    }
    const selection = { rows, keyColumn, definition: head.definition };
    if (query.limit === 0) return selection;
    const isFull = rows.numRows === query.limit;
    const end = isFull ? entryReader(rows, selection, query.index, name)(query.limit - 1) : undefined;
    state.reads.rows.addQuery(name, keyColumn, encodeQuery({ ...query, ...rangeRead(query, end) }));
    for (const key of keysIn(rows, keyColumn, name) as KeyValue[]) {
      if (own?.readBack(key) !== undefined || state.isolation !== "read-committed") continue;
      // A later write of the row is based on this read (RW-11).
      state.reads.rows.add(name, keyColumn, key, { version: found.version, found: undefined });
    }
    return selection;
  }

  /** The table with the transaction's own writes. All of it counts as read. */
  async #wholeTable(keyColumn: string): Promise<Rows | undefined> {
    const [state, name] = [this.#state, this.#name];
    const written = state.writes.get(name);
    const last = written?.intent.kind === "merge" ? written.intent.steps.at(-1) : undefined;
    let value: StoredValue | undefined;
    if (written?.intent.kind === "merge" && last instanceof RowsOperation) {
      written.isReadBack = true;
      value = last.viewOver(
        await state.applied({ kind: "merge", steps: written.intent.steps.slice(0, -1) }, name),
      );
    } else {
      value = await this.readAll();
      if (written?.intent.kind === "put") value = ownValue(state, name, value!);
      else if (definitionOf(value) === undefined && state.tables.known(name)?.definition !== undefined)
        value = await state.tables.declared(name, value);
    }
    return value && (definitionOf(value) === undefined ? tableBy(value, keyColumn, name) : (value as Rows));
  }
}

function ownRow(type: SomeRowType, row: ChangedRow): FoundRow | undefined {
  return row === DELETED ? undefined : foundRowOf(type.bind(type.schema), row);
}

/** The rows that the transaction has put, as a table. Undefined if they lack columns of the table. */
function ownRows(own: RowsOperation, head: TableMetadata, name: string): Rows | undefined {
  const hasAllColumns = head.schema.fields.every((field) =>
    own.schema.fields.some((each) => each.name === field.name),
  );
  return hasAllColumns && own.keyColumn === head.keyColumn
    ? (own.viewOver(emptyTableOf(head, name)) as Rows)
    : undefined;
}

/** The rows of one table by their keys, as `tx.table` of a transaction on a cluster gives them. */
import type { RowType } from "@khonsu/core";
import {
  AsyncTable,
  ChangedRow,
  type ConflictPolicy,
  DELETED,
  exactRowOf,
  RowChange,
  RowsOperation,
  type RowWrite,
  type TableAccess,
} from "@khonsu/core/transactions";
import type { KeyValue, StoredValue } from "@khonsu/core/values";
import type { Schema } from "apache-arrow";
import type { ClusterState } from "./cluster-state.ts";
import { withChanges } from "./write-buffer.ts";

export class ClusterTable<R extends object, K extends keyof R & string> extends AsyncTable<R, K> {
  /** @internal */
  constructor(state: ClusterState, scope: number, name: string, type: RowType<R, K>, policy: ConflictPolicy) {
    super(state, scope, type, new ShardRows(state, name, type, policy));
  }
}

class ShardRows<R extends object> implements TableAccess {
  readonly #state: ClusterState;
  readonly #name: string;
  readonly #type: RowType<R>;
  readonly #policy: ConflictPolicy;

  constructor(state: ClusterState, name: string, type: RowType<R>, policy: ConflictPolicy) {
    this.#state = state;
    this.#name = name;
    this.#type = type;
    this.#policy = policy;
  }

  async find(key: KeyValue): Promise<ChangedRow | undefined> {
    const { format, keyColumn } = this.#type;
    const written = this.#state.writes.get(this.#name);
    const intent = written?.intent;
    if (intent === undefined || intent.kind === "ensure") return this.#findCommitted(key);
    if (intent.kind === "rows" && intent.rows.keyColumn === keyColumn) {
      const own = intent.rows.readBack(key, format);
      return own === undefined ? this.#findCommitted(key) : unlessDeleted(own);
    }
    const last = intent.kind === "merge" ? intent.steps.at(-1) : undefined;
    if (intent.kind !== "merge" || !(last instanceof RowsOperation) || last.keyColumn !== keyColumn) {
      return this.#findIn(await this.readAll(), key);
    }
    // Merging the last step for each read would cost the square of its changes.
    written!.isReadBack = true;
    const own = last.readBack(key, format);
    const before = await this.#state.applied({ kind: "merge", steps: intent.steps.slice(0, -1) }, this.#name);
    return own === undefined ? this.#findIn(before, key) : unlessDeleted(own);
  }

  async prefetch(key: KeyValue): Promise<void> {
    const intent = this.#state.writes.get(this.#name)?.intent;
    const isNeeded = intent === undefined || (intent.kind === "rows" && intent.rows.find(key) === undefined);
    // Under read committed each read is a new request.
    if (!isNeeded || this.#state.isolation === "read-committed") return;
    await this.#state.committedRow(this.#name, this.#type.keyColumn, key).catch(() => {});
  }

  readAll(): Promise<StoredValue | undefined> {
    return this.#state.value(this.#name);
  }

  write(write: RowWrite): void {
    changeRows(this.#state, this.#name, this.#type.keyColumn, this.#type.schema, [write], this.#policy);
  }

  async #findCommitted(key: KeyValue): Promise<ChangedRow | undefined> {
    const seen = await this.#state.committedRow(this.#name, this.#type.keyColumn, key);
    if (seen === undefined) return this.#findIn((await this.#state.committed(this.#name)).value, key);
    if (seen.found === undefined) return undefined;
    const { format } = this.#type;
    format.checkSchema(seen.found.schema);
    if (seen.found.numRows === 0) return undefined;
    const plain = this.#type.row(seen.found) as Record<string, unknown>;
    return format.isExact(plain) ? new ChangedRow(key, plain, -1) : new ChangedRow(key, seen.found, 0);
  }

  #findIn(value: StoredValue | undefined, key: KeyValue): ChangedRow | undefined {
    return exactRowOf(value, this.#name, this.#type, key);
  }
}

/** Adds writes of single rows to the transaction, each with its own baseline under read committed. */
export function changeRows(
  state: ClusterState,
  table: string,
  keyColumn: string,
  schema: Schema,
  writes: readonly RowWrite[],
  policy: ConflictPolicy,
): void {
  const former = state.writes.get(table)?.intent;
  const own = former?.kind === "rows" && former.rows.keyColumn === keyColumn ? former.rows : undefined;
  const changes = writes.map((write) => {
    const { key } = write;
    const baselines =
      key === null ? undefined : (own?.find(key)?.baselines ?? state.rowBaseline(table, keyColumn, key));
    return new RowChange(write, policy, baselines);
  });
  state.setWrite(table, withChanges(former, table, keyColumn, schema, changes), policy);
}

function unlessDeleted(row: ChangedRow): ChangedRow | undefined {
  return row === DELETED ? undefined : row;
}

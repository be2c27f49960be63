/**
 * The columns that the engine has. A column is handed over when a statement needs it, and is kept for the
 * next one as long as its rows are the same and there is room.
 */
import { buildColumn, columnReaders, toText } from "@khonsu/files/values";
import { type Data, Field, makeData, RecordBatch, Schema, Struct, Utf8 } from "apache-arrow";
import { batchBytes } from "../engine/arrow-stream.ts";
import type { Engine } from "../engine/engine.ts";
import type { Column } from "./columns.ts";
import { type BatchLayout, layoutOf, runsOf } from "./shared-rows.ts";
import type { TableValue } from "./table-value.ts";

/** Rows are handed over in pieces of about this size. */
const PIECE_BYTES = 2 ** 24;
/** With more parts, or a larger share of changed rows, a table is handed over again. */
const RUNS_MAX = 32;
const CHANGED_SHARE = 0.25;

interface Entry {
  readonly identity: string | undefined;
  readonly rows: number;
  readonly key: string | undefined;
  /** Empty unless the rows are those of one key. */
  readonly layout: readonly BatchLayout[];
  /** The last version that was read as these rows with changes. */
  followedBy?: string | undefined;
  /** The table of the engine; undefined as long as it has no column. */
  table: string | undefined;
  readonly columns: Set<number>;
  /** Tables that `table` has replaced. Statements that are in progress may read them. */
  readonly replaced: string[];
  bytes: number;
  uses: number;
  /** Columns are handed over one after the other. */
  ready: Promise<void>;
}

/** A table that stays as it is until it is released. */
export interface Lease {
  /** What stands after FROM. */
  readonly source: string;
  readonly columns: ReadonlySet<number>;
  release(): void;
}

export class TableCache {
  readonly #engine: Engine;
  readonly #bytesMax: number;
  /** In the order of their last use. */
  readonly #entries = new Map<string, Entry>();
  #tables = 0;
  #bytes = 0;

  constructor(engine: Engine, bytesMax: number) {
    this.#engine = engine;
    this.#bytesMax = bytesMax;
  }

  /** @param wanted the positions of the columns that the statement needs */
  async lease(value: TableValue, columns: readonly Column[], wanted: readonly number[]): Promise<Lease> {
    return (
      (await this.#follow(value, columns, wanted)) ??
      this.#lease(this.#entryOf(value), value, columns, wanted)
    );
  }

  /** The value as parts of an earlier version that the engine has, and the changed chunks (SQ-7). */
  async #follow(
    value: TableValue,
    columns: readonly Column[],
    wanted: readonly number[],
  ): Promise<Lease | undefined> {
    const { identity, key } = value;
    if (key === undefined || wanted.length === 0 || (identity !== undefined && this.#entries.has(identity)))
      return undefined;
    const base = [...this.#entries.values()].findLast((entry) => entry.key === key);
    if (base === undefined || !wanted.every((i) => base.columns.has(i))) return undefined;
    // A version that is read again gets a copy of its own, which is faster to scan.
    if (identity !== undefined && base.followedBy === identity) return undefined;
    const { runs, changed } = runsOf(base.layout, value.batches, wanted);
    const changedRows = changed.reduce((sum, batch) => sum + batch.numRows, 0);
    if (changed.length === 0 || runs.length > RUNS_MAX || changedRows > base.rows * CHANGED_SHARE)
      return undefined;
    base.followedBy = identity;
    const old = await this.#lease(base, value, columns, []);
    const changes = { schema: value.schema, batches: changed, identity: undefined };
    const patch = await this.#lease(this.#entryOf(changes), changes, columns, wanted).catch(
      (error: unknown) => {
        old.release();
        throw error;
      },
    );
    let position = 0;
    const parts = runs.map(({ isShared, start, rows }) => {
      const list = [`p.rowid + ${position - start} AS rowid`, ...wanted.map((i) => `c${i}`)].join(", ");
      position += rows;
      return `SELECT ${list} FROM ${(isShared ? old : patch).source} AS p WHERE p.rowid BETWEEN ${start} AND ${start + rows - 1}`;
    });
    const release = () => {
      patch.release();
      old.release();
    };
    return { source: `(${parts.join(" UNION ALL ")})`, columns: new Set(wanted), release };
  }

  async #lease(
    entry: Entry,
    value: TableValue,
    columns: readonly Column[],
    wanted: readonly number[],
  ): Promise<Lease> {
    entry.uses++;
    const missing = () => wanted.filter((column) => !entry.columns.has(column));
    entry.ready = entry.ready.catch(() => {}).then(() => this.#load(entry, value, columns, missing()));
    const release = () => {
      entry.uses--;
      this.#shrink(entry);
    };
    try {
      await entry.ready;
    } catch (error) {
      release();
      throw error;
    }
    const source =
      entry.table === undefined ? `range(${entry.rows}) AS rows(rowid)` : this.#path(entry.table);
    return { source, columns: new Set(entry.columns), release };
  }

  #entryOf({ identity, key, batches }: TableValue): Entry {
    const known = identity === undefined ? undefined : this.#entries.get(identity);
    if (identity !== undefined) this.#entries.delete(identity);
    const rows = batches.reduce((sum, batch) => sum + batch.numRows, 0);
    const entry = known ?? {
      identity,
      key,
      layout: key === undefined || identity === undefined ? [] : batches.map(layoutOf),
      rows,
      table: undefined,
      columns: new Set(),
      replaced: [],
      bytes: 0,
      uses: 0,
      ready: Promise.resolve(),
    };
    if (identity !== undefined) this.#entries.set(identity, entry);
    return entry;
  }

  async #load(
    entry: Entry,
    value: TableValue,
    columns: readonly Column[],
    missing: readonly number[],
  ): Promise<void> {
    if (missing.length === 0) return;
    const table = `t${++this.#tables}`;
    const definitions = missing.map((i) => `c${i} ${columns[i]!.type}`);
    await this.#exec(`CREATE TABLE ${this.#path(table)} (${definitions.join(", ")})`);
    let bytes = 0;
    try {
      for (const batch of value.batches)
        for (const piece of piecesOf(selected(batch, columns, missing))) {
          bytes += piece.data.byteLength;
          await this.#engine.ask("load", { table, rows: batchBytes(piece) });
        }
      if (entry.table === undefined) entry.table = table;
      else await this.#merge(entry, table);
    } catch (error) {
      this.#drop(table);
      throw error;
    }
    for (const column of missing) entry.columns.add(column);
    entry.bytes += bytes;
    this.#bytes += bytes;
  }

  /** Puts new columns beside those that are there. */
  async #merge(entry: Entry, more: string): Promise<void> {
    const merged = `t${++this.#tables}`;
    const [a, b] = [this.#path(entry.table!), this.#path(more)];
    await this.#exec(
      `CREATE TABLE ${this.#path(merged)} AS SELECT * FROM ${a} POSITIONAL JOIN ${b}; DROP TABLE ${b}`,
    );
    entry.replaced.push(entry.table!);
    entry.table = merged;
  }

  /** Drops what is not in use, the oldest first, until the rest has room. */
  #shrink(released: Entry): void {
    if (released.uses === 0) for (const table of released.replaced.splice(0)) this.#drop(table);
    if (released.identity === undefined && released.uses === 0) this.#forget(released);
    for (const [identity, entry] of this.#entries) {
      if (this.#bytes <= this.#bytesMax) return;
      if (entry.uses > 0) continue;
      this.#entries.delete(identity);
      this.#forget(entry);
    }
  }

  #forget(entry: Entry): void {
    this.#bytes -= entry.bytes;
    if (entry.table !== undefined) this.#drop(entry.table);
  }

  #drop(table: string): void {
    // If the engine has ended, the table has gone with it.
    this.#exec(`DROP TABLE ${this.#path(table)}`).catch(() => {});
  }

  #path(table: string): string {
    return `${this.#engine.catalog}.main.${table}`;
  }

  async #exec(sql: string): Promise<void> {
    await this.#engine.ask("exec", { sql });
  }
}

/** The columns at these positions, under the names that the engine's tables have. */
function selected(batch: RecordBatch, columns: readonly Column[], positions: readonly number[]): RecordBatch {
  const children = positions.map((i) => (columns[i]!.isText ? textOf(batch, i) : batch.data.children[i]!));
  const fields = positions.map((i, at) => new Field(`c${i}`, children[at]!.type, true));
  const schema = new Schema(fields);
  return new RecordBatch(
    schema,
    makeData({ type: new Struct(fields), length: batch.numRows, nullCount: 0, children }),
  );
}

function textOf(batch: RecordBatch, column: number): Data {
  const read = columnReaders(batch)[column]!;
  const texts = Array.from({ length: batch.numRows }, (_, row) => toText(read(row)));
  return buildColumn(new Field("text", new Utf8(), true), texts);
}

function* piecesOf(batch: RecordBatch): Generator<RecordBatch> {
  const count = Math.ceil(batch.data.byteLength / PIECE_BYTES);
  const rows = Math.ceil(batch.numRows / Math.max(count, 1));
  for (let start = 0; start < batch.numRows; start += rows) yield batch.slice(start, start + rows);
}

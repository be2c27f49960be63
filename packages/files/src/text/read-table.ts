/**
 * Reads a text file as RecordBatches. It reads the file twice: first to find types that fit all cells, then
 * to convert the values. If the bytes can be read only once, the types come from the first rows, and a later
 * cell that does not fit is an error.
 */

import { DataType, type RecordBatch, Schema, Type } from "@khonsu/core/apache-arrow";
import { uncheckedBatch } from "@khonsu/core/internal";
import { unescapedNote } from "../csv/formulas.ts";
import { FileError } from "../file-error.ts";
import type { ColumnBuilder } from "./column-builder.ts";
import type { ColumnPlan } from "./column-plan.ts";
import { checkUtf8, toUtf8 } from "./encoding.ts";
import { FixedColumn } from "./fixed-column.ts";
import type { FindLayout, Layout } from "./layout.ts";
import { PlainColumn } from "./plain-column.ts";
import { planColumns } from "./plan-columns.ts";
import { Replay } from "./replay.ts";
import { RowFault } from "./row-fault.ts";
import { RowLines } from "./row-lines.ts";
import { scanBlocks } from "./scanner.ts";
import { TextColumn } from "./text-column.ts";
import type { TextOptions, TextSource } from "./text-options.ts";

interface Findings {
  readonly layout: Layout;
  /** The number of rows, if all were examined. */
  readonly rows: number | undefined;
}

const START_BYTES = 256 * 1024;
const ROWS = 65_536;
/** How many bytes that can be read only once are kept in memory to find their types. */
const HELD_BYTES_MAX = 64 * 1024 * 1024;

/**
 * @param name the file's name in messages
 * @returns at least one batch, which may be empty
 * @throws FileError `KHONSU_FILE_INVALID` with the line
 */
export async function* readTable(
  source: TextSource,
  name: string,
  options: TextOptions,
  findLayout: FindLayout,
): AsyncGenerator<RecordBatch, void, undefined> {
  await using text = new TextFile(source, name);
  await text.examine(options, findLayout);
  yield* text.batches(options);
}

/** The two passes over a file. Between them, the findings of several files can be joined. */
export class TextFile implements AsyncDisposable {
  readonly #name: string;
  readonly #replay: Replay | undefined;
  readonly #open: () => AsyncIterable<Uint8Array>;
  #found: Findings | undefined;

  constructor(source: TextSource, name: string) {
    const replay = typeof source === "function" ? undefined : new Replay(source);
    this.#name = name;
    this.#replay = replay;
    this.#open = replay === undefined ? (source as () => AsyncIterable<Uint8Array>) : () => replay.open();
  }

  /** @throws FileError `KHONSU_FILE_INVALID` with the line */
  async examine(options: TextOptions, findLayout: FindLayout): Promise<Layout> {
    let first: RowFault | undefined;
    for (let find: FindLayout | undefined = findLayout; find !== undefined;) {
      let layout: Layout | undefined;
      try {
        const bytes = toUtf8(this.#open(), options.encoding);
        const { start, isWhole, all } = await beginningOf(bytes);
        try {
          layout = find(start, isWhole);
          checkUtf8(start.subarray(0, layout.from), 1);
          this.#found = { layout, rows: await this.#look(all, layout, options) };
          return layout;
        } finally {
          await bytes.return();
        }
      } catch (error) {
        if (!(error instanceof RowFault)) throw error;
        first ??= error;
        find = layout?.fallback;
      }
    }
    throw this.#failure(first!);
  }

  /**
   * The second pass, which can be made once.
   *
   * @param options may have another schema than those of `examine`
   * @throws FileError `KHONSU_FILE_INVALID` with the line
   */
  async *batches(options: TextOptions): AsyncGenerator<RecordBatch, void, undefined> {
    const found = this.#found!;
    const plans = this.#explained(() => planColumns(found.layout, options, found.rows !== undefined));
    this.#replay?.release();
    try {
      let before = 0;
      const bytes = toUtf8(this.#open(), options.encoding);
      for await (const { batch, lines } of convert(bytes, found, plans, options)) {
        const first = before + 1;
        options.onLocations?.(
          (row) => this.#locationOf(lines.lineOf(row)) + (lines.isShared(row) ? `, row ${first + row}` : ""),
        );
        before += batch.numRows;
        yield batch;
      }
    } catch (error) {
      if (!(error instanceof RowFault)) throw error;
      const isGuess =
        found.rows === undefined && options.schema === undefined && error.message.startsWith("column");
      const hint =
        "the types were inferred from the first rows, since the input can be read only once: use --schema";
      throw this.#failure(isGuess ? new RowFault(error.line, `${error.message} (${hint})`) : error);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#replay?.close();
  }

  /** @returns the number of rows, if all were examined */
  async #look(
    bytes: AsyncIterable<Uint8Array>,
    layout: Layout,
    options: TextOptions,
  ): Promise<number | undefined> {
    const perBatch = options.rowsPerBatch ?? ROWS;
    const enough = Math.max(options.inferRows ?? ROWS, perBatch);
    let rows = 0;
    for await (const cells of scanBlocks(bytes, layout.newScanner(), layout)) {
      layout.check(cells);
      layout.look(cells);
      rows += cells.rows;
      // A single batch needs the number of all rows, so all of them are counted here.
      if (perBatch === Number.MAX_SAFE_INTEGER) continue;
      if (this.#replay !== undefined && (rows >= enough || this.#replay.heldBytes > HELD_BYTES_MAX))
        return undefined;
      // With given types, JSON is unambiguous once all columns have appeared. In CSV, any row may reveal the
      // format of numbers and dates.
      if (!layout.isRectangular && options.schema?.fields.length === layout.names.length) return undefined;
    }
    return rows;
  }

  #explained<T>(run: () => T): T {
    try {
      return run();
    } catch (error) {
      throw error instanceof RowFault ? this.#failure(error) : error;
    }
  }

  #failure(fault: RowFault): FileError {
    const message = `Cannot read ${this.#locationOf(fault.line)}: ${fault.message}`;
    return new FileError("KHONSU_FILE_INVALID", message, fault);
  }

  #locationOf(line: number): string {
    return line > 0 ? `${this.#name}, line ${line}` : this.#name;
  }
}

/** Reads the first bytes, and returns them together with a stream that still begins with them. */
async function beginningOf(source: AsyncIterable<Uint8Array>) {
  const iterator = source[Symbol.asyncIterator]();
  const pieces: Uint8Array[] = [];
  let length = 0;
  let isWhole = false;
  while (length < START_BYTES && !isWhole) {
    const next = await iterator.next();
    if (next.done) isWhole = true;
    else {
      pieces.push(next.value);
      length += next.value.length;
    }
  }
  async function* all(): AsyncGenerator<Uint8Array> {
    try {
      yield* pieces;
      for (let next = await iterator.next(); !next.done; next = await iterator.next()) yield next.value;
    } finally {
      await iterator.return?.();
    }
  }
  return { start: Buffer.concat(pieces), isWhole, all: all() };
}

async function* convert(
  source: AsyncIterable<Uint8Array>,
  { layout, rows }: Findings,
  plans: readonly ColumnPlan[],
  { rowsPerBatch = ROWS, onLocations, onNote }: TextOptions,
): AsyncGenerator<{ readonly batch: RecordBatch; readonly lines: RowLines }> {
  const schema = new Schema(plans.map(({ field }) => field));
  let done = 0;
  let columns: readonly ColumnBuilder[] = [];
  let lines = new RowLines();
  let gathered = 0;
  let size = 0;
  const begin = () => {
    size = rows === undefined ? rowsPerBatch : Math.min(rowsPerBatch, rows - done);
    columns = plans.map((plan) => newColumn(plan, size));
    lines = new RowLines();
    gathered = 0;
  };
  const finish = () => {
    const children = columns.map((column) => column.finish());
    done += gathered;
    return { batch: uncheckedBatch(schema, children, gathered), lines };
  };
  begin();
  const scanner = layout.newScanner();
  let unescaped = layout.unescapedNames ?? 0;
  for await (const cells of scanBlocks(source, scanner, layout)) {
    layout.check(cells);
    unescaped += layout.unescape?.(cells) ?? 0;
    const isDense = layout.isRectangular && scanner.line - cells.line === cells.rows;
    for (let from = 0; from < cells.rows;) {
      if (size === 0) throw new RowFault(cells.lineOf(from), "the file grew while it was read");
      const to = Math.min(cells.rows, from + size - gathered);
      for (const column of columns) column.add(cells, from, to);
      if (onLocations !== undefined) lines.add(cells, from, to, isDense);
      gathered += to - from;
      from = to;
      if (gathered < size || (from === cells.rows && done + gathered === rows)) continue;
      yield finish();
      begin();
    }
  }
  if (rows !== undefined && done + gathered < rows)
    throw new RowFault(0, "the file shrank while it was read");
  if (unescaped > 0) onNote?.(unescapedNote(unescaped));
  if (gathered > 0 || done === 0) yield finish();
}

const FIXED = new Set([
  Type.Bool,
  Type.Int,
  Type.Float,
  Type.Decimal,
  Type.Date,
  Type.Time,
  Type.Timestamp,
  Type.Duration,
]);

/**
 * Chooses the builder for a column by its type.
 *
 * @param capacity the maximum number of rows
 */
export function newColumn(plan: ColumnPlan, capacity: number): ColumnBuilder {
  const { type } = plan.field;
  if (DataType.isUtf8(type) || DataType.isLargeUtf8(type)) return new TextColumn(plan, capacity);
  return FIXED.has(type.typeId) ? new FixedColumn(plan, capacity) : new PlainColumn(plan, capacity);
}

/** Reads JSON as RecordBatches. The file has one object per line or a list of objects. */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { Cells } from "../text/cells.ts";
import type { Judgement } from "../text/column-plan.ts";
import type { FindLayout, Layout, Pool } from "../text/layout.ts";
import { readTable } from "../text/read-table.ts";
import { RowFault } from "../text/row-fault.ts";
import { type TextOptions, type TextSource, wantedNames } from "../text/text-options.ts";
import { ambiguityIn, matchNames } from "../values/column-names.ts";
import { JsonScanner } from "./json-scanner.ts";
import { JsonTypes } from "./json-types.ts";

/**
 * @param name the file's name in messages
 * @returns at least one batch, which may be empty
 * @throws FileError `KHONSU_FILE_INVALID` with the line
 */
export function readJson(
  source: TextSource,
  name: string,
  options: TextOptions = {},
): AsyncGenerator<RecordBatch, void, undefined> {
  return readTable(source, name, options, jsonLayout(options));
}

export function jsonLayout(options: TextOptions): FindLayout {
  return () => new JsonLayout(options);
}

/**
 * Converts JSON rows in memory to one batch.
 *
 * @throws FileError `KHONSU_FILE_INVALID`, whose cause describes the problem without its location
 */
export async function jsonRows(text: string, options: TextOptions = {}): Promise<RecordBatch> {
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(text);
  }
  const batches = readJson(() => bytes(), "the rows", { ...options, rowsPerBatch: Number.MAX_SAFE_INTEGER });
  for await (const batch of batches) return batch;
  throw new Error("a file has at least one batch");
}

class JsonLayout implements Layout {
  readonly isRectangular = false;
  readonly from = 0;
  readonly line = 1;
  readonly headerLine = 0;
  /** Scanners add to the names. The columns keep their positions when the file is read a second time. */
  readonly #found: string[] = [];
  #names: readonly string[] = [];
  #isShared = false;
  readonly #options: TextOptions;
  /** The allowed names; undefined if every name is allowed. */
  #known: ReadonlySet<string> | undefined;
  readonly #columns: JsonTypes[] = [];

  constructor(options: TextOptions) {
    this.#options = options;
    if (options.schema !== undefined) this.#known = new Set(options.schema.fields.map(({ name }) => name));
  }

  get names(): readonly string[] {
    if (this.#names.length < this.#found.length)
      this.#names = matchNames([...this.#found], wantedNames(this.#options));
    return this.#names;
  }

  newScanner(): JsonScanner {
    return new JsonScanner(this.#found);
  }

  look(cells: Cells): void {
    for (let i = 0; i < this.names.length; i++) {
      this.#columns[i] ??= new JsonTypes();
      this.#columns[i]!.add(cells, i);
    }
  }

  check(cells: Cells): void {
    const known = this.#known;
    const other = known === undefined ? -1 : this.names.findIndex((name) => !known.has(name));
    if (other < 0) return;
    let row = 0;
    while (row < cells.rows - 1 && cells.widthOf(row) <= other) row++;
    const name = JSON.stringify(this.names[other]);
    const owner = this.#options.schemaOf === "key" ? "the table" : "the schema";
    const ambiguity = ambiguityIn(this.names, wantedNames(this.#options), owner);
    if (ambiguity !== undefined) throw new RowFault(cells.lineOf(row), ambiguity);
    throw new RowFault(
      cells.lineOf(row),
      this.#options.schema === undefined
        ? `column ${name} does not appear in the earlier rows: list the columns with --schema`
        : wantedNames(this.#options).includes(this.names[other]!)
          ? `column ${name} does not appear in the earlier rows, which got its default`
          : `there is a column ${name} that ${owner} does not have`,
    );
  }

  expect(names: readonly string[]): void {
    const seen = this.names;
    for (const name of names.filter((each) => !seen.includes(each)))
      this.#columns[this.#found.push(name) - 1] = new JsonTypes();
    this.#known = new Set(names);
  }

  share({ json }: Pool): void {
    this.#isShared = true;
    for (const [i, column] of this.#columns.entries()) {
      const pooled = json.get(this.names[i]!) ?? new JsonTypes();
      pooled.merge(column);
      json.set(this.names[i]!, pooled);
      this.#columns[i] = pooled;
    }
  }

  judge(): readonly Judgement[] {
    if (this.names.length === 0 && this.#options.schema === undefined && !this.#isShared)
      throw new RowFault(0, "it has no rows to infer a schema from");
    this.#known ??= new Set(this.names);
    const { decimal, dates } = this.#options;
    const format = { decimal, dates, hasShortYears: dates !== undefined };
    return this.#columns.map(({ type, isEmpty }) => ({ type, isEmpty, format }));
  }
}

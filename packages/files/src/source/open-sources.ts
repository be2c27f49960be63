/** Opens the files of one table, including those in archives, and closes them at the end. */
import { createReadStream } from "node:fs";
import { csvLayout } from "../csv/csv-read.ts";
import { isWorkbook, sheetText } from "../excel/workbook.ts";
import { FileError } from "../file-error.ts";
import { jsonLayout } from "../json/json-read.ts";
import { printable } from "../printable.ts";
import { type FindLayout, Pool } from "../text/layout.ts";
import { TextFile } from "../text/read-table.ts";
import { type TextOptions, wantedNames } from "../text/text-options.ts";
import { matchNames } from "../values/column-names.ts";
import { listArchive, unpackedSize } from "./archive.ts";
import { formatOfStart, type InputFormat, isZip, STANDARD, STDIN_NAME } from "./formats.ts";
import { type Input, type OnRead, openBytes, openFile, openStream, TemporaryCopy } from "./input.ts";
import { dataFiles, type ListedFile } from "./list-files.ts";
import { type Partition, partitionOf } from "./partitions.ts";
import { columnarSource, type TableSource, textSource } from "./table-source.ts";

export interface SourceOptions extends Omit<TextOptions, "onNote"> {
  /** The format, also of the files in an archive. Default: detected from the first bytes or the name. */
  readonly format?: InputFormat | undefined;
  /** The sheet of an Excel workbook, by its name or its number from 1. Default: the only one with cells. */
  readonly sheet?: string | undefined;
}

export interface FilesOptions extends SourceOptions {
  /** Receives the number of bytes read from a file. */
  readonly onRead?: ((bytes: number, path: string) => void) | undefined;
  /** Receives each note once, with the first file that it applies to. */
  readonly onNote?: ((note: string, path: string) => void) | undefined;
}

export interface InputFile extends ListedFile {
  /** The bytes, if the file can be read only once. Default: those of standard input or of the pipe. */
  readonly stream?: AsyncIterable<Uint8Array> | undefined;
}

export interface PartitionSource extends TableSource {
  readonly partition: Partition;
}

/** The origin of an input, and its progress callback. */
interface Origin {
  readonly path: string;
  readonly partition: Partition;
  readonly isArchived: boolean;
  readonly onRead: (bytes: number) => void;
}

export function streamOf({ path }: Pick<ListedFile, "path">): AsyncIterable<Uint8Array> {
  return path === STANDARD ? process.stdin : createReadStream(path);
}

export class Sources implements AsyncDisposable {
  readonly all: PartitionSource[] = [];
  readonly #options: FilesOptions;
  readonly #resources: AsyncDisposable[] = [];
  readonly #notes = new Set<string>();
  /**
   * Collects the column types of all text files, so that they get one schema. Undefined for a single file.
   */
  #pool: Pool | undefined;

  constructor(options: FilesOptions) {
    this.#options = options;
  }

  /** @throws FileError `KHONSU_FILE_FAILED`, `KHONSU_FILE_INVALID` */
  async open(files: readonly InputFile[]): Promise<void> {
    if (files.length > 1) this.#pool = new Pool();
    for (const file of files) {
      const { path, size, partition } = file;
      const onRead = (bytes: number): void => this.#options.onRead?.(bytes, path);
      const origin = { path, partition, isArchived: false, onRead };
      if (size !== undefined) {
        await this.#add((counted) => openFile(path, counted), origin);
        continue;
      }
      await this.#add(async (counted) => {
        const input = await openStream(
          file.stream ?? streamOf(file),
          path === STANDARD ? STDIN_NAME : path,
          counted,
        );
        // Among other files it is read twice: for the common schema, and for its rows.
        const isReadTwice = files.length > 1 || partition.size > 0;
        return isReadTwice ? this.#copy(input) : input;
      }, origin);
    }
  }

  note(note: string, path: string): void {
    if (!this.#notes.has(note)) this.#options.onNote?.(printable(note), path);
    this.#notes.add(note);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const resource of this.#resources.reverse()) await resource[Symbol.asyncDispose]();
  }

  async #add(open: (onRead: OnRead) => Promise<Input>, origin: Origin): Promise<void> {
    /**
     * Set for text, which is read twice: for its types and for its rows. Each pass is half of the progress.
     */
    let size: number | undefined;
    const input = await open((bytes, reading) =>
      origin.onRead(size === undefined ? bytes : Math.floor((Math.min(reading, 1) * size + bytes) / 2)),
    );
    if (isZip(input.start))
      return this.#addArchive(input.path === undefined ? await this.#copy(input) : input, origin);
    const options = {
      ...this.#options,
      onNote: (note: string) => this.note(note, origin.path),
      onRead: origin.onRead,
    };
    const format = options.format ?? formatOfStart(input.start, input.name);
    if (format === "arrow" || format === "parquet") {
      this.#push(columnarSource(input, format, options), origin.partition);
      return;
    }
    size = input.size;
    await this.#addText(input, options, format === "csv" ? csvLayout(options) : jsonLayout(options), origin);
  }

  async #addText(
    input: Input,
    options: TextOptions,
    findLayout: FindLayout,
    { partition }: Origin,
  ): Promise<void> {
    const text = new TextFile(input.bytes, input.name);
    this.#resources.push(text);
    this.#push(await textSource(text, input.name, options, findLayout, this.#pool), partition);
  }

  #push(source: TableSource, partition: Partition): void {
    const names = matchNames([...partition.keys()], wantedNames(this.#options));
    const values = [...partition.values()];
    this.all.push({ ...source, partition: new Map(names.map((name, i) => [name, values[i] ?? null])) });
  }

  async #addArchive({ name, path, size = 0 }: Input, origin: Origin): Promise<void> {
    const files = await listArchive(path!, name);
    const onNote = (note: string): void => this.note(note, origin.path);
    if (isWorkbook(files, name)) {
      const bytes = sheetText(name, files, { sheet: this.#options.sheet, onNote });
      const options = {
        ...this.#options,
        onNote,
        delimiter: ",",
        decimal: ".",
        encoding: "utf-8",
        keepApostrophes: true,
      } as const;
      const sheet = await this.#copy({ name, bytes, start: new Uint8Array(0) });
      origin.onRead(size);
      return this.#addText(sheet, options, csvLayout({ ...options, quoting: "json" }), origin);
    }
    if (origin.isArchived)
      throw new FileError(
        "KHONSU_FILE_INVALID",
        `Cannot read ${name}: it is a nested archive: unpack it first`,
      );
    const parts = dataFiles(files, name, onNote);
    if (parts.length > 1) this.#pool ??= new Pool();
    const share = size / unpackedSize(parts);
    let total = 0;
    for (const part of parts) {
      let read = 0;
      const onRead = (bytes: number): void => {
        total += bytes - read;
        read = bytes;
        origin.onRead(Math.round(total * share));
      };
      const inner = {
        ...origin,
        partition: partitionOf(part.name, origin.partition),
        isArchived: true,
        onRead,
      };
      await this.#add((counted) => openBytes({ ...part, name: `${name}/${part.name}` }, counted), inner);
    }
  }

  /** The same input as a temporary file. */
  async #copy(input: Input): Promise<Input> {
    const copy = await TemporaryCopy.of(input);
    this.#resources.push(copy);
    return {
      ...input,
      path: copy.path,
      bytes: () => createReadStream(copy.path, { highWaterMark: 2 ** 18 }),
    };
  }
}

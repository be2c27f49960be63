/**
 * Writes parts sequentially. A part has one transaction, or several if it is too large for one. Each
 * transaction also updates the import's progress note.
 */

import type { TransactionContext } from "@khonsu/core";
import { codeOf, messageOf } from "@khonsu/core/errors";
import { FileError } from "@khonsu/files";
import { fitRows } from "@khonsu/files/internal/values";
import { CommandError } from "../../failure.ts";
import type { StoreClient } from "../store-client.ts";
import type { CascadeGuard } from "../tables/cascade-guard.ts";
import { type ImportNote, noteKey, otherImport, readNote, writeNote } from "./import-note.ts";
import { lengthOf, type Part, piecesOf } from "./pieces.ts";

export interface ImportOptions {
  /** The prefix of all imported keys. */
  readonly prefix: string;
  /** What to do if a key already exists. */
  readonly exists: "fail" | "replace" | "append";
  /** The advice if a key exists, for a command with other options than `import`. */
  readonly remedy?: string;
  readonly restart?: true;
  /** Returns the error to report if the write of a part fails. */
  readonly explain?: ((error: unknown, part: Part) => Promise<unknown>) | undefined;
  /** Default: a replaced parent cascades without a word. */
  readonly cascades?: CascadeGuard | undefined;
  /** Runs after the last part, while an interruption can still be resumed. It receives the written keys. */
  readonly finish?: ((keys: ReadonlySet<string>) => Promise<void>) | undefined;
}

export interface Imported {
  readonly rows: number;
  readonly keys: number;
  /** How many of the rows an earlier run had imported. */
  readonly skipped: number;
}

export type { Part };

/** After these errors the outcome of a commit is unknown. The note shows whether the part is in the store. */
const UNKNOWN = new Set([
  "KHONSU_IN_DOUBT",
  "KHONSU_OUTCOME_EXPIRED",
  "KHONSU_OUTCOME_UNKNOWN",
  "KHONSU_UNAVAILABLE",
]);
const ATTEMPTS_MAX = 10;
const TOO_LARGE = new Set(["KHONSU_FRAME_TOO_LARGE", "KHONSU_TRANSACTION_TOO_LARGE"]);
/** Half of a node's default `limits.messageBytes`. Pieces shrink if a node rejects them. */
const PIECE_BYTES = 2 ** 22;
const PIECE_BYTES_MIN = 2 ** 16;

type Position = Pick<ImportNote, "parts" | "rows">;

/**
 * @param source identifies these parts; undefined if they cannot be read a second time. Then no note is
 *   written.
 * @throws as `runImport`
 */
export async function importParts(
  store: StoreClient,
  parts: AsyncIterable<Part>,
  source: string | undefined,
  options: ImportOptions,
): Promise<Imported> {
  const run = new Import(store, source, options);
  await run.begin();
  try {
    for await (const part of ahead(parts))
      await run.add(part).catch(async (error: unknown) => {
        throw (await options.explain?.(error, part)) ?? error;
      });
    await run.end();
  } catch (error) {
    throw run.explain(error);
  }
  return run.result;
}

/** Reads the next item while the current one is written. */
async function* ahead<T>(items: AsyncIterable<T>): AsyncGenerator<T, void, undefined> {
  const iterator = items[Symbol.asyncIterator]();
  try {
    for (let next = iterator.next(); ;) {
      const { done, value } = await next;
      if (done) return;
      next = iterator.next();
      // An error of the next item is reported when its turn comes.
      next.catch(() => {});
      yield value;
    }
  } finally {
    await iterator.return?.();
  }
}

export class Import {
  readonly #store: StoreClient;
  readonly #source: string | undefined;
  readonly #options: ImportOptions;
  /**
   * The keys that this import has written, in this run or an earlier one. Further rows of such a key are
   * appended.
   */
  readonly #written = new Set<string>();
  /** How much is committed, by this run and earlier ones. */
  #done: Position = { parts: 0, rows: 0 };
  #pieceBytes = PIECE_BYTES;
  #part = 0;
  #rows = 0;
  #skipped = 0;

  constructor(store: StoreClient, source: string | undefined, options: ImportOptions) {
    this.#store = store;
    this.#source = source;
    this.#options = options;
  }

  get result(): Imported {
    return { rows: this.#rows, keys: this.#written.size, skipped: this.#skipped };
  }

  /** Reads the progress of an earlier run. */
  async begin(): Promise<void> {
    const { prefix, restart } = this.#options;
    await this.#store.transact(async (tx) => {
      const note = await readNote(tx, prefix);
      this.#done = { parts: 0, rows: 0 };
      if (note === undefined) return;
      if (restart) tx.delete(noteKey(prefix));
      else if (note.source === this.#source) this.#done = note;
      else throw otherImport(prefix);
    });
  }

  async add(part: Part): Promise<void> {
    const length = lengthOf(part.values());
    this.#skip(part, this.#part < this.#done.parts ? length : this.#done.rows);
    while (length > 0 && this.#done.parts === this.#part) {
      try {
        for (const { part: piece, end } of piecesOf(part, this.#done.rows, this.#pieceBytes)) {
          const next = end === length ? { parts: this.#part + 1, rows: 0 } : { parts: this.#part, rows: end };
          await this.#commit([...piece.keys()], next, (tx, fits) => {
            const write = () => this.#write(tx, piece, fits);
            return this.#options.cascades?.run(tx, write) ?? write();
          });
          this.#done = next;
          for (const [key, { numRows }] of piece) this.#count(key, numRows);
        }
      } catch (error) {
        if (!TOO_LARGE.has(codeOf(error) ?? "") || this.#pieceBytes <= PIECE_BYTES_MIN) throw error;
        this.#pieceBytes /= 8;
      }
    }
    if (length > 0) this.#part++;
  }

  /** Whether an earlier run has committed the next part. */
  get isNextPartDone(): boolean {
    return this.#part < this.#done.parts;
  }

  /**
   * Commits a part that must not be split, unless an earlier run has.
   *
   * @param rows the number of its rows by key
   */
  async addWhole(
    rows: ReadonlyMap<string, number>,
    write: (tx: TransactionContext) => Promise<void>,
  ): Promise<void> {
    const isDone = this.isNextPartDone;
    const next = { parts: this.#part + 1, rows: 0 };
    if (!isDone) {
      await this.#commit([...rows.keys()], next, write);
      this.#done = next;
    }
    for (const [key, count] of rows) {
      if (isDone) this.#skipped += count;
      this.#count(key, count);
    }
    this.#part++;
  }

  /** Counts the rows before the position `end`, which an earlier run has committed. */
  #skip(part: Part, end: number): void {
    let at = 0;
    for (const [key, batch] of part) {
      if (at >= end) return;
      const rows = Math.min(batch.numRows, end - at);
      this.#skipped += rows;
      this.#count(key, rows);
      at += lengthOf([batch]);
    }
  }

  #count(key: string, rows: number): void {
    this.#rows += rows;
    this.#written.add(key);
  }

  async end(): Promise<void> {
    const { prefix, finish } = this.#options;
    await finish?.(this.#written);
    if (this.#source === undefined || this.#part === 0) return;
    await this.#store.transact((tx) => tx.delete(noteKey(prefix)));
  }

  /** Extends an error with the progress so far and how to resume. */
  explain(error: unknown): unknown {
    const code = codeOf(error);
    if (!(error instanceof Error) || code === "KHONSU_IMPORT_MISMATCH") return error;
    const ofFile = error instanceof FileError;
    if (this.#rows === 0)
      return ofFile
        ? new FileError(error.code, `${error.message}. Nothing was imported`, error.cause)
        : error;
    const restart =
      this.#options.exists === "append"
        ? "import the others as a separate file, with --restart"
        : "import it with --restart --exists replace";
    const next = ofFile
      ? `once the file is fixed, ${restart}`
      : this.#source === undefined
        ? `standard input and pipes cannot be resumed, so keep it as a file and ${restart}`
        : "the same command resumes after them";
    const message = `${messageOf(error)}. The first ${this.#rows} rows are in: ${next}`;
    return ofFile
      ? new FileError(error.code, message, error.cause)
      : new CommandError(message, { ...(code && { code }), cause: error });
  }

  /** @param next the position after these rows */
  async #commit(
    keys: readonly string[],
    next: Position,
    write: (tx: TransactionContext, fits: boolean) => void | Promise<void>,
  ): Promise<void> {
    let fits = true;
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#store.transact(async (tx) => {
          if (await this.#note(tx, next)) await write(tx, fits);
        });
        return;
      } catch (error) {
        const code = codeOf(error);
        if (code === "KHONSU_SCHEMA_MISMATCH" && fits) {
          fits = false;
          continue;
        }
        if (code === "KHONSU_VERSION_MISMATCH") throw keyExists(keys, error, this.#options.remedy);
        // Without a note, nothing shows whether the part is in the store.
        if (
          this.#source === undefined ||
          attempt === ATTEMPTS_MAX ||
          code === undefined ||
          !UNKNOWN.has(code)
        )
          throw error;
      }
    }
  }

  /** Updates the note. @returns false if an earlier attempt, whose outcome was unknown, has committed */
  async #note(tx: TransactionContext, next: Position): Promise<boolean> {
    const { prefix } = this.#options;
    if (this.#source === undefined) return true;
    const note = await readNote(tx, prefix);
    if (isNoteOf(note, this.#source, next)) return false;
    const isFirst = this.#done.parts === 0 && this.#done.rows === 0;
    const isNext = isFirst ? note === undefined : isNoteOf(note, this.#source, this.#done);
    if (!isNext) throw otherImport(prefix);
    writeNote(tx, prefix, { source: this.#source, ...next });
    return true;
  }

  /**
   * @param fits whether the rows have the column types of the keys that they are appended to. Otherwise the
   *   keys are read for their types.
   */
  async #write(tx: TransactionContext, part: Part, fits: boolean): Promise<void> {
    const { exists } = this.#options;
    for (const [key, rows] of part) {
      // Equal rows of a file are separate rows, so they are not merged by a key column.
      if (exists === "append" || this.#written.has(key)) {
        const there = fits ? undefined : await tx.read(key);
        const fitting = there === undefined ? rows : fitRows(rows, there.schema, { isBase64: false });
        tx.append(key, fitting, { keyColumn: null });
      } else tx.write(key, rows, exists === "fail" ? { ifAbsent: true } : {});
    }
  }
}

function isNoteOf(note: ImportNote | undefined, source: string, { parts, rows }: Position): boolean {
  return note !== undefined && note.source === source && note.parts === parts && note.rows === rows;
}

const IMPORT_REMEDY = "give --exists replace, --exists append, or another --prefix";

function keyExists(keys: readonly string[], cause: unknown, remedy = IMPORT_REMEDY): CommandError {
  const which =
    keys.length === 1
      ? JSON.stringify(keys[0])
      : `One of ${JSON.stringify(keys[0])} and ${keys.length - 1} more keys`;
  return new CommandError(`${which} is there already: ${remedy}`, {
    code: "KHONSU_KEY_EXISTS",
    cause,
  });
}

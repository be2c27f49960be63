// Reads and writes histories in all supported formats. The beginning of an input shows its format.
import { createReadStream } from "node:fs";
import { ednForms, parseEdnEvent, writeEdnEvent } from "./edn.ts";
import { HistoryError } from "./history-error.ts";
import { type JepsenEvent, JepsenPairing } from "./jepsen-events.ts";
import { jepsenEvents } from "./jepsen-export.ts";
import { readJsonLines, writeJsonLines } from "./jsonl.ts";
import { linesOf } from "./lines.ts";
import type { History, Operation } from "./operation.ts";
import { isRecord } from "./parse-operation.ts";
import { parsePorcupine, writePorcupine } from "./porcupine.ts";

/**
 * - `jsonl`: Khonsu's own format, one operation per line
 * - `edn`: events of Jepsen and Elle in EDN
 * - `json`: the same events as JSON, one per line or in one array
 * - `porcupine`: operations of Porcupine's key-value model as JSON, one per line or in one array
 */
export const FORMATS = ["jsonl", "edn", "json", "porcupine"] as const;
export type Format = (typeof FORMATS)[number];

export type Chunks = AsyncIterable<string> | Iterable<string>;

/** Reads a history from a file. @throws {HistoryError} with file and line; system errors are passed on */
export async function readHistoryFile(path: string, format?: Format): Promise<Operation[]> {
  return readHistory(createReadStream(path, "utf8"), {
    source: path,
    ...(format === undefined ? {} : { format }),
  });
}

/**
 * Reads a history in any format. Without `format` the first characters decide.
 * @param options.source the name of the input in errors
 * @throws {HistoryError} with source and line
 */
export async function readHistory(
  chunks: Chunks,
  options: { readonly format?: Format; readonly source?: string } = {},
): Promise<Operation[]> {
  const { source } = options;
  const { head, all } = await peek(chunks);
  const format = options.format ?? detectFormat(head, source);
  if (format === "jsonl") return collect(readJsonLines(all, source));
  if (format === "edn") return readEvents(ednValues(all, source));
  const values = head.trimStart().startsWith("[") ? arrayValues(all, source) : lineValues(all, source);
  if (format === "json") return readEvents(values);
  const operations: Operation[] = [];
  for await (const { value, location } of values)
    operations.push(atLocation(location, () => parsePorcupine(value)));
  return operations;
}

/**
 * Writes a history in one of the formats, in pieces of text. @throws {HistoryError} when the format cannot
 * express it
 */
export function* writeHistory(history: History, format: Format): Generator<string> {
  if (format === "jsonl") yield* writeJsonLines(history);
  else if (format === "porcupine") yield* writePorcupine(history);
  else
    for (const event of jepsenEvents(history))
      yield `${format === "edn" ? writeEdnEvent(event) : JSON.stringify(event)}\n`;
}

/** Detects the format from the beginning of a text. @throws {HistoryError} when it is none of them */
export function detectFormat(head: string, source?: string): Format {
  const start = head.trimStart();
  if (/^(;|#|[[(]?\s*\{\s*(:|\}))/.test(start) || /^[[(]\s*[#;(]/.test(start)) return "edn";
  const object = start.replace(/^\[\s*/, "");
  if (object === "") return "jsonl";
  if (/^\{\s*"/.test(object)) {
    const first = object.slice(0, object.indexOf("\n") < 0 ? undefined : object.indexOf("\n"));
    if (/"ClientId"\s*:/.test(first)) return "porcupine";
    return /"(ops|khonsuHistory)"\s*:/.test(first) ? "jsonl" : "json";
  }
  throw new HistoryError("this is not a history: it begins with neither JSON nor EDN", { source, line: 1 });
}

interface Located {
  readonly value: unknown;
  readonly location: { readonly source?: string | undefined; readonly line?: number };
}

async function readEvents(values: AsyncIterable<Located>): Promise<Operation[]> {
  const pairing = new JepsenPairing();
  for await (const { value, location } of values) {
    atLocation(location, () => {
      if (!isRecord(value)) throw new HistoryError("an event is an object");
      pairing.push(value as unknown as JepsenEvent);
    });
  }
  return pairing.operations();
}

async function* ednValues(chunks: Chunks, source: string | undefined): AsyncGenerator<Located> {
  for await (const { text, line } of ednForms(chunks, source)) {
    const location = { source, line };
    yield { value: atLocation(location, () => parseEdnEvent(text)), location };
  }
}

async function* lineValues(chunks: Chunks, source: string | undefined): AsyncGenerator<Located> {
  for await (const lines of linesOf(chunks)) {
    for (const { text, number: line } of lines) {
      if (text.trim() !== "") yield { value: parseJson(text, { source, line }), location: { source, line } };
    }
  }
}

/** Reads a whole array, which must fit into memory. Errors name its items by number. */
async function* arrayValues(chunks: Chunks, source: string | undefined): AsyncGenerator<Located> {
  const text = (await collect(chunks)).join("");
  const values = parseJson(text, { source }) as unknown[];
  for (const [item, value] of values.entries())
    yield { value, location: { source: `${source ?? "input"} item ${item}` } };
}

function parseJson(text: string, location: Located["location"]): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new HistoryError(`not JSON: ${(error as Error).message}`, location);
  }
}

/** Adds the location in the input to errors about one value. */
function atLocation<T>(location: Located["location"], parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (error instanceof HistoryError && error.line === undefined)
      throw new HistoryError(error.message, location);
    throw error;
  }
}

/**
 * Reads chunks until one has something other than white space. Returns them, and an iterable of all chunks.
 */
async function peek(chunks: Chunks): Promise<{ head: string; all: AsyncIterable<string> }> {
  const iterator =
    Symbol.asyncIterator in chunks ? chunks[Symbol.asyncIterator]() : chunks[Symbol.iterator]();
  let head = "";
  while (head.trim().length < 1000) {
    const next = await iterator.next();
    if (next.done) break;
    head += next.value;
  }
  async function* all(): AsyncGenerator<string> {
    yield head;
    for (let next = await iterator.next(); !next.done; next = await iterator.next()) yield next.value;
  }
  return { head, all: all() };
}

async function collect<T>(items: AsyncIterable<T> | Iterable<T>): Promise<T[]> {
  const collected: T[] = [];
  for await (const item of items) collected.push(item);
  return collected;
}

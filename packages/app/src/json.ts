/**
 * Arguments and results as JSON. A value that JSON lacks is an object with one property whose name begins
 * with `$`, such as `{"$bigint":"7"}`. Ordinary JSON therefore means what it says, and curl can send it.
 * Stored outcomes have this format too, so a tag never changes its meaning.
 */
import type { RecordBatch, Table } from "@khonsu/core/apache-arrow";
import { isDate, isFloat32Array, isRecordBatch, isTable, isUint8Array } from "@khonsu/core/platform";
import { decoder, encoder } from "./arrow/on-demand.ts";

/** Ends cycles, and keeps deep input from exhausting the stack. */
const DEPTH_MAX = 64;

let arrowValueCount = 0;

/** @throws TypeError for a function, a symbol, a promise, a map, a set or a cycle */
export function toJson(value: unknown): string {
  return JSON.stringify(encode(value, 0));
}

/** Like `toJson`, but the Arrow values are encoded only by `text`. Everything else is copied at once. */
export function toJsonLater(value: unknown): { readonly hasArrowValue: boolean; text(): string } {
  const before = arrowValueCount;
  const encoded = encode(value, 0);
  return { hasArrowValue: arrowValueCount > before, text: () => JSON.stringify(encoded) };
}

/** Whether decoding the JSON in the text may need the codec. Within a string, the quotes would be escaped. */
export function hasArrowValue(text: string): boolean {
  return text.includes('{"$batch":"') || text.includes('{"$table":"');
}

/** @throws SyntaxError, TypeError; KhonsuError for invalid Arrow data */
export function fromJson(text: string): unknown {
  return decode(JSON.parse(text), 0);
}

function encode(value: unknown, depth: number): unknown {
  switch (typeof value) {
    case "string":
    case "boolean":
      return value;
    case "number":
      if (Object.is(value, -0)) return { $number: "-0" };
      return Number.isFinite(value) ? value : { $number: String(value) };
    case "bigint":
      return { $bigint: String(value) };
    case "undefined":
      return { $undefined: true };
    case "object":
      return value === null ? null : encodeObject(value, deeper(depth));
    default:
      throw new TypeError(`Cannot encode a ${typeof value}`);
  }
}

function encodeObject(value: object, depth: number): unknown {
  if (Array.isArray(value)) return Array.from(value, (item) => encode(item, depth));
  if (Object.getPrototypeOf(value) === Object.prototype && !("toJSON" in value))
    return encodeProperties(value, depth);
  if (isDate(value)) return { $date: value.toISOString() };
  if (isUint8Array(value)) return { $bytes: value.toBase64() };
  if (isFloat32Array(value)) return { $vector: encode([...value], depth) };
  if (isRecordBatch(value)) return { $batch: arrowValue(value) };
  if (isTable(value)) return { $table: arrowValue(value) };
  if ("toJSON" in value && typeof value.toJSON === "function") return encode(value.toJSON(), depth);
  // The contents of maps, promises, errors and the like are not properties, and would be lost silently.
  const kind = Object.prototype.toString.call(value);
  if (kind !== "[object Object]") throw new TypeError(`Cannot encode ${kind}`);
  return encodeProperties(value, depth);
}

function arrowValue(value: RecordBatch | Table): { toJSON(): string } {
  arrowValueCount++;
  return { toJSON: () => encoder().encode(value).toBase64() };
}

function encodeProperties(value: object, depth: number): object {
  const plain: Record<string, unknown> = { ...value };
  for (const name of Object.keys(plain)) {
    const item = plain[name];
    if (item === undefined) delete plain[name];
    else plain[name] = encode(item, depth);
  }
  return tagOf(plain) === undefined ? plain : { $object: plain };
}

function decode(value: unknown, depth: number): unknown {
  if (typeof value !== "object" || value === null) return value;
  const inner = deeper(depth);
  if (Array.isArray(value)) return value.map((item) => decode(item, inner));
  const tag = tagOf(value);
  if (tag === undefined) return decodeProperties(value, inner);
  const decoded = decodeTagged(tag, (value as Record<string, unknown>)[tag], inner);
  if (decoded === undefined && tag !== "$undefined") throw new TypeError(`Cannot decode the value of ${tag}`);
  return decoded;
}

/** Changes the parsed object itself. */
function decodeProperties(value: object, depth: number): object {
  const properties = value as Record<string, unknown>;
  for (const name of Object.keys(properties)) {
    const item = properties[name];
    if (typeof item === "object") properties[name] = decode(item, depth);
  }
  return value;
}

/** Undefined if the tag is unknown, or its content does not fit it. */
function decodeTagged(tag: string, content: unknown, depth: number): unknown {
  if (tag === "$object" && typeof content === "object" && content !== null && !Array.isArray(content))
    return decodeProperties(content, depth);
  if (tag === "$vector" && Array.isArray(content)) {
    const items = decode(content, depth) as unknown[];
    return items.every((item) => typeof item === "number") ? Float32Array.from(items) : undefined;
  }
  if (typeof content !== "string") return undefined;
  switch (tag) {
    case "$number":
      return /^(NaN|-?Infinity|-0)$/.test(content) ? Number(content) : undefined;
    case "$bigint":
      // Parsing takes more than linear time.
      return /^-?\d{1,1000}$/.test(content) ? BigInt(content) : undefined;
    case "$date":
      return dateOf(content);
    case "$bytes":
      return Uint8Array.fromBase64(content);
    case "$batch":
      return decoder().decodeBatch(Uint8Array.fromBase64(content));
    case "$table":
      return decoder().decodeTable(Uint8Array.fromBase64(content));
    default:
      return undefined;
  }
}

const ISO_TIME =
  /^((?:[+-]\d\d)?\d{4}-\d\d-(\d\d))(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(?: ?(?:Z|UTC|([+-]\d\d):?(\d\d)?))?)?$/i;

/** `Date.parse` guesses at other text, accepts February 30, and takes the node's zone if none is given. */
function dateOf(text: string): Date {
  const [, date = "", day, time = "00:00", hours = "+00", minutes = "00"] = ISO_TIME.exec(text) ?? [];
  const instant = new Date(`${date}T${time}${hours}:${minutes}`);
  if (!Number.isNaN(instant.getTime()) && new Date(date).getUTCDate() === Number(day)) return instant;
  throw new TypeError('The value of $date must be a valid time such as "2026-01-31T20:00:00Z"');
}

function tagOf(value: object): string | undefined {
  const names = Object.keys(value);
  return names.length === 1 && names[0]!.startsWith("$") ? names[0] : undefined;
}

function deeper(depth: number): number {
  if (depth >= DEPTH_MAX) throw new TypeError(`The value has a cycle, or more than ${DEPTH_MAX} levels`);
  return depth + 1;
}

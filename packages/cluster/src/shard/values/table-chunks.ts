/**
 * The chunks of a table whose rows are changed by key. A value is a list of chunks. Most are Arrow IPC bytes,
 * whose rows follow each other. Four other kinds begin with a marker that no Arrow stream begins with
 * (proto/khonsu/shard/v1/chunk.proto):
 *
 * - A change has the rows that one commit put and the keys that it deleted.
 * - A merge has rows that replace those with the same keys, and counts as a write of the whole value.
 * - A definition declares the table, or changes its definition. It counts as a write of the whole value.
 * - A table has the rows of the chunks that it replaced, and their hash. Replicas may encode its rows
 *   differently, so the hash cannot be computed from them. A large table has several such chunks.
 */
import { keyNameAfter } from "@khonsu/core/tables";
import { xxHash32 } from "@khonsu/core/values";
import { decode, encode, encodeBriefly } from "../../protobuf/fields.ts";
import { ChangeChunk, DefinitionChunk, WholeTable } from "../gen/chunk.ts";
import type { RowsChange } from "../rows-change.ts";

const CHANGE_MARK = Uint8Array.of(0x4b, 0x52, 0x4f, 0x57);
const DEFINITION_MARK = Uint8Array.of(0x4b, 0x44, 0x45, 0x46);
const MERGE_MARK = Uint8Array.of(0x4b, 0x4d, 0x52, 0x47);
const TABLE_MARK = Uint8Array.of(0x4b, 0x54, 0x41, 0x42);

export type TableChunk =
  | ({ readonly kind: "change" | "merge" } & RowsChange)
  | ({ readonly kind: "definition" } & DefinitionChunk)
  | ({ readonly kind: "table" } & WholeTable);

/** The next chunk may overwrite it. A `ChunkList` copies what it needs. */
export function changeChunk(value: RowsChange): Uint8Array {
  return encodeBriefly(ChangeChunk, value, CHANGE_MARK);
}

export function mergeChunk(value: RowsChange): Uint8Array {
  return encode(ChangeChunk, value, MERGE_MARK);
}

export function definitionChunk(value: DefinitionChunk): Uint8Array {
  return encode(DefinitionChunk, value, DEFINITION_MARK);
}

export function tableChunk(value: WholeTable): Uint8Array {
  return encode(WholeTable, value, TABLE_MARK);
}

/**
 * Parses the chunk; undefined if it holds the rows of an Arrow stream. Clients may write any bytes, so a
 * chunk that cannot be parsed is treated as an Arrow stream and found to be invalid later.
 */
export function readTableChunk(chunk: Uint8Array): TableChunk | undefined {
  if (chunk[0] !== CHANGE_MARK[0] || chunk[3] === undefined) return undefined;
  const body = chunk.subarray(CHANGE_MARK.length);
  try {
    if (hasMark(chunk, CHANGE_MARK)) return { kind: "change", ...decode(ChangeChunk, body) };
    if (hasMark(chunk, MERGE_MARK)) return { kind: "merge", ...decode(ChangeChunk, body) };
    if (hasMark(chunk, DEFINITION_MARK)) return { kind: "definition", ...decode(DefinitionChunk, body) };
    if (hasMark(chunk, TABLE_MARK)) return { kind: "table", ...decode(WholeTable, body) };
  } catch {
    return undefined;
  }
  return undefined;
}

/** The hash of a value that ends with this chunk. @param before the hash of the chunks before it */
export function hashWith(
  before: number | undefined,
  bytes: Uint8Array,
  chunk: TableChunk | undefined,
): number {
  if (chunk?.kind === "table") return chunk.hash;
  const origin = chunk?.kind === "definition" ? undefined : chunk?.origin;
  return xxHash32(origin === undefined ? bytes : new TextEncoder().encode(String(origin.hash)), before);
}

/** The number of chunks of a value that ends with this one. @param before the number before it */
export function countWith(before: number, chunk: TableChunk | undefined): number {
  return (chunk?.kind === "table" && chunk.count) || before + 1;
}

/** What the chunks of a value say about it. `ShardValue` describes the fields. */
export interface ValueForm {
  readonly keyColumn: string | undefined;
  readonly definition: string | undefined;
  readonly isTable: boolean;
  /** Whether the chunks are all `table` chunks. */
  readonly isWhole: boolean;
}

const STREAMS: ValueForm = { keyColumn: undefined, definition: undefined, isTable: false, isWhole: false };

/** The form of a value that ends with this chunk. Most versions share that of the one before. */
export function formWith(before: ValueForm | undefined, chunk: TableChunk | undefined): ValueForm {
  const last = before ?? STREAMS;
  const used = chunk?.kind === "merge" ? undefined : chunk?.keyColumn;
  const keyColumn = used === undefined ? last.keyColumn : keyNameAfter(last.keyColumn, used);
  const definition =
    chunk?.kind === "definition" || chunk?.kind === "table" ? chunk.definition : last.definition;
  const isTable = chunk !== undefined || last.isTable;
  const isWhole = chunk?.kind === "table" && (before === undefined || before.isWhole);
  const isSame =
    keyColumn === last.keyColumn &&
    definition === last.definition &&
    isTable === last.isTable &&
    isWhole === last.isWhole;
  return isSame ? last : { keyColumn, definition, isTable, isWhole };
}

function hasMark(chunk: Uint8Array, mark: Uint8Array): boolean {
  return mark.every((byte, at) => chunk[at] === byte);
}

/**
 * Compiles the function that makes a row of some columns. It reads the arrays of numbers and texts itself,
 * since V8 would inline the methods of only a few columns. Columns of other types and forms, and those with
 * nulls, are left to their methods, each at a call site of its own.
 *
 * The cells of a row are far apart, so it requests all of them before it converts any. Their cache misses
 * then overlap.
 */

import { type Cell, textOfBytes } from "../cells/cell.ts";
import { compileWithRow } from "../row-codec/row-makers.ts";
import type { ChunkColumn } from "./rows/column.ts";
import { prefetched } from "./rows/prefetch.ts";

export type RowReader = (columns: readonly ChunkColumn[], slot: number) => Record<string, unknown>;

/** With "number" and "text", such a cell is its own value. The others are methods of `ChunkColumn`. */
export type ColumnAccess = "number" | "text" | "borrow" | "get";

export interface ReadColumn {
  readonly name: string;
  /** In the table; -1 if the table lacks it. */
  readonly position: number;
  readonly access: ColumnAccess;
  toValue(cell: Cell): unknown;
}

/** The source text for the column `c<i>`, whose `toValue` is `part<i>`. */
interface Steps {
  readonly request: string;
  /** Requests the bytes that the slot points to. */
  readonly follow: string;
  readonly value: string;
}

function stepsOf(access: ColumnAccess, i: number): Steps {
  const [c, toValue] = [`c${i}`, `part${i}`];
  if (access === "number")
    return {
      request: `const v${i} = ${c}.validity === undefined ? ${c}.values?.[slot] : void (bits |= ${c}.prefetch(slot));`,
      follow: "",
      value: `v${i} ?? (typeof (cell = ${c}.get(slot)) === "number" ? cell : ${toValue}(cell))`,
    };
  if (access === "text")
    return {
      // A start is also negative for a cell with a buffer of its own.
      request: `let start${i} = -1, end${i} = -1;
        if (${c}.spans === undefined || ${c}.validity !== undefined) bits |= ${c}.prefetch(slot);
        else { start${i} = ${c}.spans[${c}.stride * slot]; end${i} = ${c}.spans[${c}.stride * slot + 1]; }`,
      follow: `if (start${i} < end${i}) bits |= ${c}.heap[start${i}] | ${c}.heap[end${i} - 1];`,
      value: `start${i} < 0 ? ${c}.text(slot) ?? ${toValue}(null) : textOf(${c}.heap, start${i}, end${i})`,
    };
  return {
    request: `bits |= ${c}.prefetch(slot);`,
    follow: `bits |= ${c}.prefetchHeap(slot);`,
    value: `${toValue}(${c}.${access}(slot))`,
  };
}

const ABSENT: Steps = { request: "", follow: "", value: "null" };

/** Undefined where the platform forbids compiling source text. */
export function compileRowReader(read: readonly ReadColumn[]): RowReader | undefined {
  const steps = read.map(({ position, access }, i) => (position < 0 ? ABSENT : stepsOf(access, i)));
  const columns = read.map(({ position }, i) => (position < 0 ? "" : `const c${i} = columns[${position}];`));
  return compileWithRow(
    read.map(({ name }) => name),
    [...read.map(({ toValue }) => toValue), textOfBytes, prefetched],
    () => `((textOf, prefetched) => (columns, slot) => {
      let bits = 0, cell;
      ${[...columns, ...steps.map(({ request }) => request), ...steps.map(({ follow }) => follow)].join("\n")}
      prefetched[0] = bits;
      return new Row(${steps.map(({ value }) => value).join(", ")});
    })(...parts.slice(-2))`,
  );
}

/** The operations of the suite `shapes`, and an app that has them as functions for each shape. */
import { type AppFunction, app } from "@khonsu/app";
import type { Row, RowTableContext } from "@khonsu/core";
import { z } from "zod";
import { ownCpuSeconds } from "../own-cpu-time.ts";
import { SHAPE_NAMES, SHAPES, type Shape, type ShapeName, Shelf, shelfOf } from "./shapes.ts";

export const PAGE_ROWS = 10;

type Body = (table: RowTableContext<Row, string, unknown>, shape: Shape, n: number) => Promise<unknown>;

/** They read whole rows but return numbers, so that the JSON of a result is the same for all shapes. */
export const BODIES = {
  /** @returns the stock of the row, plus that of the first page of its shelf */
  async query(table, { keyOf }, n) {
    const row = await table.get(keyOf(n));
    const { rows } = await table.by("byShelf").page({ prefix: [shelfOf(n)], limit: PAGE_ROWS });
    return [row!, ...rows].reduce((sum, { stock }) => sum + (stock as number), 0);
  },
  async update(table, { keyOf }, n) {
    const stock = ((await table.get(keyOf(n)))!.stock as number) + 1;
    await table.update(keyOf(n), { stock });
    return stock;
  },
  async insert(table, { rowOf }, n) {
    await table.insert(rowOf(n));
  },
} satisfies Record<string, Body>;

export type FunctionKind = keyof typeof BODIES;

const types = Object.fromEntries(SHAPE_NAMES.map((name) => [name, SHAPES[name].type]));
const { query, mutation, define } = app({
  tables: { shelves: Shelf, ...(types as Record<ShapeName, Shape["type"]>) },
});
const args = z.object({ n: z.int(), shelf: z.int() });

function functionOf(name: ShapeName, kind: FunctionKind): AppFunction {
  const shape = SHAPES[name];
  return (kind === "query" ? query : mutation)({
    access: "internal",
    args,
    route: shape.type.partitioning === undefined ? name : `${name}({shelf})`,
    run: ({ tables }, { n }): Promise<unknown> => BODIES[kind](tables[name], shape, n),
  });
}

const functions = SHAPE_NAMES.flatMap((name) =>
  (Object.keys(BODIES) as FunctionKind[]).map((kind) => [`${kind}_${name}`, functionOf(name, kind)] as const),
);

export default define({
  ...Object.fromEntries(functions),
  // The system's counters for another process are too coarse for a round of a tenth of a second.
  cpuSeconds: query({ access: "internal", run: ownCpuSeconds }),
});

/**
 * An ordinary app over the typed tables. A call does one thing, so a write is blind: the node has not read
 * the table before. Callers name values by their positions. It is loaded from the installed project.
 */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { app } from "@khonsu/app";
import type { TransactionContext } from "@khonsu/core";
import { z } from "zod";
import { type AnyRow, type TypedTable, typedTables } from "./typed-tables.ts";

export interface Operation {
  readonly table: string;
  readonly kind: "insert" | "upsert" | "update" | "delete" | "get" | "count" | "page";
  readonly id: number;
  /** The position of the value of `v`, or -1 for null. */
  readonly value: number;
}

export function makeApp(version: number) {
  const typed = typedTables();
  const { mutation, query, define } = app({
    tables: Object.fromEntries([...typed].map(([name, { type }]) => [name, type])),
  });
  return define({
    version: query({ access: "public", run: () => version }),
    tables: query({
      access: "public",
      run: () => [...typed].map(([name, { values }]) => ({ name, valueCount: values.length })),
    }),
    run: mutation({
      access: "public",
      args: z.custom<Operation>(),
      run: ({ tx }, operation) => run(tx, typed.get(operation.table)!, operation),
    }),
  });
}

async function run(tx: TransactionContext, { type, values, isOrdered }: TypedTable, operation: Operation) {
  const { kind, id, value } = operation;
  const table = tx.table(operation.table, type);
  const index = "index" in type.indexes ? table.by("index") : undefined;
  const readWhole = async () => type.rows((await tx.read(operation.table))!);
  const v = values[value] ?? null;
  const row: AnyRow = { id, ...(type.keyColumns.includes("k") && { k: values[id] }), v };
  const key = type.keyColumns.length === 1 ? row[type.keyColumn] : type.keyColumns.map((name) => row[name]);
  const positionsOf = (found: AnyRow): [id: number, value: number] => {
    const position = values.findIndex((each) => isDeepStrictEqual(each, found.v));
    if (position < 0) assert.equal(found.v, null);
    if ("k" in row) assert.deepEqual(found.k, values[found.id as number]);
    return [found.id as number, position];
  };
  switch (kind) {
    case "insert":
    case "upsert":
      return table[kind](row);
    case "update":
      return table.update(key, { v } as never);
    case "delete":
      return table.delete(key);
    case "get": {
      const found = await table.get(key);
      return found && positionsOf(found);
    }
    case "count":
      if (isOrdered && index !== undefined) return index.count({ prefix: [v] });
      return (await readWhole()).filter((found) => isDeepStrictEqual(found.v, v)).length;
    case "page": {
      const rows = isOrdered ? (await (index ?? table).page()).rows : await readWhole();
      return rows.map(positionsOf).sort(([a], [b]) => a - b);
    }
  }
}

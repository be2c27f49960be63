/**
 * The tables of the model test of rules, and its steps in Khonsu. An installed app loads this file too.
 *
 * A child follows its parent's code and is deleted with it. It may have another child as its boss, whose
 * deletion sets that column to null. A leaf has a generated key, and restricts the deletion of its child.
 */
import { optional, rowType, serial, type TransactionContext, withDefault } from "@khonsu/core";
import { Int32, RecordBatch, vectorFromArray } from "apache-arrow";

export const TYPES = {
  parents: rowType(
    { id: new Int32(), code: optional(new Int32()), size: withDefault(new Int32(), 5) },
    {
      key: "id",
      indexes: { byCode: { on: ["code"], unique: true }, byBoth: { on: ["id", "code"], unique: true } },
      checks: { small: ["size", "<", 9] },
    },
  ),
  children: rowType(
    { id: new Int32(), code: optional(new Int32()), boss: optional(new Int32()) },
    {
      key: "id",
      references: {
        ofParent: {
          on: ["code"],
          table: "t/parents",
          to: ["code"],
          onDelete: "cascade",
          onUpdate: "cascade",
        },
        ofBoss: { on: ["boss"], table: "u/children", onDelete: "set null" },
      },
      checks: {
        notBoth: {
          or: [
            ["code", "<>", { column: "boss" }],
            ["id", "in", [0, 1]],
          ],
        },
      },
    },
  ),
  leaves: rowType(
    { id: serial(), child: optional(new Int32()), size: withDefault(new Int32(), 1) },
    { key: "id", references: { ofChild: { on: ["child"], table: "u/children" } } },
  ),
};

export type Name = keyof typeof TYPES;

/** The prefixes can be in different shards. */
export const KEYS = { parents: "t/parents", children: "u/children", leaves: "v/leaves" };

export type Values = Record<string, number | null>;

export type Step = { readonly table: Name } & (
  | { readonly kind: "insert" | "upsert"; readonly row: Values }
  | { readonly kind: "update"; readonly id: number; readonly row: Values }
  | { readonly kind: "delete"; readonly id: number }
  | { readonly kind: "append" | "write"; readonly rows: readonly Values[] }
  | { readonly kind: "prune"; readonly child: number }
);

/** A batch with the columns of the first row. */
export function batchOfValues(rows: readonly Values[]) {
  const columnOf = (name: string) =>
    vectorFromArray(
      rows.map((row) => row[name] ?? null),
      new Int32(),
    ).data[0]!;
  return new RecordBatch(Object.fromEntries(Object.keys(rows[0]!).map((name) => [name, columnOf(name)])));
}

/** Returns the generated keys. */
export async function runSteps(tx: TransactionContext, steps: readonly Step[]): Promise<number[]> {
  const keys: number[] = [];
  for (const step of steps) {
    const key = KEYS[step.table];
    const table = tx.table(key, TYPES[step.table] as typeof TYPES.leaves);
    switch (step.kind) {
      case "insert": {
        const id = await table.insert(step.row as never);
        if (step.table === "leaves") keys.push(id);
        break;
      }
      case "upsert":
        await table.upsert(step.row as never);
        break;
      case "update":
        await table.update(step.id, step.row);
        break;
      case "delete":
        await table.delete(step.id);
        break;
      case "prune":
        for (const { id, child } of (await table.page()).rows)
          if (child === step.child) await table.delete(id);
        break;
      default:
        await tx[step.kind](key, batchOfValues(step.rows));
    }
  }
  return keys;
}

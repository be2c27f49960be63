/** What a column gets if a change gives it no value, or DEFAULT. Every route takes its defaults from here. */
import { randomUUID } from "node:crypto";
import type { Field } from "@khonsu/core/apache-arrow";
import type { Cell } from "@khonsu/core/internal";
import { RuledTable, sqlDefaultOf, textOfCell } from "@khonsu/core/tables";
import { timeWriter } from "../values/cells.ts";
import { isLonger, lengthOf } from "../values/text-length.ts";
import type { TableRef } from "./names.ts";
import type { TableShape } from "./table-shape.ts";

export type DefaultValue =
  | { readonly kind: "null" | "sequence" }
  /** The time of the statement, which is the same in all of its rows. */
  | { readonly kind: "time"; readonly make: (milliseconds: number) => Cell }
  | { readonly kind: "cell"; readonly make: () => Cell }
  /** A constant of a type that only the engine can read from text, or one that is too long. */
  | { readonly kind: "text"; readonly text: string };

/** @param position that of a stored column, which may be the hidden key */
export function defaultOf(table: TableShape & { readonly ref: TableRef }, position: number): DefaultValue {
  const { columns, metadata, ref, schemaOfRows } = table;
  const [column, field] = [columns[position], schemaOfRows.fields[position]!];
  if (column === undefined) return { kind: "cell", make: () => randomUUID() };
  const definition = metadata?.definition;
  const fillers =
    definition === undefined ? [] : RuledTable.of(ref.key!, metadata!.schema, definition).fillers;
  const filler = fillers.find((each) => each.position === position);
  if (filler?.sequence !== undefined) return { kind: "sequence" };
  if (filler !== undefined) {
    const isTime = definition!.rules?.defaults.some(
      (rule) => rule.column === field.name && rule.kind === "now",
    );
    const make = isTime ? timeWriter(field) : undefined;
    return make === undefined ? cellDefault(field, () => filler.make()) : { kind: "time", make };
  }
  if (column.default === undefined) return { kind: "null" };
  const cell = sqlDefaultOf(field);
  return cell === undefined ? { kind: "text", text: column.default } : cellDefault(field, () => cell);
}

/**
 * A text that is too long for its column is left to the engine's route, which refuses it once a row takes it.
 *
 * @param make all its texts have one length, since it gives a constant or a UUID
 */
function cellDefault(field: Field, make: () => Cell): DefaultValue {
  const length = lengthOf(field);
  const cell = length === undefined ? null : make();
  if (typeof cell === "string" && isLonger(textOfCell(cell), length!))
    return { kind: "text", text: textOfCell(cell) };
  return { kind: "cell", make };
}

/**
 * Decides the columns of the batches that a file is converted to: the file's own columns, or those of a
 * schema, matched by name.
 */
import { Field, Schema } from "@khonsu/core/apache-arrow";
import { ambiguityIn, withColumns } from "../values/column-names.ts";
import { givenColumns } from "../values/omitted-columns.ts";
import { typeText } from "../values/type-text.ts";
import type { ColumnPlan } from "./column-plan.ts";
import type { Layout } from "./layout.ts";
import { RowFault } from "./row-fault.ts";
import type { TextOptions } from "./text-options.ts";

/**
 * @param isComplete whether all rows were examined
 * @throws RowFault if the columns of the file and of the schema differ
 */
export function planColumns(
  layout: Layout,
  options: TextOptions,
  isComplete: boolean,
): readonly ColumnPlan[] {
  if (!isComplete && options.schema !== undefined)
    layout.expect?.(givenColumns(options.schema, layout.names).fields.map(({ name }) => name));
  const { names, headerLine, isRectangular } = layout;
  const judged = layout.judge();
  const { schemaOf = "user", isPartial = !isRectangular } = options;
  const owner = schemaOf === "user" ? "schema" : "table";
  const schema =
    options.schema ?? new Schema(names.map((name, at) => new Field(name, judged[at]!.type, true)));
  const wanted = schema.fields.map(({ name }) => name);
  const ambiguity = ambiguityIn(names, wanted, `the ${owner}`);
  if (ambiguity !== undefined) throw new RowFault(headerLine, ambiguity);
  const positions = new Map(names.map((name, at) => [name, at]));
  const plans = givenColumns(schema, names).fields.map((field) => {
    const at = positions.get(field.name) ?? -1;
    if (at < 0 && !(isPartial && (field.nullable || !isRectangular)))
      throw new RowFault(
        headerLine,
        withColumns(`there is no column ${JSON.stringify(field.name)}, which the ${owner} has`, names),
      );
    const found = judged[at];
    // All cells were found to keep their value in this type, so the conversion need not check that again.
    const isChecked = isComplete && found !== undefined && typeText(found.type) === typeText(field.type);
    const isNamed = isChecked || (options.schema !== undefined && schemaOf === "user");
    return { field, at, format: { ...found?.format, isNamed } };
  });
  const known = new Set(wanted);
  const unknown = names.find((name) => !known.has(name));
  if (unknown !== undefined)
    throw new RowFault(
      headerLine,
      withColumns(`the ${owner} has no column ${JSON.stringify(unknown)}, which the file has`, names),
    );
  return plans;
}

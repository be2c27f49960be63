/**
 * Lets rows for a table omit the columns that have defaults. A conversion to the table's schema then leaves
 * them out, where it would fill them with null or refuse the rows, and the store supplies their values.
 */
import { Schema } from "@khonsu/core/apache-arrow";
import { sqlDefaultPositions, type TableDefinition } from "@khonsu/core/tables";

/** Schema metadata with the names of these columns. Converted rows do not have it. */
const DEFAULTED = "khonsu:defaulted";

/** The schema to convert rows to. @internal */
export function withDefaultsOf(schema: Schema, definition: TableDefinition | undefined): Schema {
  const names = [
    ...(definition?.rules?.defaults.map(({ column }) => column) ?? []),
    ...sqlDefaultPositions(schema).map((position) => schema.fields[position]!.name),
  ];
  if (names.length === 0) return schema;
  return new Schema(schema.fields, new Map([...schema.metadata, [DEFAULTED, JSON.stringify(names)]]));
}

/** A result of `withDefaultsOf` without the omitted columns that have defaults; any other schema as it is. */
export function givenColumns(schema: Schema, given: readonly string[]): Schema {
  const defaulted = schema.metadata.get(DEFAULTED);
  if (defaulted === undefined) return schema;
  const isOmitted = (name: string) =>
    !given.includes(name) && (JSON.parse(defaulted) as string[]).includes(name);
  const metadata = new Map([...schema.metadata].filter(([key]) => key !== DEFAULTED));
  return new Schema(
    schema.fields.filter(({ name }) => !isOmitted(name)),
    metadata,
  );
}

/** Changes which columns of a table may hold null (TB-14). */
import { Field, type RecordBatch, type Schema } from "apache-arrow";
import { withChildFields, withFields } from "../arrow/dictionaries/index-types.ts";
import { childFields } from "../arrow/layout.ts";
import { positionsByName } from "../arrow/schema.ts";
import { hasForbiddenNull } from "../row-codec/recode.ts";

/**
 * The stored schema with the nullable flags of the declared columns, at every depth. It is the same object if
 * no flag differs. Key columns are left alone, because they never hold null whatever their flag says.
 *
 * @param declared its columns have the same values as the stored columns of the same names
 */
export function withNullability(stored: Schema, declared: Schema, key: readonly string[]): Schema {
  const positions = positionsByName(declared.fields);
  const fields = stored.fields.map((field) => {
    const wanted = declared.fields[positions.get(field.name) ?? -1];
    return wanted === undefined || key.includes(field.name) ? field : withFlagsOf(wanted, field);
  });
  return withFields(stored, fields);
}

function withFlagsOf(declared: Field, stored: Field): Field {
  const children = childFields(stored.type).map((child, i) => {
    const wanted = childFields(declared.type)[i];
    return wanted === undefined ? child : withFlagsOf(wanted, child);
  });
  const field = withChildFields(stored, children);
  return field.nullable === declared.nullable
    ? field
    : new Field(field.name, field.type, declared.nullable, field.metadata);
}

/**
 * The name of the first column whose rows have a null that `after` no longer allows.
 *
 * @param after a result of `withNullability` for `before`
 * @param rows returns all rows of the table. It is called only if a column has become stricter.
 */
export function columnWithNull(
  before: Schema,
  after: Schema,
  rows: () => readonly RecordBatch[],
): string | undefined {
  return after.fields.find(
    (field, i) =>
      isStricter(field, before.fields[i]!) &&
      rows().some(({ data }) => hasForbiddenNull(data.children[i]!, field)),
  )?.name;
}

function isStricter(after: Field, before: Field): boolean {
  const former = childFields(before.type);
  return (
    (before.nullable && !after.nullable) ||
    childFields(after.type).some((child, i) => isStricter(child, former[i]!))
  );
}

/**
 * Replaces a row type from another copy of this package by one of this copy (AV-4). An app that runs in the
 * command has such row types. Their schemas belong to the other copy's apache-arrow, and their methods may be
 * those of another version, so only their description is used.
 */
import { introduceTypes } from "../arrow/introduce-types.ts";
import { memoize } from "../arrow/memoize.ts";
import { KhonsuError } from "../errors.ts";
import { RowType, type SomeRowType } from "./row-type.ts";

/**
 * The row type itself, or its counterpart, which is the same object each time.
 *
 * @throws KhonsuError `KHONSU_INVALID_OPTION` if it is not a row type
 * @internal
 */
export function ownRowType<R extends object>(type: SomeRowType<R>): SomeRowType<R> {
  return type instanceof RowType ? type : (counterpartOf(type) as SomeRowType<R>);
}

/** Every version has to keep the properties that are read here, including the internal ones. */
const counterpartOf = memoize((type: SomeRowType): unknown => {
  if (!Array.isArray(type.keyColumns) || !Array.isArray(type.columnTypes)) {
    const message = "Cannot use the row type: it must be a result of rowType";
    throw new KhonsuError("KHONSU_INVALID_OPTION", message);
  }
  const { schema, isKeyArray, keyColumns, indexes, columnTypes, keyColumn, rules, partitioning } = type;
  introduceTypes(schema.fields[0]!.type);
  return new RowType(
    schema,
    isKeyArray ? keyColumns : keyColumns[0]!,
    indexes,
    columnTypes,
    keyColumn,
    rules,
    partitioning,
  );
});

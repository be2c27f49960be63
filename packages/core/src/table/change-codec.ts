/** Encodes a definition change as text plus an empty batch, for logs. */

import { Schema } from "apache-arrow";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import { decodeBatches, encodeBatches } from "../ipc/ipc.ts";
import { decodeRules, isIndex, isNames, malformed, parseObject } from "./definition.ts";
import type { Alter, TableChange } from "./table-change.ts";

/** @internal */
export interface EncodedChange {
  readonly change: string;
  /** The columns of a `define`, as a result of `encodeBatches`. Empty if it has none. */
  readonly rows: Uint8Array;
}

/** @internal */
export function encodeTableChange(change: TableChange): EncodedChange {
  if (change.kind === "alter") return { change: JSON.stringify(change), rows: new Uint8Array(0) };
  const { schema, ...rest } = change;
  const rows = schema.fields.length === 0 ? new Uint8Array(0) : encodeBatches([emptyBatchOf(schema)]);
  return { change: JSON.stringify(rest), rows };
}

/** Whether an encoded change is a strict definition (TB-14). Never throws. @internal */
export function isStrictChange(change: string): boolean {
  // Quotation marks within names are escaped, so only the property matches.
  return change.includes('"isStrict":true');
}

/** Like `hasSetNull`, for an encoded change. Never throws. @internal */
export function isChangeWithSetNull(change: string): boolean {
  return change.includes('"setNull":[');
}

/** Whether an encoded change is one of `alterTable`. Never throws. @internal */
export function isAlteration(change: string): boolean {
  return change.includes('"kind":"alter"');
}

/**
 * @internal
 * @throws KhonsuError `KHONSU_STORAGE_CORRUPT` unless it is a result of `encodeTableChange`
 */
export function decodeTableChange({ change, rows }: EncodedChange): TableChange {
  const { kind, key, indexes, reusesNames, isStrict, rename, drop, dropIndexes, ...further } =
    parseObject(change);
  const rules = further.rules === undefined ? {} : { rules: decodeRules(further.rules) };
  if (
    kind === "define" &&
    isNames(key) &&
    key.length > 0 &&
    Array.isArray(indexes) &&
    indexes.every(isIndex)
  ) {
    const schema = rows.length === 0 ? new Schema([]) : decodeBatches(rows)[0]!.schema;
    return {
      kind,
      schema,
      key,
      indexes,
      reusesNames: reusesNames === true,
      isStrict: isStrict === true,
      ...rules,
    };
  }
  const isPair = (pair: unknown): pair is [string, string] => isNames(pair) && pair.length === 2;
  if (
    kind === "alter" &&
    Array.isArray(rename) &&
    rename.every(isPair) &&
    isNames(drop) &&
    isNames(dropIndexes)
  ) {
    // Clients of earlier releases send names that a stored schema cannot hold.
    const renamed = rename.map(([from, to]) => [from, to.toWellFormed()] as const);
    return { kind, rename: renamed, drop, dropIndexes, ...rules, ...furtherAlterations(further) };
  }
  throw malformed();
}

function furtherAlterations({
  renameIndexes,
  sqlDefaults,
  retiredRules,
}: Record<string, unknown>): Partial<Alter> {
  const arePairs = (pairs: unknown, mayBeNull: boolean) =>
    pairs === undefined ||
    (Array.isArray(pairs) &&
      pairs.every(
        (pair) => Array.isArray(pair) && isNames([pair[0], pair[1] === null && mayBeNull ? "" : pair[1]]),
      ));
  if (!arePairs(renameIndexes, false) || !arePairs(sqlDefaults, true) || !isNames(retiredRules ?? []))
    throw malformed();
  return { renameIndexes, sqlDefaults, retiredRules } as Partial<Alter>;
}

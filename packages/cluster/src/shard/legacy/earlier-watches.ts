/** The changes that a watch gets if its client is from before `TABLES_VERSION`. */
import { columnsOfKey, plainKeyName } from "@khonsu/core/tables";
import { hasDictionaries } from "@khonsu/core/values";
import type { RowsChange } from "../rows-change.ts";
import type { ShardValue } from "../values/shard-value.ts";

/** As in `changes.ts`. */
interface ChangedKey {
  readonly key: string;
  readonly value: ShardValue | undefined;
  readonly rows?: readonly RowsChange[] | undefined;
}

/** Earlier releases find rows by one column only, and cannot widen a dictionary when they apply a change. */
export function forEarlierClient(change: ChangedKey, value: ShardValue | undefined): ChangedKey {
  if (change.rows === undefined || value === undefined) return change;
  if (columnsOfKey(value.keyColumn!).length > 1) return { key: change.key, value };
  const rows = change.rows.map((each) => ({ ...each, keyColumn: plainKeyName(each.keyColumn) }));
  return hasDictionaries(value.decode().schema) ? { ...change, rows, value } : { ...change, rows };
}

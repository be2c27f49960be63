/** Finds a table whose name is written in another case, or with or without the schema `public`. */
import { editDistance } from "@khonsu/files/internal/values";
import { SqlError } from "../sql-error.ts";
import { tableKeys } from "./listing.ts";
import { counterpartOf, type TableRef } from "./names.ts";
import { tableText } from "./rule-text.ts";
import type { Snapshot } from "./snapshot.ts";
import { readShape } from "./table-shape.ts";

const SUGGESTIONS_MAX = 3;

/** @throws SqlError `KHONSU_TABLE_ABSENT`, which suggests the most similar names */
export async function similarRef(snapshot: Snapshot, { key, prefix }: TableRef): Promise<TableRef> {
  if (prefix !== undefined)
    throw new SqlError("KHONSU_TABLE_ABSENT", `No key begins with ${JSON.stringify(prefix)}`);
  const keys = await tableKeys(snapshot);
  const same = await similarKey(snapshot, key, keys);
  if (same !== undefined) return { key: same };
  const near = nearest(
    key,
    keys.filter((each) => each !== key),
  ).map(tableText);
  const hint = near.length === 0 ? "" : `; there is ${near.join(", ")}`;
  throw new SqlError("KHONSU_TABLE_ABSENT", `There is no table ${tableText(key)}${hint}`);
}

/** The one of `keys` that a name means; undefined if there is none, or more than one. */
async function keyInOtherCase(
  snapshot: Snapshot,
  key: string,
  keys: readonly string[],
): Promise<string | undefined> {
  const present: string[] = [];
  for (const each of keys)
    if (canMean(key, each) && (await readShape(snapshot, { key: each })) !== undefined) present.push(each);
  return present.length === 1 ? present[0] : undefined;
}

/** The table that a name means if none has exactly its key (SQ-19). */
export async function similarKey(
  snapshot: Snapshot,
  key: string,
  keys: readonly string[],
): Promise<string | undefined> {
  const inOtherCase = await keyInOtherCase(snapshot, key, keys);
  if (inOtherCase !== undefined) return inOtherCase;
  const other = counterpartOf(key);
  if (other === undefined || (await readShape(snapshot, { key: other })) !== undefined) return other;
  return keyInOtherCase(snapshot, other, keys);
}

/** Whether a statement that names the first key can mean the second. */
export function canMean(named: string, key: string): boolean {
  // Without quotation marks the key prices.csv looks like a schema and a table.
  return [named, named.replaceAll("/", ".")].some((each) => each.toLowerCase() === key.toLowerCase());
}

function nearest(wanted: string, keys: readonly string[]): readonly string[] {
  const last = wanted.slice(wanted.lastIndexOf("/") + 1).toLowerCase();
  const most = Math.max(1, Math.floor(last.length / 3));
  return keys
    .map((key) => ({ key, name: key.slice(key.lastIndexOf("/") + 1).toLowerCase() }))
    .filter(({ name }) => Math.abs(name.length - last.length) <= most)
    .map(({ key, name }) => ({ key, far: editDistance(last, name) }))
    .filter(({ far }) => far <= most)
    .sort((a, b) => a.far - b.far)
    .slice(0, SUGGESTIONS_MAX)
    .map(({ key }) => key);
}

/** Finds a table whose name is written in another case, and else names those that look most like it. */
import { editDistance } from "@khonsu/files/values";
import { SqlError } from "../sql-error.ts";
import { nameOf, type TableRef } from "../tables/names.ts";
import type { Snapshot } from "../tables/table-value.ts";
import { quotedName } from "../text/quote.ts";

const SUGGESTIONS_MAX = 3;

/** @throws SqlError `KHONSU_TABLE_ABSENT` unless one key, and only one, differs in nothing but its case */
export async function similarRef({ tx }: Snapshot, { key, prefix }: TableRef): Promise<TableRef> {
  if (prefix !== undefined)
    throw new SqlError("KHONSU_TABLE_ABSENT", `No key begins with ${JSON.stringify(prefix)}`);
  const keys: string[] = [];
  for await (const [each] of tx.scan()) keys.push(each);
  // Without quotation marks the key prices.csv looks like a schema and a table.
  const written = [key, key.replaceAll("/", ".")].map((each) => each.toLowerCase());
  const [same, ...others] = keys.filter((each) => written.includes(each.toLowerCase()));
  if (same !== undefined && others.length === 0) return { key: same };
  const near = nearest(key, keys).map(nameText);
  const hint = near.length === 0 ? "" : `; there is ${near.join(", ")}`;
  throw new SqlError("KHONSU_TABLE_ABSENT", `There is no table ${nameText(key)}${hint}`);
}

function nameText(key: string): string {
  const { schema, name } = nameOf(key);
  const parts = schema === "main" ? [name] : [schema, name];
  return parts.map((part) => (/^[a-z_][a-z0-9_]*$/.test(part) ? part : quotedName(part))).join(".");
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

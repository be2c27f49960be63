/** Runs TRUNCATE with RESTRICT or CASCADE. As in PostgreSQL, the action of a reference has no part in it. */
import type { TableRules } from "@khonsu/core";
import { NO_RULES, offeredInternalsOf } from "@khonsu/core/tables";
import type { ChangeContext } from "../change/change-run.ts";
import type { Path } from "../parse/definition.ts";
import { refOf } from "../tables/names.ts";
import { similarRef } from "../tables/similar-ref.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import { readShape } from "../tables/table-shape.ts";
import { readValue } from "../tables/table-value.ts";
import { unsupported } from "../text/check-statement.ts";
import { findTable } from "./find-table.ts";

/**
 * @returns the number of rows that the named tables had
 * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED` without `cascades`, if another table refers to one of them
 */
export async function truncate(
  { snapshot }: ChangeContext,
  names: readonly Path[],
  cascades: boolean,
): Promise<number> {
  const { tx, write, written } = snapshot;
  const keys = new Set<string>();
  for (const name of names) for (const key of await keysNamed(snapshot, name)) keys.add(key);
  let count = 0;
  for (const key of keys) count += (await tx.describeTable(key))?.rowCount ?? 0;
  // The loop also visits the keys that it adds.
  for (const key of cascades ? keys : [])
    for (const referrer of (await rulesOf(snapshot, key)).referrers) {
      // A restore may leave a table in the list that no longer has the reference.
      const { references } = await rulesOf(snapshot, referrer);
      if (references.some(({ table }) => table === key)) keys.add(referrer);
    }
  const [first, ...others] = keys;
  const table = offeredInternalsOf(tx).batchTable?.(first!);
  if (table === undefined) throw unsupported("TRUNCATE with options in this store", "Leave them out.");
  await write(
    [...keys].map((key) => ({ key })),
    () => table.truncate(others),
  );
  for (const key of keys) written.add(key);
  return count;
}

async function rulesOf(snapshot: Snapshot, key: string): Promise<TableRules> {
  return (await readShape(snapshot, { key }))?.metadata?.definition?.rules ?? NO_RULES;
}

/** At least one. A name that ends in `*` stands for all keys with its prefix. */
async function keysNamed(snapshot: Snapshot, name: Path): Promise<readonly string[]> {
  const ref = refOf(name);
  if (ref.prefix === undefined) return [(await findTable(snapshot, name, false))!.key];
  const value =
    (await readValue(snapshot, ref)) ?? (await readValue(snapshot, await similarRef(snapshot, ref)));
  return value!.keys!.map(({ key }) => key);
}

/** Runs TRUNCATE. As in PostgreSQL, the action of a reference has no part in it. */
import type { MaybePromise, TableRules } from "@khonsu/core";
import { emptyBatchOf, NO_RULES, offeredInternalsOf } from "@khonsu/core/tables";
import type { ChangeContext } from "../change/change-run.ts";
import type { Path } from "../parse/definition.ts";
import { refOf } from "../tables/names.ts";
import { similarRef } from "../tables/similar-ref.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import { readShape } from "../tables/table-shape.ts";
import { readValue } from "../tables/table-value.ts";
import { unsupported } from "../text/check-statement.ts";
import { atomically } from "../transaction/guarded-writes.ts";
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
  const removeRows = table === undefined ? await emptying(snapshot, keys) : () => table.truncate(others);
  await write(
    [...keys].map((key) => ({ key })),
    removeRows,
  );
  for (const key of keys) written.add(key);
  return count;
}

/** The writes that empty tables in a store that has no `batchTable`, and so cannot truncate. */
async function emptying(snapshot: Snapshot, keys: ReadonlySet<string>): Promise<() => MaybePromise<void>> {
  const { tx } = snapshot;
  const steps: (() => unknown)[] = [];
  for (const key of keys) {
    // A write of no rows would delete the rows that refer to the old ones.
    if ((await tx.describeTable(key))?.rules?.referrers.some((referrer) => referrer !== key))
      throw unsupported("In this store, TRUNCATE of a table that others refer to", "Use DELETE.");
    const none = emptyBatchOf((await readShape(snapshot, { key }))!.schemaOfRows);
    steps.push(() => tx.write(key, none));
  }
  return () => atomically(tx, steps);
}

async function rulesOf(snapshot: Snapshot, key: string): Promise<TableRules> {
  return (await readShape(snapshot, { key }))?.metadata?.definition?.rules ?? NO_RULES;
}

/** At least one. A name that ends in `*` stands for all keys with its prefix. */
async function keysNamed(snapshot: Snapshot, name: Path): Promise<readonly string[]> {
  const ref = refOf(name);
  if (ref.isList) throw unsupported("TRUNCATE of the catalog", "Its tables can only be read.");
  if (ref.prefix === undefined) return [(await findTable(snapshot, name, false))!.key];
  const value =
    (await readValue(snapshot, ref)) ?? (await readValue(snapshot, await similarRef(snapshot, ref)));
  return value!.keys!.map(({ key }) => key);
}

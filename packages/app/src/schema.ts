/** AP-11: brings a store up to date with an app, by declaring its tables and running its new migrations. */
import { date, type RowType, rowType } from "@khonsu/core";
import { Utf8 } from "apache-arrow";
import { type App, tablesIn } from "./definition.ts";
import { type AppStore, SERIALIZABLE } from "./execution/call.ts";
import { prepareOutcomes } from "./execution/outcomes.ts";
import type { Environment } from "./options.ts";
import { hasPlaceholders } from "./route.ts";

const MIGRATIONS = "khonsu.migrations.v1";
const MigrationRow = rowType({ name: new Utf8(), ranAt: date() }, { key: "name" });

/** Several nodes may do this at once: they conflict on the record of a migration, so only one commits it. */
export async function prepareStore(
  { tables, migrations, functions }: App,
  store: AppStore,
  { onEvent, wallClock }: Environment,
): Promise<void> {
  const mutations = Object.values(functions).filter(({ kind }) => kind === "mutation");
  await store.transact(async (tx) => {
    for (const [name, type] of Object.entries(tables))
      await tx.defineTable(name, type as RowType<Record<string, unknown>>);
    for (const route of new Set(mutations.map(({ route }) => route)))
      if (!hasPlaceholders(route)) await prepareOutcomes(tx, route);
    if (migrations.length > 0) await tx.defineTable(MIGRATIONS, MigrationRow);
  }, SERIALIZABLE);
  for (const migration of migrations) {
    const { name } = migration;
    const hasRun = await store.transact(async (tx) => {
      const records = tx.table(MIGRATIONS, MigrationRow);
      if ((await records.get(name)) !== undefined) return false;
      await records.insert({ name, ranAt: new Date(wallClock()) });
      await migration.run({ tables: tablesIn(tx, tables), tx });
      return true;
    }, SERIALIZABLE);
    if (hasRun) onEvent({ kind: "migrated", name });
  }
}

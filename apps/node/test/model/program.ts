/** The seeded programs of the model test. */
import type { Random } from "@khonsu/testkit/values";

/** `declared` has a definition with the indexes `byN` and the unique `byU`. `plain` has none. */
export const TABLES = ["t/declared", "t/plain"] as const;

export type TableName = (typeof TABLES)[number];

export interface Row {
  readonly id: number;
  readonly n: number;
  readonly u: string | null;
}

/** `stamp` selects the values of the generated columns. Null: the row was added without them. */
export interface WholeRow extends Row {
  readonly stamp: number | null;
}

export interface Range {
  /** Undefined for the primary key. */
  readonly index: "byN" | undefined;
  readonly from: number;
  readonly to: number;
}

export type BatchMode = "write" | "append" | "upsert";

export type Step = { readonly table: TableName } & (
  | { readonly kind: "get" | "delete"; readonly id: number }
  | { readonly kind: "insert" | "put"; readonly row: Row }
  | { readonly kind: "update"; readonly id: number; readonly changes: Partial<Omit<Row, "id">> }
  | { readonly kind: "find"; readonly u: string }
  | { readonly kind: "page"; readonly range: Range; readonly reverse: boolean; readonly limit: number }
  | { readonly kind: "count" | "deleteRange"; readonly range: Range }
  | { readonly kind: BatchMode; readonly rows: readonly WholeRow[] }
  | { readonly kind: "read" | "savepoint" | "rollback" }
);

export type BatchStep = Extract<Step, { kind: BatchMode }>;

export type Action =
  | {
      readonly kind: "transaction";
      readonly steps: readonly Step[];
      readonly isolation: "serializable" | "repeatable-read" | "read-committed";
      readonly isAborted: boolean;
    }
  /** SQLite runs the same text. */
  | { readonly kind: "sql"; readonly text: string }
  /** Through Flight or the command line, if the store supports them. */
  | { readonly kind: "load"; readonly step: BatchStep }
  | { readonly kind: "restart" }
  /** Changes the schema and changes it back, with a restart after each. */
  | { readonly kind: "alter"; readonly table: TableName; readonly change: SchemaChange };

const SCHEMA_CHANGES = ["add column", "rename table", "rename column", "nullability"] as const;

export type SchemaChange = (typeof SCHEMA_CHANGES)[number];

/** The actions with `count` schema changes at even distances. Eight in a row cover each change and table. */
export function withSchemaChanges(actions: readonly Action[], count: number, seed: number): Action[] {
  const all = [...actions];
  for (let i = count; i > 0; i--) {
    const turn = seed + i;
    const change = SCHEMA_CHANGES[turn % SCHEMA_CHANGES.length]!;
    // Only a declared table has a definition to change.
    const table = change === "nullability" ? "t/declared" : TABLES[(turn >> 2) % 2]!;
    all.splice(Math.floor((i * actions.length) / (count + 1)), 0, { kind: "alter", table, change });
  }
  return all;
}

const IDS = 40;
const NS = 8;

export function generateProgram(random: Random, length: number): Action[] {
  let nextId = IDS;
  const u = () => `u${random.below(3 * IDS)}`;
  const row = (id = random.below(IDS)): Row => ({
    id,
    n: random.below(NS),
    u: random.chance(3) ? null : u(),
  });
  const range = (table: TableName): Range => {
    const index = table === "t/declared" && random.chance() ? "byN" : undefined;
    const from = random.below(index === undefined ? IDS : NS);
    return { index, from, to: from + random.below(index === undefined ? IDS / 2 : 3) };
  };
  const batch = (table: TableName, kind: BatchMode): BatchStep => {
    const ids = random.shuffle([...Array(IDS).keys()]).slice(0, 1 + random.below(kind === "write" ? 25 : 6));
    // Whether a table without a definition rejects a duplicate depends on how it was last written.
    const isNew = kind === "append" && (table === "t/plain" || !random.chance(4));
    const rows = ids.map((id) => ({ ...row(isNew ? nextId++ : id), stamp: random.below(2 ** 30) }));
    return {
      kind,
      table,
      rows: kind === "write" ? rows.map((each) => ({ ...each, u: `u${each.id}` })) : rows,
    };
  };
  const step = (table: TableName): Step => {
    const id = random.below(IDS);
    return random.pick<() => Step>([
      () => ({ table, kind: "get", id }),
      () => ({ table, kind: "delete", id }),
      () => ({ table, kind: "insert", row: row() }),
      () => ({ table, kind: "put", row: row() }),
      () => ({ table, kind: "update", id, changes: { n: random.below(NS) } }),
      () => ({ table, kind: "update", id, changes: { u: u() } }),
      () => ({ table: "t/declared", kind: "find", u: u() }),
      () => ({
        table,
        kind: "page",
        range: range(table),
        reverse: random.chance(),
        limit: 1 + random.below(6),
      }),
      () => ({ table, kind: random.chance(4) ? "deleteRange" : "count", range: range(table) }),
      () => batch(table, "upsert"),
      () => batch(table, random.chance(3) ? "write" : "append"),
      () => ({ table, kind: random.pick(["read", "savepoint", "rollback"] as const) }),
    ])();
  };
  const statement = (table: TableName): string => {
    const { id, n } = row();
    const [name, other] = [`"${table}"`, `"${random.pick(TABLES)}"`];
    return random.pick([
      () => `insert into ${name} (id, n, u) values (${table === "t/plain" ? nextId++ : id}, ${n}, '${u()}')`,
      () => `update ${name} set n = (n + 1) % ${NS} where id between ${id} and ${id + 5}`,
      () => `update ${name} set u = '${u()}' where id = ${id}`,
      () => `delete from ${name} where n = ${n} and id not in (select id from ${other} where u like 'u1%')`,
      () => `select id, n, u from ${name} where n >= ${n} or id = ${id} order by id`,
    ])();
  };
  return Array.from({ length }, (): Action => {
    const [table, choice] = [random.pick(TABLES), random.below(40)];
    if (choice === 0) return { kind: "restart" };
    if (choice < 8) return { kind: "sql", text: statement(table) };
    if (choice < 11) return { kind: "load", step: batch(table, random.pick(["write", "append", "upsert"])) };
    return {
      kind: "transaction",
      steps: Array.from({ length: 1 + random.below(7) }, () =>
        step(random.chance(5) ? random.pick(TABLES) : table),
      ),
      isolation: random.pick(["serializable", "repeatable-read", "read-committed"]),
      isAborted: random.chance(12),
    };
  });
}

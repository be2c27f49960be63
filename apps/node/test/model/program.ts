/** The seeded programs of the model test. */
import type { Random } from "@khonsu/testkit/internal";

/**
 * `declared` has a definition with indexes and one of `KEYS`. `plain` is used by `id`, and has none until
 * a row is written.
 */
export const TABLES = ["t/declared", "t/plain"] as const;

export type TableName = (typeof TABLES)[number];

export const indexesWith = (columns: readonly string[]) => ({
  byN: { on: ["n"] },
  byNU: { on: ["n", "u"] },
  byU: { on: ["u", ...columns], unique: true },
});

export const KEYS = { integer: ["id"], text: ["k"], composite: ["k", "id"] } as const;

export type KeyKind = keyof typeof KEYS;

/** A partitioned table needs the first column of its key in each unique index (PT-5). */
export function uniqueWith({ keyKind, isPartitioned }: Pick<ProgramOptions, "keyKind" | "isPartitioned">) {
  return isPartitioned === true ? KEYS[keyKind].slice(0, 1) : [];
}

/** The partitions of the declared table, by the first column of its key. */
export type Layout =
  { readonly kind: "none" } | { readonly kind: "partitioned" | "copied"; readonly partitions: number };

/** The column `k` of a row. In a composite key, several rows share a value. */
export function textOf(kind: KeyKind, id: number): string {
  return `ø${String(kind === "composite" ? id >> 2 : id).padStart(5, "0")}`;
}

export interface Row {
  readonly id: number;
  readonly n: number;
  readonly u: string | null;
}

/**
 * `stamp` selects the values of the generated columns. Null: the row was added without them. Negative: an
 * `update` has set them, from JavaScript values.
 */
export interface WholeRow extends Row {
  readonly stamp: number | null;
}

export interface Range {
  /** Undefined for the primary key. */
  readonly index: "byN" | "byNU" | undefined;
  readonly from: number;
  readonly to: number;
}

export type BatchMode = "write" | "append" | "upsert";

/** They need the column `extra`, which the tables lack. Only a declared table gets the last two. */
const REFUSED_CALLS = ["insert", "update", "define", "alter"] as const;

/** Their rows have the column `extra`. All but the last set it to null. */
const NULL_CALLS = ["put", "update", "upsert", "index and put", "update others"] as const;

export type Step = { readonly table: TableName } & (
  | { readonly kind: "get" | "delete"; readonly id: number }
  | { readonly kind: "insert" | "put"; readonly row: Row }
  | { readonly kind: "update"; readonly id: number; readonly changes: Partial<Omit<WholeRow, "id">> }
  | { readonly kind: "refused"; readonly call: (typeof REFUSED_CALLS)[number]; readonly row: Row }
  /** Changes `n` of an existing row, whose other values are those of `row`. */
  | { readonly kind: "null"; readonly call: (typeof NULL_CALLS)[number]; readonly row: WholeRow }
  | { readonly kind: "find"; readonly u: string }
  /** A page, and the one after its cursor. */
  | { readonly kind: "pages"; readonly range: Range; readonly reverse: boolean; readonly limit: number }
  | { readonly kind: "count" | "deleteRange"; readonly range: Range }
  | { readonly kind: BatchMode; readonly rows: readonly WholeRow[] }
  /** `describe` gives the number of rows. */
  | { readonly kind: "read" | "has" | "describe" | "savepoint" | "rollback" }
  /** A nested transaction, which a violated constraint also aborts. */
  | { readonly kind: "nested"; readonly steps: readonly Step[]; readonly isAborted: boolean }
);

export type BatchStep = Extract<Step, { kind: BatchMode }>;

const ISOLATIONS = ["serializable", "repeatable-read", "read-committed"] as const;

type Isolation = (typeof ISOLATIONS)[number];

export type Action =
  | {
      readonly kind: "transaction";
      readonly steps: readonly Step[];
      readonly isolation: Isolation;
      readonly isAborted: boolean;
    }
  /** Takes a snapshot now, runs the steps on it after some more actions, and then rolls back. */
  | { readonly kind: "snapshot"; readonly steps: readonly Step[]; readonly actions: number }
  /** Two open transactions write the same row. The second to commit has the policy. */
  | {
      readonly kind: "race";
      readonly first: Step;
      readonly second: Step;
      readonly onConflict: "fail" | "ignore" | "replace";
    }
  /** An open transaction for each step catches its refusal. Then a commit removes the cause (RW-21). */
  | { readonly kind: "refusals"; readonly refused: readonly Step[]; readonly remedy: Step }
  /** The same with a commit that adds and fills `extra`. Open writers commit after it (TB-3). */
  | {
      readonly kind: "column race";
      readonly table: TableName;
      readonly refused: readonly Step[];
      readonly writers: readonly {
        readonly steps: readonly Step[];
        readonly isolation: "repeatable-read" | "read-committed";
      }[];
    }
  /** Follows a range with a live query and with `retry`, in place of the last one, or only ends that. */
  | { readonly kind: "live"; readonly step: Step | undefined }
  /** SQLite runs the same text. */
  | { readonly kind: "sql"; readonly text: string }
  /** Through Flight or the command line, if the store supports them. */
  | { readonly kind: "load"; readonly step: BatchStep }
  | { readonly kind: "restart" }
  /** Open snapshots and live queries continue across it. */
  | { readonly kind: "convert"; readonly layout: Layout }
  /** Changes the schema, changes rows and changes the schema back, with restarts in between. */
  | {
      readonly kind: "alter";
      readonly table: TableName;
      readonly change: SchemaChange;
      readonly steps: readonly Step[];
    };

const SCHEMA_CHANGES = [
  "drop indexes",
  "add column",
  "rename table",
  "rename column",
  "nullability",
] as const;

export type SchemaChange = (typeof SCHEMA_CHANGES)[number];

const IDS = 40;
const NS = 8;
/** More rows than a chunk holds, with ids above all others. Each batch is small enough to change rows. */
const MANY = { firstId: 10_000, batches: 2, rows: 2500, actions: 12 };

export interface ProgramOptions {
  /** The number of actions, without the schema changes and the others that each program has. */
  readonly length: number;
  /** They are at even distances. Ten in a row cover each change and table. */
  readonly schemaChanges: number;
  readonly keyKind: KeyKind;
  /** Whether the declared table has thousands of rows during some of the actions. */
  readonly hasManyRows?: boolean;
  /** Whether the declared table is partitioned, copied and joined again in turn. */
  readonly isPartitioned?: boolean | undefined;
}

export function generateProgram(
  random: Random,
  { length, schemaChanges, keyKind, hasManyRows = false, isPartitioned = false }: ProgramOptions,
): Action[] {
  let nextId = IDS;
  let races = 0;
  const u = () => `u${random.below(3 * IDS)}`;
  const row = (id = random.below(IDS)): Row => ({
    id,
    n: random.below(NS),
    u: random.chance(3) ? null : u(),
  });
  const range = (table: TableName): Range => {
    const index =
      table === "t/declared" && random.chance() ? random.pick(["byN", "byNU"] as const) : undefined;
    const from = random.below(index === undefined ? IDS : NS);
    return { index, from, to: from + random.below(index === undefined ? IDS / 2 : 3) };
  };
  const batch = (table: TableName, kind: BatchMode): BatchStep => {
    const ids = random.shuffle([...Array(IDS).keys()]).slice(0, 1 + random.below(kind === "write" ? 25 : 6));
    // Whether a table without a definition rejects a duplicate depends on how it was last written.
    const isNew = kind === "append" && (table === "t/plain" || !random.chance(4));
    const isNarrow = kind !== "upsert" && table === "t/declared" && random.chance(4);
    const stamp = () => (isNarrow ? null : random.below(2 ** 30));
    const rows = ids.map((id) => ({ ...row(isNew ? nextId++ : id), stamp: stamp() }));
    return {
      kind,
      table,
      rows: kind === "write" ? rows.map((each) => ({ ...each, u: `u${each.id}` })) : rows,
    };
  };
  const some = (most: number, make: () => Step) => Array.from({ length: 1 + random.below(most) }, make);
  /** A store checks the constraints of these at once. */
  const rowStep = (table: TableName): Step => {
    const id = random.below(IDS);
    return random.pick<() => Step>([
      () => ({ table, kind: "get", id }),
      () => ({ table, kind: "delete", id }),
      () => ({ table, kind: "insert", row: row() }),
      () => ({ table, kind: "update", id, changes: { n: random.below(NS) } }),
      () => ({ table, kind: "update", id, changes: { u: random.chance(4) ? null : u() } }),
      () => ({ table, kind: "update", id, changes: { stamp: -1 - random.below(2 ** 30) } }),
    ])();
  };
  const pages = (table: TableName): Step => ({
    table,
    kind: "pages",
    range: range(table),
    reverse: random.chance(),
    limit: 1 + random.below(4),
  });
  const step = (table: TableName): Step => {
    if (random.below(7) < 3) return rowStep(table);
    return random.pick<() => Step>([
      () => ({ table, kind: "put", row: row() }),
      () => ({ table: "t/declared", kind: "find", u: u() }),
      () => pages(table),
      () => ({ table, kind: "nested", steps: some(3, () => rowStep(table)), isAborted: random.chance() }),
      () => ({ table, kind: random.chance(4) ? "deleteRange" : "count", range: range(table) }),
      () => batch(table, "upsert"),
      () => batch(table, random.chance(3) ? "write" : "append"),
      () => ({ table, kind: random.pick(["has", "describe"] as const) }),
      () => ({ table, kind: random.pick(["read", "savepoint", "rollback"] as const) }),
    ])();
  };
  const deleteAndAppend = (table: TableName): Step[] => {
    const { rows } = batch(table, "upsert");
    return [...rows.map(({ id }): Step => ({ table, kind: "delete", id })), { table, kind: "append", rows }];
  };
  const statement = (table: TableName): string => {
    const { id, n } = row();
    const [name, other] = [`"${table}"`, `"${random.pick(TABLES)}"`];
    return random.pick([
      () => {
        const added = table === "t/plain" ? nextId++ : id;
        const update = `do update set n = (${name}.n + excluded.n) % ${NS}`;
        const clauses = ["", " on conflict do nothing", ` on conflict (${KEYS[keyKind]}) ${update}`];
        const clause = table === "t/plain" ? "" : clauses[id % clauses.length];
        // A function sends the statement to DuckDB.
        const value = n % 2 === 0 ? n : `abs(${n})`;
        return `insert into ${name} (id, n, u, k) values (${added}, ${value}, '${u()}', '${textOf(keyKind, added)}')${clause}`;
      },
      () => `update ${name} set n = (2 * n + 2) / 2 % ${NS} where id between ${id} and ${id + 5}`,
      () => `update ${name} set u = '${u()}' where id = ${id}`,
      () => `delete from ${name} where n = ${n} and id not in (select id from ${other} where u like 'u1%')`,
      () => `select id, n, u from ${name} where n >= ${n} or id = ${id} order by id`,
      () => `select id, n, u from ${name} where (id > ${id} and not n = ${n}) order by id desc limit 3`,
      () =>
        `select a.id, b.n, b.u from ${name} a left join ${other} b on b.id = a.n where a.id in (${id}, ${n}) order by 1`,
      () => `delete from ${name} where (id = ${id} or id = ${n}) and u is not null`,
    ])();
  };
  const snapshot = (table: TableName): Action => ({
    kind: "snapshot",
    steps: [pages(table), ...some(8, () => step(table)), { table, kind: "read" }],
    actions: 1 + random.below(12),
  });
  const race = (table: TableName): Action => {
    const id = random.below(IDS);
    const put = (): Step => ({ table, kind: "put", row: { ...row(id), u: `r${races++}` } });
    return {
      kind: "race",
      first: put(),
      second: put(),
      onConflict: random.pick(["fail", "ignore", "replace"]),
    };
  };
  const alter = (turn: number): Action => {
    const change = SCHEMA_CHANGES[turn % SCHEMA_CHANGES.length]!;
    // Only a declared table has a definition to change.
    const table = change === "nullability" || change === "drop indexes" ? "t/declared" : TABLES[turn % 2]!;
    const steps = change.startsWith("rename") ? [] : some(12, () => rowStep(table));
    return { kind: "alter", table, change, steps };
  };
  const fill = TABLES.map((table): Action => ({ kind: "load", step: batch(table, "write") }));
  const actions = Array.from({ length }, (): Action => {
    const [table, choice] = [random.pick(TABLES), random.below(48)];
    if (choice >= 44) return snapshot(table);
    if (choice >= 42) return race(table);
    if (choice >= 40) return { kind: "live", step: random.chance(3) ? undefined : pages(table) };
    if (choice === 0) return { kind: "restart" };
    if (choice < 8) return { kind: "sql", text: statement(table) };
    if (choice < 11) return { kind: "load", step: batch(table, random.pick(["write", "append", "upsert"])) };
    return {
      kind: "transaction",
      steps: [
        ...(choice < 14 ? deleteAndAppend(table) : []),
        ...some(7, () => step(random.chance(5) ? random.pick(TABLES) : table)),
      ],
      isolation: random.pick(ISOLATIONS),
      isAborted: random.chance(12),
    };
  });
  const first = random.below(10);
  for (let i = schemaChanges; i > 0; i--)
    actions.splice(Math.floor((i * length) / (schemaChanges + 1)), 0, alter(first + i));
  const all = withWideBatches(random, hasManyRows ? withManyRows(random, actions) : actions);
  if (!isPartitioned) return [...fill, ...withRefusalsAndNulls(random, all, true)];
  return withConversions(random, [...fill, ...withRefusalsAndNulls(random, all, false)]);
}

/** Each kind of layout follows each other one. Most actions meet a partitioned table. */
const LAYOUTS = ["partitioned", "copied", "none", "partitioned", "partitioned", "none", "copied"] as const;
const ACTIONS_PER_LAYOUT = { partitioned: 12, copied: 6, none: 2 };

function withConversions(random: Random, actions: readonly Action[]): Action[] {
  let [turn, left] = [0, random.below(3)];
  return actions.flatMap((action): Action[] => {
    if (left-- > 0) return [action];
    const kind = LAYOUTS[turn++ % LAYOUTS.length]!;
    left = ACTIONS_PER_LAYOUT[kind];
    const layout = kind === "none" ? { kind } : { kind, partitions: random.pick([1, 2, 4, 4, 8]) };
    return [{ kind: "convert", layout }, action];
  });
}

function alone(step: Step): Action {
  return { kind: "transaction", steps: [step], isolation: "repeatable-read", isAborted: false };
}

function withRefusalsAndNulls(random: Random, actions: readonly Action[], hasUniqueU: boolean): Action[] {
  const refusals = (table: TableName) =>
    REFUSED_CALLS.slice(0, table === "t/plain" ? 2 : undefined).map(
      (call): Step => ({ table, kind: "refused", call, row: { id: random.below(IDS), n: NS, u: null } }),
    );
  const races = (table: TableName): Action[] => {
    const ids = random.shuffle([...Array(IDS).keys()]);
    // No other row has such a `u`, so the batch is never refused.
    const rows = NULL_CALLS.map((_, i) => ({ id: ids[i]!, n: NS, u: `x${ids[i]}`, stamp: i }));
    // A table without a definition has no indexes, and refuses a batch with other columns than its own.
    const calls = NULL_CALLS.filter(
      (call) => table === "t/declared" || (call !== "upsert" && call !== "index and put"),
    );
    const writers = calls.map((call, i) => {
      const row = { ...rows[i]!, n: random.below(NS) };
      const steps: Step[] = [{ table, kind: "null", call, row }];
      // A later change of the row has to inherit the null.
      if (random.chance())
        steps.push({ table, kind: "update", id: row.id, changes: { n: random.below(NS) } });
      return { steps, isolation: random.pick(["repeatable-read", "read-committed"] as const) };
    });
    const { id, n, u } = rows[0]!;
    const refused: Step[] = [{ table, kind: "insert", row: { id, n, u: null } }];
    if (table === "t/declared" && hasUniqueU)
      refused.push({ table, kind: "update", id: rows[1]!.id, changes: { u } });
    return [
      alone({ table, kind: "upsert", rows }),
      { kind: "column race", table, refused: refusals(table), writers },
      { kind: "refusals", refused, remedy: { table, kind: "delete", id } },
    ];
  };
  const result = actions.map((action) => {
    if ((action.kind !== "transaction" && action.kind !== "snapshot") || !random.chance(3)) return action;
    const refused = random.pick(refusals(action.steps[0]!.table));
    return { ...action, steps: action.steps.toSpliced(random.below(action.steps.length + 1), 0, refused) };
  });
  // Each table has its own half, so that nothing comes between the actions of a race.
  const half = actions.length >> 1;
  for (const [i, table] of TABLES.entries())
    result.splice((1 - i) * half + random.below(half), 0, ...races(table));
  return result;
}

/** Batches that are just large enough to keep their long text as Arrow (RW-20). */
function withWideBatches(random: Random, actions: readonly Action[]): Action[] {
  const table = "t/declared";
  const rowsFrom = (first: number) =>
    Array.from(
      { length: 48 },
      (_, i): WholeRow => ({ id: first + i, n: random.below(NS), u: null, stamp: first }),
    );
  const start = random.below(actions.length >> 1);
  return actions
    .toSpliced(
      start + 4,
      0,
      alone({ table, kind: "deleteRange", range: { index: undefined, from: 9000, to: 9100 } }),
    )
    .toSpliced(start + 2, 0, alone({ table, kind: "upsert", rows: rowsFrom(9020) }))
    .toSpliced(start, 0, alone({ table, kind: "append", rows: rowsFrom(9000) }));
}

/** Later rows get ids in another chunk than the earlier ones. */
function withManyRows(random: Random, actions: readonly Action[]): Action[] {
  const table = "t/declared";
  let id = MANY.firstId;
  const row = (): WholeRow => ({ id: id++, n: random.below(NS), u: null, stamp: null });
  const appends = Array.from({ length: MANY.batches }, () =>
    alone({ table, kind: "append", rows: Array.from({ length: MANY.rows }, row) }),
  );
  // This one is large enough to replace columns, and also adds rows.
  id = MANY.firstId + 100;
  const upsert = alone({
    table,
    kind: "upsert",
    rows: random.shuffle(Array.from({ length: MANY.batches * MANY.rows }, row)),
  });
  const deletion = alone({
    table,
    kind: "deleteRange",
    range: { index: undefined, from: MANY.firstId, to: id },
  });
  const start = random.below(actions.length >> 1);
  return actions
    .toSpliced(start + MANY.actions, 0, deletion)
    .toSpliced(start + MANY.actions / 2, 0, upsert)
    .toSpliced(start, 0, ...appends, ...ISOLATIONS.map((isolation) => countsAfterChanges(random, isolation)));
}

/** A cluster's client fetches neither a table nor ranges of this size, but corrects the shard's counts. */
function countsAfterChanges(random: Random, isolation: Isolation): Action {
  const table = "t/declared";
  const steps = Array.from({ length: 12 }, (): Step[] => {
    // A third of these rows are absent at first.
    const id = MANY.firstId + MANY.batches * MANY.rows - 6 + random.below(9);
    const [n, from] = [random.below(NS), random.below(NS)];
    const change = random.pick<Step>([
      { table, kind: "put", row: { id, n, u: null } },
      { table, kind: "update", id, changes: { n } },
      { table, kind: "delete", id },
      { table, kind: random.pick(["savepoint", "rollback"] as const) },
    ]);
    const range = { index: random.pick(["byN", "byNU"] as const), from, to: from + NS / 2 };
    return [change, { table, kind: "count", range }, { table, kind: "describe" }];
  });
  return {
    kind: "transaction",
    steps: [{ table, kind: "has" }, ...steps.flat()],
    isolation,
    isAborted: false,
  };
}

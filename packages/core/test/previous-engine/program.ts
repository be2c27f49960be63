/** Runs one random concurrent program in two engines, step by step, until they differ. */
import { RecordBatch } from "apache-arrow";
import { describeRows, Random } from "../../../testkit/src/values/index.ts";
import type { Change, Khonsu, TransactionOptions, Watch } from "../../src/index.ts";
import type { Engine } from "./load.ts";
import {
  Operations,
  POLICIES,
  randomShape,
  type Session,
  type Shape,
  show,
  TABLES,
  typesOf,
} from "./operations.ts";

export interface Difference {
  readonly step: string;
  /** A value as text, or an error code. */
  readonly previous: string;
  readonly current: string;
}

export interface RowChange {
  readonly table: string;
  readonly id: string;
  /** Whether the row was inserted or deleted. */
  readonly changesCount: boolean;
}

export interface Run {
  readonly shape: Shape;
  readonly steps: readonly string[];
  readonly difference: Difference | undefined;
  /** The rows whose cells each commit has changed in this engine, by its index in `steps`. */
  readonly changes: ReadonlyMap<number, readonly RowChange[]>;
  /** Whether the committed rows of this engine violate a unique index when the program ends. */
  readonly hasDuplicates: boolean;
}

const LEVELS = ["serializable", "serializable", "repeatable-read", "read-committed"] as const;
const OPEN_MAX = 4;

/** @param skipped the numbers of steps to leave out, for shrinking */
export async function runProgram(
  engines: readonly [previous: Engine, current: Engine],
  seed: number,
  length: number,
  skipped: ReadonlySet<number> = new Set(),
): Promise<Run> {
  const random = new Random(seed);
  const shape = randomShape(random);
  const operations = new Operations(random, shape);
  const stores = await Promise.all(engines.map(({ Khonsu }) => Khonsu.open()));
  const types = engines.map((engine) => typesOf(engine, shape));
  const watches = random.chance() ? stores.map((db) => db.watch()) : undefined;
  const open = new Map<number, Session[]>();
  const steps: string[] = [];
  /** Batches that were returned, which must never change (RW-17). */
  const kept = new Map<RecordBatch, string>();
  const changes = new Map<number, RowChange[]>();
  const contents = new Map<string, RowsById>();
  let difference: Difference | undefined;

  const compare = async (step: string, run: (side: number) => unknown) => {
    if (difference !== undefined) return;
    const outcomes = [await outcomeOf(() => run(0), new Map()), await outcomeOf(() => run(1), kept)];
    steps.push(`${step} -> ${outcomes[1]}`);
    if (outcomes[0] !== outcomes[1]) difference = { step, previous: outcomes[0]!, current: outcomes[1]! };
  };
  const begin = (options: TransactionOptions) =>
    stores.map(
      (db, side): Session => ({
        tx: db.begin(options),
        types: types[side]!,
        handles: new Map(),
        hasUncheckedRows: options.isolation === "read-committed",
      }),
    );
  const commit = async (step: string, sessions: readonly Session[]) => {
    await compare(step, async (side) => {
      await sessions[side]!.tx.commit();
      return sessions[side]!.tx.ignoredKeys;
    });
    changes.set(steps.length - 1, await changesSince(contents, stores[1]!));
    for (const table of TABLES)
      await compare(`committed ${table}`, (side) => readCommitted(stores[side]!, table));
    steps.length -= difference === undefined ? TABLES.length : 0;
  };

  const first = begin({});
  for (const { name, run } of TABLES.map((table) => operations.create(table)))
    await compare(name, (side) => run(first[side]!));
  await commit("commit", first);
  for (let step = 0; step < length && difference === undefined; step++) {
    // The first transaction is chosen rarely, so that its snapshot gets old.
    const number = shape.isSerial || random.chance(12) ? 0 : 1 + random.below(OPEN_MAX - 1);
    const options = {
      isolation: random.pick(LEVELS),
      onConflict: random.pick(POLICIES),
      readOnly: random.chance(12),
    };
    const [ends, { name, run }] = [random.chance(5), operations.next(number === 1)];
    if (skipped.has(step)) continue;
    if (!open.has(number)) {
      open.set(number, begin(options));
      steps.push(`T${number} begin ${show(options)}`);
    }
    const sessions = open.get(number)!;
    if (ends) {
      open.delete(number);
      await commit(`T${number} commit`, sessions);
      continue;
    }
    await compare(`T${number} ${name}`, (side) => run(sessions[side]!));
    // Only this engine counts a call that fails for its schema as a read.
    const isMismatch = difference === undefined && steps.at(-1)!.endsWith("-> KHONSU_SCHEMA_MISMATCH");
    if (isMismatch || isDeferredError(difference, sessions[1]!, shape)) {
      difference = undefined;
      for (const { tx } of sessions) tx.rollback();
      open.delete(number);
      steps.push(`T${number} rollback`);
    }
    if (/ (append|upsert|write) [[{]/.test(name)) sessions[1]!.hasUncheckedRows = true;
  }
  for (const { tx } of [...open.values()].flat()) tx.rollback();
  const hasDuplicates = await violatesUniqueIndex(stores[1]!);
  // A watch that begins now gets its events from the history.
  const events = watches ?? stores.map((db) => db.watch({ fromTimestamp: 0 as never }));
  await Promise.all(stores.map((db) => db.close()));
  await compare("watch", (side) =>
    changesOf(events[side]!, !shape.isSerial && !shape.hasFinerConflicts && !shape.hasWholeWrites),
  );
  for (const [batch, previous] of kept) {
    if (showBatch(batch) !== previous)
      difference ??= { step: "old batch", previous, current: showBatch(batch) };
  }
  return { shape, steps, difference, changes, hasDuplicates };
}

/** Rows as text. A plain value may have several with one id. */
type RowsById = Record<string, string>;

/** Also brings `contents` up to date. */
async function changesSince(contents: Map<string, RowsById>, db: Khonsu): Promise<RowChange[]> {
  const changes: RowChange[] = [];
  for (const table of TABLES) {
    const before = contents.get(table) ?? {};
    const after: RowsById = {};
    // Without its nulls, a row stays the same when another one adds columns to the table.
    for (const row of (await readCommitted(db, table)) ?? [])
      after[row.id] = (after[row.id] ?? "") + show([...row].filter(([, cell]) => cell !== null));
    for (const id of Object.keys({ ...before, ...after }))
      if (before[id] !== after[id]) changes.push({ table, id, changesCount: !before[id] || !after[id] });
    contents.set(table, after);
  }
  return changes;
}

function violatesUniqueIndex(db: Khonsu): Promise<boolean> {
  return db.transact((tx) =>
    TABLES.some((table) => {
      if (tx.describeTable(table)?.indexes.byEmail === undefined) return false;
      const emails = [...tx.read(table)!.getChild("email")!].filter((email) => email !== null);
      return new Set(emails).size < emails.length;
    }),
  );
}

/** The engines differ in which call, or the commit, reports rows that do not fit. */
function isDeferredError(difference: Difference | undefined, session: Session, shape: Shape): boolean {
  return [difference?.previous, difference?.current].some((code) =>
    code === "KHONSU_SCHEMA_MISMATCH"
      ? shape.hasWholeWrites
      : (session.hasUncheckedRows || shape.hasWholeWrites) &&
        (code === "KHONSU_CONSTRAINT_VIOLATED" || code === "KHONSU_KEY_COLUMN_DUPLICATE"),
  );
}

async function outcomeOf(run: () => unknown, kept: Map<RecordBatch, string>): Promise<string> {
  try {
    const value = await run();
    if (!(value instanceof RecordBatch)) return show(value);
    kept.set(value, showBatch(value));
    return kept.get(value)!;
  } catch (error) {
    return (error as { code?: string }).code ?? `${(error as Error).stack}`;
  }
}

function showBatch(batch: RecordBatch): string {
  return `${batch.schema.names} ${describeRows(batch).join(" ")}`;
}

function readCommitted(db: Khonsu, table: string): Promise<RecordBatch | undefined> {
  return db.transact((tx) => tx.read(table), { isolation: "repeatable-read", readOnly: true });
}

/** @param hasRows whether both engines change single rows in the same commits */
async function changesOf(watch: Watch, hasRows: boolean): Promise<unknown[]> {
  const changes: Change[] = [];
  for await (const event of watch) changes.push(...event.changes);
  const contents = new Map<string, string | undefined>();
  const changesContents = ({ key, batch }: Change) =>
    contents.get(key) !== contents.set(key, batch && showBatch(batch)).get(key);
  return changes
    .filter((change) => hasRows || changesContents(change))
    .map(({ key, kind, batch, rows }) => [
      key,
      kind,
      batch && showBatch(batch),
      hasRows && rows && [describeRows(rows.put).sort(), rows.deletedKeys.map(show).sort()],
    ]);
}

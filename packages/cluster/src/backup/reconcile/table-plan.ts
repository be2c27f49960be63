/**
 * Decides from where each partition of a restored table gets its rows (BK-6, BK-7). It takes those of the
 * backup first, the latest form first, and then those that only the target has.
 *
 * The partitions of all counts are ranges of the same hash, so one of 4 is exactly two of 8. The table gets
 * the highest count among the partitions that are used. With a lower one, a partition could be there in part.
 */
import { isPartitionKey, layoutOf, partitionNameOf, type TableDefinition } from "@khonsu/core/tables";
import type { PartitionedTable, StoredHead } from "../partitioned-tables.ts";
import { type CommonForm, commonForm } from "./common-form.ts";
import { compareForms, Irreconcilable, type TableForm, textOfForm } from "./table-form.ts";

type Partitioning = NonNullable<TableDefinition["partitioning"]>;

/** The keys of a table that have the same form, in the backup or in the target. */
export interface RowSource extends TableForm {
  readonly isOfBackup: boolean;
  /** Those with rows: partitions, or the key of an ordinary table. A marker adds none. */
  readonly keys: readonly string[];
}

/** A key whose rows are used. */
export interface UsedKey {
  readonly source: RowSource;
  /** A partition, or else the table, which is then read as a whole. */
  readonly key: string;
  /** The partitions of the restored table that get their rows from it. */
  readonly numbers: readonly number[];
}

export interface TablePlan extends PartitionedTable {
  readonly form: CommonForm;
  readonly used: readonly UsedKey[];
  /** That of the latest form, to which the table is converted once it is complete. */
  readonly partitioning: Partitioning | undefined;
  /** The sources whose rows would be needed, each with the reason why they do not fit. */
  readonly misfits: ReadonlyMap<RowSource, string>;
}

/** The highest number of partitions. A slot is the range of the hash that one of them has. */
const SLOTS = 256;
const ALL_SLOTS = Array.from({ length: SLOTS }, (_, slot) => slot);

type Slots = Map<number, Omit<UsedKey, "numbers">>;

/** The latest first, and among equals that of the table's own key. */
export function sourcesOf(table: string, heads: readonly StoredHead[], isOfBackup: boolean): RowSource[] {
  const ownFirst = heads.toSorted((a, b) => Number(b.key === table) - Number(a.key === table));
  return Array.from(Map.groupBy(ownFirst, textOfForm).values(), (same) => {
    const { definition, schema } = same[0]!;
    const keys = same.map(({ key }) => key).filter((key) => layoutOf(key, definition) === undefined);
    return { definition, schema, isOfBackup, keys };
  }).sort((a, b) => compareForms(b, a));
}

/**
 * @param sources those of the backup first, of which at least one is partitioned
 * @param refused the sources whose rows are known not to fit, with the reasons
 */
export function planTable(
  table: string,
  sources: readonly RowSource[],
  refused: ReadonlyMap<RowSource, string> = new Map(),
): TablePlan {
  const misfits = new Map(refused);
  const taken: Slots = new Map();
  let accepted: RowSource[] = [];
  const accept = (source: RowSource): void => {
    const all = sources.filter((each) => each === source || accepted.includes(each));
    all.sort((a, b) => compareForms(b, a));
    if (all.some(({ definition }) => definition)) commonForm(table, all);
    accepted = all;
  };
  for (const source of sources.filter((each) => !misfits.has(each))) {
    const reason = reasonOfFailure(() => {
      const slots = newSlots(table, source, taken);
      if (slots.size > 0) accept(source);
      for (const [slot, key] of slots) taken.set(slot, { source, key });
    });
    if (reason !== undefined) misfits.set(source, reason);
  }
  // A marker may have the latest form although none of its partitions is there.
  for (const source of sources.filter((each) => !accepted.includes(each) && !misfits.has(each))) {
    const least = source.isOfBackup ? 0 : 1;
    if (accepted.every((each) => compareForms(source, each) >= least)) reasonOfFailure(() => accept(source));
  }
  if (!accepted.some(partitioningOf)) {
    const reason = reasonOfFailure(() => accept(sources.find(partitioningOf)!));
    if (reason !== undefined)
      return planTable(
        table,
        sources,
        new Map([...misfits, ...accepted.map((each) => [each, reason] as const)]),
      );
  }
  return { ...planOf(table, accepted, taken), misfits };
}

/** Whether the rows of a source can be written as they are. */
export function hasForm(source: RowSource, table: PartitionedTable): boolean {
  return textOfForm(source) === textOfForm(table);
}

function reasonOfFailure(step: () => void): string | undefined {
  try {
    step();
    return undefined;
  } catch (error) {
    if (error instanceof Irreconcilable) return error.message;
    throw error;
  }
}

function partitioningOf({ definition }: TableForm): Partitioning | undefined {
  return definition?.partitioning;
}

/** The positions of the partition columns in the key, which a renaming keeps. Empty without such columns. */
function hashedPositions({ definition }: TableForm): string {
  return definition?.partitioning?.by.map((name) => definition.key.indexOf(name)).join() ?? "";
}

function firstDivided(taken: Slots): RowSource | undefined {
  return [...taken.values()].find(({ key, source }) => isPartitionKey(key) && hashedPositions(source) !== "")
    ?.source;
}

/** The slots that only this source has, with their keys. @throws Irreconcilable */
function newSlots(table: string, source: RowSource, taken: Slots): Map<number, string> {
  const { keys } = source;
  const free = ALL_SLOTS.filter((slot) => !taken.has(slot));
  if (keys.length === 0 || free.length === 0) return new Map();
  if (hashedPositions(source) === "") return new Map(free.map((slot) => [slot, keys[0]!]));
  const { by, count } = partitioningOf(source)!;
  const other = firstDivided(taken);
  if (other === undefined || hashedPositions(other) === hashedPositions(source)) {
    const byNumber = new Map(keys.map((key) => [partitionNameOf(key)!.number, key]));
    const keyOf = (slot: number) => byNumber.get(Math.floor((slot * count) / SLOTS));
    return new Map(free.filter(keyOf).map((slot) => [slot, keyOf(slot)!]));
  }
  if (!source.isOfBackup && keys.length === count) return new Map(free.map((slot) => [slot, table]));
  throw new Irreconcilable(
    `some partitions are divided by (${by.join(", ")}) and others by (${partitioningOf(other)!.by.join(", ")}), so together they lack rows`,
  );
}

/** @param accepted the latest first */
function planOf(table: string, accepted: readonly RowSource[], taken: Slots): Omit<TablePlan, "misfits"> {
  const form = commonForm(table, accepted);
  const model = firstDivided(taken) ?? accepted.find(partitioningOf)!;
  const alike = accepted.filter((each) => hashedPositions(each) === hashedPositions(model));
  const by = partitioningOf(model)!.by.map((name) => form.renamed.get(model)!.get(name) ?? name);
  const counts = (by.length === 0 ? [model] : alike).map((each) => partitioningOf(each)!.count);
  const definition = { ...form.definition, partitioning: { by, count: Math.max(...counts) } };
  const layout = layoutOf(table, definition)!;
  const result = { layout, definition, schema: form.schema, missing: [] };
  const used = usedKeys(result, taken);
  const missing = [...layout.keys.keys()].filter((n) => !used.some(({ numbers }) => numbers.includes(n)));
  return { ...result, missing, form, used, partitioning: partitioningOf(form) };
}

function usedKeys(table: PartitionedTable, taken: Slots): UsedKey[] {
  const { isCopied, keys } = table.layout;
  const first = taken.get(0);
  // The copies that are left out here are made at the end.
  if (isCopied && first !== undefined) {
    const { source } = first;
    if (!hasForm(source, table)) return [{ ...first, numbers: [0] }];
    return source.keys.map((key) => ({ source, key, numbers: [keys.indexOf(key)] }));
  }
  const takenFor = (number: number) => taken.get((number * SLOTS) / keys.length);
  const groups = Map.groupBy([...keys.keys()].filter(takenFor), (number) => {
    const { key, source } = takenFor(number)!;
    return `${source.isOfBackup} ${key}`;
  });
  return Array.from(groups.values(), (numbers) => ({ ...takenFor(numbers[0]!)!, numbers }));
}

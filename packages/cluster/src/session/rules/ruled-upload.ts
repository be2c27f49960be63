/**
 * Applies the rules to an upload as it streams (TB-22). The client then keeps only the distinct values that
 * the rows refer to. Rows that have to be compared with stored ones, or with each other, are not streamed.
 */
import { KhonsuError, type MaybePromise, type TransactionContext } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import {
  CheckedBatches,
  conformGiven,
  encodeDefinition,
  internalsOf,
  isGuarded,
  isSamePartitioning,
  LargestValues,
  layoutOf,
  needsRules,
  omittedBy,
  RuledTable,
  type TableDefinition,
  type TransactionRules,
  type TransferOptions,
} from "@khonsu/core/tables";
import { mergePolicy, upsertPolicy } from "@khonsu/core/transactions";
import type { RowSender } from "../uploads/row-sender.ts";

export type Transact = <T>(body: (tx: TransactionContext) => MaybePromise<T>) => Promise<T>;

/** @internal Rows that are stored in shards. */
export interface SentUpload {
  readonly sender: RowSender;
  /** Undefined if the table had neither rules nor partitions, or is going to be replaced. */
  readonly checked: CheckedUpload | undefined;
}

export class CheckedUpload {
  readonly batches: CheckedBatches;
  /** Undefined if the rows suit every mode. */
  readonly mode: TransferOptions["mode"];
  readonly explicit: LargestValues;
  readonly #transact: Transact;

  private constructor(table: RuledTable, mode: TransferOptions["mode"], transact: Transact) {
    this.batches = new CheckedBatches(table);
    this.explicit = new LargestValues(table);
    this.mode = mode;
    this.#transact = transact;
  }

  /** Undefined if no rule applies, and "in memory" if the transaction has to see the rows. */
  static async begin(
    key: string,
    first: RecordBatch,
    mode: TransferOptions["mode"],
    transact: Transact,
  ): Promise<CheckedUpload | "in memory" | undefined> {
    if (mode === "replace") return undefined;
    const metadata = await transact((tx) => internalsOf(tx).batchTable(key).metadata());
    if (!needsRules(metadata, first)) return undefined;
    const table = RuledTable.of(key, metadata!.schema, metadata!.definition!);
    const { referrers } = table.rules;
    const has = (position: number) => first.schema.names.includes(table.schema.names[position]!);
    const isComplete = omittedBy(first, table).length === 0 && table.ruledPositions.every(has);
    const keepsValues =
      referrers.length === 0 || mode === "append" || (mode === "upsert" && !table.mayLoseValues);
    if (!keepsValues || referrers.includes(key) || !(isComplete || mode === "append" || mode === "write"))
      return "in memory";
    return new CheckedUpload(table, mode, transact);
  }

  /** The rows to send. @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`, `KHONSU_SCHEMA_MISMATCH` */
  async accept(batch: RecordBatch): Promise<RecordBatch> {
    const { table } = this.batches;
    const complete = (tx: TransactionContext) =>
      internalsOf(tx).withRules(async (rules) => {
        requireSameRules(table.name, table, (await rules.store.metadata(table.name))?.definition);
        return await rules.complete(table, batch);
      });
    const given = conformGiven(table, batch);
    const rows = omittedBy(batch, table).length === 0 ? given : await this.#transact(complete);
    this.batches.add(rows);
    this.explicit.add(given);
    return rows;
  }
}

/** As `loadRows`, for uploaded rows. @param empty has their columns, and stands for them in each write */
export async function loadByRules(
  rules: TransactionRules,
  key: string,
  empty: RecordBatch,
  { checked, sender }: SentUpload,
  { mode = "write", definition, isRestore = false, ...given }: TransferOptions,
): Promise<void> {
  const { store } = rules;
  const refuse = (why: string) => refusal(key, why);
  if (mode === "replace") {
    if (definition?.rules !== undefined && !isRestore) throw refuse("add the rules after the rows");
    if (!isSamePartitioning(sender.layout?.partitioning, layoutOf(key, definition)?.partitioning))
      throw refuse("they were divided for other partitions. Upload them with the mode replace");
    return rules.replaceTable(key, empty, definition, given, isRestore);
  }
  if (mode !== "write" && mode !== "append" && mode !== "upsert") throw refuse(`there is no mode ${mode}`);
  const stored = (await store.metadata(key))?.definition;
  const table = checked?.batches.table;
  if (isGuarded(stored) || sender.layout !== undefined) {
    requireSameRules(key, table, stored);
    if ((checked!.mode ?? mode) !== mode) throw refuse(`they were uploaded for the mode ${checked!.mode}`);
    rules.oblige(checked!.batches.obligations(true));
    checked!.explicit.noteIn(store.sequences);
    if (mode === "write") store.sequences.noteRemoval(table!);
  }
  const options = table?.isStrict === true ? ({ ...given, onConflict: "fail" } as const) : given;
  if (mode === "write") await store.put(key, empty, options);
  else {
    const policy = (mode === "upsert" ? upsertPolicy : mergePolicy)(store.stored.policy, options);
    if (sender.layout === undefined) await store.add(key, empty, policy, mode === "upsert");
    else {
      const parts = new Map(Array.from(sender.sent.keys(), (partition) => [partition, empty]));
      await store.addParts(sender.layout, parts, policy, mode === "upsert");
    }
  }
}

function requireSameRules(
  key: string,
  checked: RuledTable | undefined,
  stored: TableDefinition | undefined,
): void {
  if (!checked || !stored) refuseUnchecked(key);
  // Without rules the shards check all but the partition of a row, so an index may have been added.
  const isSame =
    (checked.definition.rules ?? stored.rules) === undefined
      ? isSamePartitioning(checked.definition.partitioning, stored.partitioning)
      : encodeDefinition(checked.definition) === encodeDefinition(stored);
  if (!isSame) refuseUnchecked(key);
}

export function refuseUnchecked(key: string): never {
  throw refusal(key, "they were not checked by the rules and partitions that it has now. Upload them again");
}

function refusal(key: string, why: string): KhonsuError {
  return new KhonsuError(
    "KHONSU_INVALID_OPTION",
    `Cannot load the uploaded rows into ${JSON.stringify(key)}: ${why}`,
  );
}

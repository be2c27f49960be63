/**
 * Builds the new indexes of a large table in slices, before the commit that defines them (TB-13). The build
 * works on a private copy. The commit then corrects the entries of the rows that the undo log names.
 */
import { isTableBy, type Table } from "../engine/table.ts";
import { NEWEST } from "../engine/value.ts";
import type { Runtime } from "../runtime.ts";
import type { Steps } from "../table/steps.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import { MergeOperation } from "../transaction/merge-operation.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";

/** A smaller table is indexed within the commit, in a few milliseconds. */
const SLICED_ROWS_MIN = 20_000;
const SLICE_MS = 10;

/** @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED` */
export type IndexBuild = (isWanted: () => boolean) => Promise<void>;

/** Undefined if the transaction has nothing to build before its commit. */
export function indexBuildOf(state: TransactionState, runtime: Runtime): IndexBuild | undefined {
  const { entries } = state.writes;
  if (!entries.some(isDefinitionOnly)) return undefined;
  const tables = entries.filter(isDefinitionOnly).flatMap((entry) => copyToIndex(state, entry) ?? []);
  if (tables.length === 0) return undefined;
  return async (isWanted) => {
    for (const table of tables) await inSlices(table.buildIndexes(), runtime, isWanted);
  };
}

function copyToIndex({ host, active }: TransactionState, entry: Entry): Table | undefined {
  const operation = entry.operation as MergeOperation;
  const base = host.manager.store.find(entry.key)?.value;
  if (base === undefined || base.numRows < SLICED_ROWS_MIN) return undefined;
  try {
    const copy = operation.resultOver(base, NEWEST) as Table;
    if (copy === base || copy.indexes.every(({ isBuilt }) => isBuilt)) return undefined;
    // By another key the rows have other ids, and their keys can change. The commit then builds again.
    if (isTableBy(base, copy.keyColumn)) operation.prebuilt = { base, copy, snapshot: active.snapshotAt };
    return copy;
  } catch {
    // The change does not fit the newest table. The commit reports that, and rolls back.
    return undefined;
  }
}

async function inSlices(steps: Steps<void>, runtime: Runtime, isWanted: () => boolean): Promise<void> {
  let sliceEnd = runtime.now() + SLICE_MS;
  for (const _ of steps) {
    if (runtime.now() < sliceEnd) continue;
    await new Promise<void>((resolve) => runtime.schedule(0, resolve));
    if (!isWanted()) return;
    sliceEnd = runtime.now() + SLICE_MS;
  }
}

function isDefinitionOnly({ operation }: Entry): boolean {
  return operation instanceof MergeOperation && operation.isDefinitionOnly;
}

/** Opens the tables of a plan in a transaction, and so finds out whether the plan still holds. */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import {
  type BatchTable,
  type Flow,
  isDeclaredAs,
  offeredInternalsOf,
  type PartitionFilter,
  type TableMetadata,
  wait,
} from "@khonsu/core/tables";
import { sameSchema } from "@khonsu/core/values";
import { NeedsEngine, TOO_MANY_ROWS } from "../direct/needs-engine.ts";
import type { OpenTable } from "../direct/step-reader.ts";
import { SqlError } from "../sql-error.ts";
import { keyOf, type TableRef } from "../tables/names.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import { readMetadata, readShape } from "../tables/table-shape.ts";
import { unsupported } from "../text/check-statement.ts";
import type { Given } from "./given.ts";
import { currentShape } from "./inputs.ts";
import type { Plan } from "./plan.ts";
import type { PlannedTable } from "./planned-table.ts";

export interface OpenPlan {
  readonly plan: Plan;
  /** In the order of the plan's. Undefined if one has changed since, which leaves only the engine. */
  readonly tables: readonly (OpenTable & { readonly batches: BatchTable | undefined })[] | undefined;
}

/**
 * @param checksAll whether to read the tables without metadata, which the engine's inputs compare anyway
 * @param given undefined if the statement will not run
 */
export function* openPlan(
  snapshot: Snapshot,
  plan: Plan,
  given: Given | undefined,
  checksAll: boolean,
): Flow<OpenPlan> {
  if (given !== undefined && plan.route.expected.size > 0) expectPartitions(snapshot, plan, given);
  const tables: NonNullable<OpenPlan["tables"]>[number][] = [];
  for (const table of plan.tables) {
    const { key } = table.ref;
    if (
      key !== undefined &&
      key !== keyOf(table) &&
      (yield* wait(readShape(snapshot, { key: keyOf(table) }))) !== undefined
    )
      return { plan, tables: undefined };
    const planned = table.metadata;
    const batches = planned && offeredInternalsOf(snapshot.tx).batchTable?.(key!);
    if (planned === undefined || batches === undefined) {
      const isStale =
        planned !== undefined || (checksAll && (yield* wait(currentShape(snapshot, table))) === undefined);
      if (isStale) return { plan, tables: undefined };
      tables.push({ batches: undefined, cells: undefined });
      continue;
    }
    const metadata = yield* wait(readMetadata(snapshot, table.ref, batches));
    if (metadata === undefined || !isSameMetadata(planned, metadata)) return { plan, tables: undefined };
    const cells = metadata.keyColumn === undefined ? undefined : batches.cells(metadata);
    tables.push({ batches, cells, within: given && partitionsOf(plan, table, given) });
  }
  return { plan, tables };
}

function isSameMetadata(a: TableMetadata, b: TableMetadata): boolean {
  return a.keyColumn === b.keyColumn && sameSchema(a.schema, b.schema) && isDeclaredAs(a, b);
}

/** Undefined if the statement reads all partitions of the table. */
export function partitionsOf(plan: Plan, { ref }: PlannedTable, given: Given): PartitionFilter | undefined {
  const finder = plan.route.partitions.get(ref);
  return finder && ((layout) => finder.numbers(layout, given.runs(plan)));
}

/**
 * Tells the transaction the partitions that the statement will use. In a cluster their shard then supplies
 * the columns of the tables, and the rows of copied ones.
 */
function expectPartitions({ tx }: Snapshot, plan: Plan, given: Given): void {
  for (const [{ key }, finder] of plan.route.expected) {
    const table = offeredInternalsOf(tx).batchTable?.(key!);
    const layout = table?.isLocal === false ? table.layout : undefined;
    try {
      const runs = layout && given.runs(plan);
      const number = runs && finder.numbers(layout, runs, 1)?.[0];
      if (number !== undefined) table!.partition(layout!, number);
    } catch (error) {
      // The plan may be outdated, and so may not fit the parameters.
      if (!(error instanceof SqlError)) throw error;
    }
  }
}

/** SQ-25. A query that is a transaction of its own has nothing that a lock could protect. */
export function checkLocking({ tx, isImplicit }: Snapshot, { kind, locksRows }: Plan): void {
  if (!locksRows || (isImplicit && kind === "query") || offeredInternalsOf(tx).isSerializable) return;
  throw unsupported(
    "FOR UPDATE or FOR SHARE below serializable isolation",
    "Use serializable isolation, which is the default.",
  );
}

/** The result of a route that the planner has chosen, or else why the engine has to take over. */
export function* attempt<T>(flow: Flow<T>): Flow<T | NeedsEngine> {
  try {
    return yield* flow;
  } catch (error) {
    if (error instanceof NeedsEngine) return error;
    throw error;
  }
}

/**
 * The rows that the engine gets in place of some tables.
 *
 * @param refusal why the direct path has given up, if it was tried
 */
export function* readKeyed(
  { plan, tables }: OpenPlan,
  given: Given,
  refusal: NeedsEngine | undefined,
): Flow<ReadonlyMap<TableRef, RecordBatch> | undefined> {
  const { keyed } = plan.route;
  const runs = keyed && tables && refusal !== TOO_MANY_ROWS ? given.runs(plan) : undefined;
  const heap = tables?.find(({ batches }) => batches)?.batches?.heap;
  const rows = runs && (yield* attempt(keyed!.read(tables!, runs, heap)));
  return rows instanceof NeedsEngine ? undefined : rows;
}

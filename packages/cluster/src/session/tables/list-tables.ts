/** Lists the tables of a cluster. It fetches only the rows of those that the transaction has written. */

import type { MaybePromise } from "@khonsu/core";
import { Schema } from "@khonsu/core/apache-arrow";
import type { KeyRange } from "@khonsu/core/isolation";
import {
  decodeDefinition,
  isPartitionKey,
  type ListOptions,
  selectionOf,
  type TableSummary,
} from "@khonsu/core/tables";
import { scanPlan } from "@khonsu/core/transactions";
import { decodeBatches } from "@khonsu/core/values";
import { byCodeUnits } from "../../shard/transaction.ts";
import { chunksOf, type StoredValue } from "../../values/stored-value.ts";
import { definitionOf } from "../../values/table-writes.ts";
import { betweenPages, ownKeys } from "../cluster-scan.ts";
import type { ClusterState } from "../cluster-state.ts";
import { holds, KeysMoved, partsOf } from "../parts.ts";

const PAGE_KEYS = 4096;
const PAGE_BYTES = 2 ** 20;

/** @param read returns a value with the transaction's writes */
export async function listTables(
  state: ClusterState,
  options: ListOptions,
  read: (key: string) => MaybePromise<StoredValue | undefined>,
): Promise<TableSummary[]> {
  const { bytesMin = 0, isListed } = options;
  const { range } = scanPlan(selectionOf(options));
  // The list shows the writes that were issued before it.
  if (!state.operations.isIdle) await state.operations.earlier();
  const own = new Set(ownKeys(state, range, false));
  const tables = (await committedTables(state, range, bytesMin, isListed)).filter(({ key }) => !own.has(key));
  for (const key of own) {
    const value = await read(key);
    if (value === undefined) continue;
    const { numRows: rows, schema } = value;
    const definition = definitionOf(value);
    const bytes = chunksOf(value).reduce((sum, { data }) => sum + data.byteLength, 0);
    if (definition !== undefined || bytes >= bytesMin) tables.push({ key, rows, bytes, schema, definition });
  }
  return tables.sort((a, b) => byCodeUnits(a.key, b.key));
}

export async function committedTables(
  state: ClusterState,
  range: KeyRange,
  bytesMin: number,
  isListed: ListOptions["isListed"] = () => true,
): Promise<TableSummary[]> {
  const { placement } = state.host.shards;
  const summariesFrom = Math.min(bytesMin, Number.MAX_SAFE_INTEGER);
  const tables: TableSummary[] = [];
  const pending = partsOf(placement, range)
    .filter(({ shard }) => isListed(shard))
    .map((part) => ({ part, range }));
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    const { part, range } = next;
    try {
      const page = { range, isReverse: false, limit: PAGE_KEYS, bytesMax: PAGE_BYTES, summariesFrom };
      const { ranges } = await state.fetch(part, { keys: [], ranges: [page] });
      const { covered, isCut, summaries } = ranges[0]!;
      state.followKeys();
      state.reads.addListedRange(part, covered);
      if (isCut) pending.push({ part, range: { ...range, low: `${covered.high}\u0000` } });
      const held = summaries!.filter(({ key }) => holds(part, key));
      for (const { key, rows, bytes, definition, columns } of held) {
        const schema = columns.length === 0 ? new Schema([]) : decodeBatches(columns)[0]!.schema;
        tables.push({
          key,
          rows,
          bytes,
          schema,
          ...(isPartitionKey(key) && { shard: part.shard }),
          definition: definition === undefined ? undefined : decodeDefinition(definition),
        });
      }
      if (isCut) await betweenPages(state);
    } catch (error) {
      if (!(error instanceof KeysMoved)) throw error;
      for (const heir of state.partsReplacing(part)) pending.push({ part: heir, range });
    }
  }
  return tables;
}

/** The reads and writes of `BatchTable` in an embedded store. */
import { rowPolicy } from "../store/options.ts";
import { differenceSince } from "../table-rules/table-difference.ts";
import { definitionOf } from "../table-rules/table-writes.ts";
import { readCommitted, readValue } from "../transaction/reads.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import type { BatchAccess } from "./batch-table.ts";
import { EmbeddedRanges } from "./range-access.ts";
import { readExactRow } from "./row-access.ts";
import { changeRows, definingValue } from "./row-writes.ts";
import { headOf } from "./table-head.ts";

export function embeddedBatches(state: TransactionState, scope: number, name: string): BatchAccess {
  const readAll = () => readValue(state, scope, name);
  return {
    defaultKey: state.policy.keyColumn,
    isWritten: () => state.entry(name) !== undefined,
    keepsInferredKeys: () => true,
    head: () => {
      const value = definingValue(state, name);
      // Merged rows can give an undeclared value its working key.
      const isMerged = definitionOf(value) === undefined && state.entry(name)?.operation.kind === "merge";
      return headOf(value === undefined || isMerged ? readAll() : value);
    },
    find: (type, key) => {
      state.checkUsable(scope);
      return readExactRow(state, name, type, key);
    },
    select: (keyColumn, query) => {
      state.checkUsable(scope);
      return new EmbeddedRanges(state, name, keyColumn).select(query);
    },
    readAll,
    changesSince: (since) => {
      const value = readAll();
      if (value === undefined) return undefined;
      const version = state.entry(name) === undefined ? readCommitted(state, name)!.timestamp : undefined;
      const difference = differenceSince(state.host, name, value, version, since);
      return { version, schema: value.schema, difference };
    },
    write: (keyColumn, { schema }, writes) => {
      state.checkWritable(scope);
      changeRows(state, name, keyColumn, schema, writes, rowPolicy(state.policy, undefined));
    },
  };
}

/** The tables of an embedded store, for `KeyedTable`. */
import { Table } from "../engine/table.ts";
import { batchesOfContents } from "../engine/value.ts";
import { definingValue, readContents } from "../transaction/reads.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import { changeDefinition } from "./definition-writes.ts";
import { OpenTable } from "./open-table.ts";
import type { TableSource } from "./table-access.ts";

export const EMBEDDED_TABLES: TableSource<TransactionState> = {
  open: OpenTable.of,
  declared(state, name) {
    const value = state.host.hasDefinitions ? definingValue(state, name) : undefined;
    return value instanceof Table && value.definition !== undefined ? value : undefined;
  },
  define: changeDefinition,
  batches(state, scope, name) {
    const contents = readContents(state, scope, name);
    return contents && batchesOfContents(contents);
  },
};

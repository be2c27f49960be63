/**
 * What a client remembers of tables between transactions. A write of a table with rules first reads its
 * definition, and a blind write of any other fetches nothing. An operation on a partitioned table goes
 * straight to its partition. If this is out of date, a read shows that, or a shard refuses the commit (TB-19,
 * TB-34, PT-4).
 */
import type { TableRules } from "@khonsu/core";
import { memoize } from "@khonsu/core/internal";
import { layoutOf, type PartitionLayout, type TableDefinition, tableOfKey } from "@khonsu/core/tables";
import type { ShardAccess } from "../../ports/shard-access.ts";

export interface KnownLayout {
  /** Undefined: the table is no longer partitioned, or not yet. */
  readonly layout: PartitionLayout | undefined;
  /** False if only a row type has said so. */
  readonly isConfirmed: boolean;
}

/** A program may give each record its own table, and forgetting a name costs only one request. */
const DECLARED_MAX = 4096;

export class KnownTables {
  /** Tables that a row type does not have to declare. */
  readonly declared = new Set<string>();
  readonly rules = new Map<string, TableRules>();
  /** No entry is removed, so a table without one has not been partitioned in any transaction's view. */
  readonly layouts = new Map<string, KnownLayout>();
  /** The shard that responded when any partition would do. It is asked first the next time. */
  respondingShard = 0;

  /** @param key of a table or of a partition */
  note(key: string, definition: TableDefinition | undefined): void {
    const name = tableOfKey(key);
    // An absent partition says nothing about its table.
    if (name !== key && definition?.partitioning === undefined) return;
    if (this.declared.size === DECLARED_MAX) this.declared.clear();
    if (definition === undefined) this.declared.delete(name);
    else this.declared.add(name);
    if (definition?.rules === undefined) this.rules.delete(name);
    else this.rules.set(name, definition.rules);
    const [known, layout] = [this.layouts.get(name), layoutOf(name, definition)];
    const hasChanged =
      known === undefined ? layout !== undefined : known.layout !== layout || !known.isConfirmed;
    if (hasChanged) this.layouts.set(name, { layout, isConfirmed: true });
  }
}

/** The sessions of a client or of a node share it. */
export const knownTablesOf: (shards: ShardAccess) => KnownTables = memoize(() => new KnownTables());

/** The rows of one table, as returned by `tx.table` in a cluster transaction. */
import type { RowType, TableValues, Unchecked } from "@khonsu/core";
import { AsyncTable } from "@khonsu/core/tables";
import type { ConflictPolicy } from "@khonsu/core/transactions";
import type { ClusterState } from "./cluster-state.ts";
import { ShardRows } from "./tables/shard-rows.ts";

export class ClusterTable<
  R extends object,
  K extends keyof R & string,
  Key = R[K],
  I extends string = string,
  X extends TableValues = Unchecked,
> extends AsyncTable<R, K, Key, I, X> {
  /** @internal */
  constructor(
    state: ClusterState,
    scope: number,
    name: string,
    type: RowType<R, K, Key, I> | undefined,
    policy: ConflictPolicy,
  ) {
    super(state, scope, name, type, new ShardRows(state, name, policy));
  }
}

/**
 * TX-25: the snapshot of an idle shard lacks commits that had long ended when the transaction began. These
 * must not drop or merge its writes. A clock may be wrong, so it only causes a retry.
 */
import type { MaybePromise } from "@khonsu/core";
import { altersWrite } from "@khonsu/core/internal";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { ClientRows } from "@khonsu/core/tables";
import { keysIn, toBatch } from "@khonsu/core/values";
import { ClusterError } from "../../errors.ts";
import type { RowsRead } from "../../shard/transaction.ts";
import type { ClusterState } from "../cluster-state.ts";
import { onlyRowsOf, rowStepOf, type WriteIntent } from "../write-intent.ts";

/** More keys might not fit into a message. */
const CHECKED_ROWS_MAX = 4096;

/** The baseline of an unread key. @throws ClusterError `KHONSU_SNAPSHOT_TOO_OLD` */
export function snapshotBaseline(
  tx: ClusterState,
  write: WriteIntent,
  shard: number,
): MaybePromise<"snapshot"> {
  const { intent, policy } = write;
  const mayAlter = altersWrite(policy, intent.kind) || onlyRowsOf(intent)?.mayIgnore === true;
  if (!mayAlter || tx.beforeStart <= tx.snapshot! || tx.reads.shards().every((each) => each === shard))
    return "snapshot";
  return refuseOldConflict(tx, write, shard).then(() => "snapshot");
}

async function refuseOldConflict(tx: ClusterState, write: WriteIntent, shard: number): Promise<void> {
  const version = await tx.newestIdentity(write.key);
  if (version <= tx.snapshot!) return;
  const rows = tx.supportsTables(write.key) ? ignorableRows(write) : undefined;
  const hasChanged = async (since: CommitTimestamp): Promise<boolean> => {
    if (version <= since || rows?.rows.length === 0) return false;
    if (rows === undefined) return true;
    const validation = { ...tx.reads.validationOf(shard, since), reads: [], ranges: [], rows: [rows] };
    // After `moved` the commit is refused too, and the check is repeated at the new owner.
    return (await tx.host.shards.ask(shard, { kind: "validate", validation })).kind !== "valid";
  };
  if (!(await hasChanged(tx.snapshot!)) || (await hasChanged(tx.beforeStart))) return;
  tx.observe(version);
  const message = `Cannot commit: the snapshot lacks an earlier commit of ${JSON.stringify(write.key)}`;
  throw new ClusterError("KHONSU_SNAPSHOT_TOO_OLD", message, { retryable: true });
}

/** Undefined if any change of the table counts. */
function ignorableRows(write: WriteIntent): RowsRead | undefined {
  const step = rowStepOf(write);
  if (step?.keyColumn === undefined) return undefined;
  const keys =
    step instanceof ClientRows
      ? step.rows.filter(({ onConflict }) => onConflict === "ignore").map(({ key }) => key)
      : keysIn(toBatch(step.rows), step.keyColumn, write.key);
  const rows = keys.filter((key) => key !== null);
  return rows.length > CHECKED_ROWS_MAX ? undefined : { key: write.key, keyColumn: step.keyColumn, rows };
}

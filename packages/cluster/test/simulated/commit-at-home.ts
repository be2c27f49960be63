import type { TransactionId } from "@khonsu/2pc";
import { ClusterSession, type ClusterTransaction } from "@khonsu/cluster";
import type { CommitTimestamp } from "@khonsu/core";
import { EVEN, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import type { CommitResult } from "../../src/ports/shard-access.ts";
import type { ShardTransaction } from "../../src/shard/transaction.ts";

/**
 * Commits in the shard of `EVEN`, which the body writes first. The shard of `ODD` has only prepared the
 * transaction, far below the timestamp of its commit.
 */
export async function commitOnlyAtHome(
  cluster: TestCluster,
  body: (tx: ClusterTransaction) => void,
): Promise<void> {
  const { clock, router } = cluster.node(1);
  const [home, other] = [EVEN, ODD].map((key) => cluster.placement.shardOf(key)) as [number, number];
  const coordinator = {
    recover: () => Promise.reject(new Error("not needed")),
    async commit(id: TransactionId, requests: ReadonlyMap<number, ShardTransaction>) {
      const participants = [0, 1];
      await router.callParticipant(other, {
        kind: "prepare",
        id,
        participants,
        request: requests.get(other)!,
      });
      const request = { ...requests.get(home)!, proposed: (clock.next() + 2 ** 20) as CommitTimestamp };
      const status = await router.callParticipant(home, {
        kind: "commit",
        id,
        participants,
        request,
        votes: { timestamp: request.proposed, ignored: [] },
      });
      return status as CommitResult;
    },
  };
  const session = new ClusterSession({ shards: router, coordinator, clock, runtime: cluster.runtime });
  await session.transact(body);
}

/**
 * Has the indexes of a commit in several shards built before it is sent (TB-15). Two-phase commit would ask
 * the home shard only after the others had built theirs. Their tables would stay locked while it builds, and
 * a timeout or recovery would abort one attempt after another. Here all shards build at once, without locks.
 */
import { indexChangesIn } from "../../shard/tables/index-changes.ts";
import type { ShardTransaction, Write } from "../../shard/transaction.ts";
import type { CommitAttempt } from "./commit-attempt.ts";

/** Resolves once no shard is building an index for these requests. Undefined if none has to. */
export function awaitIndexes(
  attempt: CommitAttempt,
  requests: ReadonlyMap<number, ShardTransaction>,
): Promise<unknown> | undefined {
  if (requests.size === 1) return undefined;
  const builds: Promise<void>[] = [];
  for (const [shard, { writes }] of requests) {
    // The size of a table that was read from a replica in this process is unknown, so it may be large.
    const changes = indexChangesIn(writes).filter(({ key }) => attempt.tx.tables.knownRowCount(key) !== 0);
    if (changes.length > 0) builds.push(awaitBuilds(attempt, shard, changes));
  }
  return builds.length === 0 ? undefined : Promise.all(builds);
}

async function awaitBuilds(attempt: CommitAttempt, shard: number, writes: readonly Write[]): Promise<void> {
  try {
    while (!attempt.isAbandoned) {
      const { kind } = await attempt.tx.host.shards.ask(shard, { kind: "build", writes });
      if (kind !== "outdated") return;
    }
  } catch {
    // In an outage the commit fails itself.
  }
}

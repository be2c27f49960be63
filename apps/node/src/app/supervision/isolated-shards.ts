/**
 * AP-28: keeps the promise jobs of the node apart from those of a body that waits for a shard. A request is
 * sent, and its response delivered, only when the other side has no job left.
 */
import type { ShardAccess } from "@khonsu/cluster/internal";
import type { CodeTracker } from "./code-tracker.ts";

const RESOLVED = Promise.resolve();

export function isolatedShards(inner: ShardAccess, tracker: Pick<CodeTracker, "outside">): ShardAccess {
  const call: ShardAccess["ask"] = (shard, request, timeoutMs) =>
    new Promise((resolve, reject) => {
      const send = (): void => {
        let isPrompt = true;
        // A replica in this process responds within the body's own turn, which saves one of the event loop.
        // The second wait is for the ticks that the request has caused.
        const deliver = (settle: () => void) =>
          isPrompt ? afterJobs(() => afterJobs(settle)) : void setImmediate(settle);
        inner.ask(shard, request, timeoutMs).then(
          (response) => deliver(() => resolve(response)),
          (error) => deliver(() => reject(error)),
        );
        afterJobs(() => {
          isPrompt = false;
        });
      };
      // Unlike promise jobs, ticks are kept when code is ended.
      tracker.outside(() => process.nextTick(send));
    });
  const { isLocal, locksOf, placement, predictLocally, readLocally } = inner;
  return { placement, isLocal, locksOf, readLocally, predictLocally, ask: call };
}

/** A tick that a promise job requests runs once there is no job left. */
function afterJobs(run: () => void): void {
  void RESOLVED.then(() => process.nextTick(run));
}

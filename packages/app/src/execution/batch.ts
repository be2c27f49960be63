/** One attempt of a batch: its calls run one after the other in one transaction, each above a savepoint. */
import type { TransactionContext } from "@khonsu/core";
import type { Environment } from "../options.ts";
import { batchedTransaction } from "./batched-transaction.ts";
import { type Call, failureReply, runBody } from "./call.ts";
import { CallScope } from "./call-scope.ts";
import { storedReplies, storeReply } from "./outcomes.ts";

/** Ends an attempt whose transaction is blocked by the operations of an evicted call. */
export const STALLED = new Error("A call has stalled its batch");
const SAVEPOINT = "call";
/** The outcomes that are read at a time. Those of calls that do not fit into the batch are read in vain. */
const READ_AHEAD = 16;

/**
 * @param evicted the calls that have to run alone. The attempt skips them, and adds to them.
 * @returns the replies, which hold only if the transaction commits. A call that is neither here nor evicted
 *   did not fit into the batch (AP-5).
 * @throws STALLED; the errors of the store
 */
export async function runBatch<C extends Call>(
  tx: TransactionContext,
  calls: readonly C[],
  evicted: Set<C>,
  environment: Environment,
): Promise<Map<C, string>> {
  const { limits, onEvent, runtime, wallClock } = environment;
  const replies = new Map<C, string>();
  const endsAt = runtime.now() + limits.batchMs;
  let bytes = 0;
  let readMs = 0;
  let storedAhead: (string | undefined)[] = [];
  for (const [i, call] of calls.entries()) {
    if (i % READ_AHEAD === 0) {
      const readAt = runtime.now();
      if (i > 0 && readAt >= endsAt) break;
      storedAhead = await storedReplies(tx, calls.slice(i, i + READ_AHEAD), wallClock);
      // Otherwise a busy node would read outcomes for many calls, and then have time for only one.
      readMs = runtime.now() - readAt;
    }
    const stored = storedAhead[i % READ_AHEAD];
    if (stored !== undefined) replies.set(call, stored);
    if (stored !== undefined || evicted.has(call)) continue;
    const scope = new CallScope(environment);
    const handle = batchedTransaction(tx, scope, (error) =>
      onEvent({ kind: "hookFailed", name: call.name, error }),
    );
    tx.savepoint(SAVEPOINT);
    const end = await scope.run(() => runBody(call, handle, environment));
    if (end.kind === "evicted" || end.kind === "stalled") evicted.add(call);
    if (end.kind === "stalled") throw STALLED;
    // The reads of a failed call stay in the transaction, so the commit confirms its error too.
    if (end.kind !== "returned") tx.rollbackTo(SAVEPOINT);
    tx.release(SAVEPOINT);
    if (end.kind !== "evicted") {
      const reply = end.kind === "returned" ? end.reply : failureReply(call.name, end.error, environment);
      storeReply(tx, call, reply);
      replies.set(call, reply);
      bytes += scope.writtenBytes + reply.length;
    }
    if (bytes >= limits.batchBytesMax || runtime.now() >= endsAt + readMs) break;
  }
  return replies;
}

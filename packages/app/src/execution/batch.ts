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
  const stored = await storedReplies(tx, calls, wallClock);
  const replies = new Map<C, string>();
  const endsAt = runtime.now() + limits.batchMs;
  let bytes = 0;
  for (const [i, call] of calls.entries()) {
    if (stored[i] !== undefined) replies.set(call, stored[i]);
    if (stored[i] !== undefined || evicted.has(call)) continue;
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
    if (bytes >= limits.batchBytesMax || runtime.now() >= endsAt) break;
  }
  return replies;
}

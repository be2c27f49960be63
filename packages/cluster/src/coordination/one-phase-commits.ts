/**
 * Commits a transaction without a coordinator if this node leads its only shard. The shard certifies and
 * decides it in one entry, and the result of applying the entry is the outcome (TP-8). If the shard has its
 * leader on another node, or no outcome arrives in time, a coordinator takes over under the same id. The
 * transaction is certified once (TX-1).
 */
import type { TransactionId } from "@khonsu/2pc";
import type { Runtime } from "@khonsu/core";
import type { CommitResult } from "../ports/shard-access.ts";
import type { ShardReplica } from "../replica/shard-replica.ts";
import type { ShardStatus } from "../shard/state-machine.ts";
import type { ShardTransaction } from "../shard/transaction.ts";
import { Deadlines } from "../time/deadlines.ts";

/** The replica of a shard on this node, if it is the leader. */
export type LedHere = (shard: number) => Pick<ShardReplica, "certify"> | undefined;

export class OnePhaseCommits {
  readonly #ledHere: LedHere;
  readonly #deadlines: Deadlines;

  /** @param timeoutMs after this time a coordinator takes over, in milliseconds */
  constructor(ledHere: LedHere, runtime: Runtime, timeoutMs: number) {
    this.#ledHere = ledHere;
    this.#deadlines = new Deadlines(runtime, timeoutMs);
  }

  /** @param otherwise starts a coordinator of the same transaction */
  commit(
    id: TransactionId,
    request: ShardTransaction,
    otherwise: () => Promise<CommitResult>,
  ): Promise<CommitResult> {
    const command = { kind: "commit", id, participants: [id.home], request, votes: undefined } as const;
    const certified = this.#ledHere(id.home)?.certify(command);
    if (certified === undefined) return otherwise();
    return new Promise((resolve) => {
      let isOpen = true;
      const end = (result: CommitResult | undefined): void => {
        if (!isOpen) return;
        isOpen = false;
        this.#deadlines.cancel(deadline);
        resolve(result ?? otherwise());
      };
      const deadline = this.#deadlines.add(() => end(undefined));
      certified.then(
        (status) => end(outcomeOf(status)),
        () => end(undefined),
      );
    });
  }
}

function outcomeOf(status: ShardStatus): CommitResult | undefined {
  switch (status.kind) {
    case "committed":
    case "aborted":
    case "expired":
      return status;
    // A refusal is not recorded. The coordinator makes the home shard decide.
    case "refused":
    case "unknown":
    case "prepared":
      return undefined;
  }
}

// A client that sends its commit twice, because its node was lost before the response arrived. It sends the
// same bytes under the same id through another node, while the first attempt may still be running. All
// responses must agree (TX-1, TX-31).

import type { CommitCoordinator, CommitResult } from "@khonsu/cluster";
import { ensure } from "../failure.ts";

export interface SecondCommit {
  /**
   * Returns the coordinators of another node when the second attempt is due; undefined if that node is not
   * running then.
   */
  readonly through: () => Promise<CommitCoordinator | undefined>;
  /** Runs a check, and records the failure if the two responses contradict each other. */
  readonly observe: (check: () => void) => void;
}

export function committingTwice(
  first: CommitCoordinator,
  { through, observe }: SecondCommit,
): CommitCoordinator {
  return {
    recover: (id, participants) => first.recover(id, participants),
    commit: async (id, requests) => {
      const response = first.commit(id, requests);
      const again = through().then((second) => second?.commit(id, requests));
      Promise.all([response, again])
        .then(([one, other]) => observe(() => compare(one, other)))
        .catch(() => {}); // `observe` has recorded the failure
      const known = again.then((other) => (isKnown(other) ? other : response));
      return Promise.race([response.then((one) => (isKnown(one) ? one : known)), known]);
    },
  };
}

function isKnown(result: CommitResult | undefined): result is CommitResult {
  return result?.kind === "committed" || result?.kind === "aborted";
}

function compare(one: CommitResult, other: CommitResult | undefined): void {
  if (!isKnown(one) || !isKnown(other)) return;
  ensure(
    outcomeOf(one) === outcomeOf(other),
    "told-differently",
    () => `one attempt got ${outcomeOf(one)}, the other ${outcomeOf(other)}`,
  );
}

function outcomeOf(result: CommitResult): string {
  return result.kind === "committed" ? `committed at ${result.value.timestamp}` : result.kind;
}

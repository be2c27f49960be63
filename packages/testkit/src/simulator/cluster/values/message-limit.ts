// Rejects a transaction that does not fit into a log entry before it is sent, as the process of a node does.

import { ClusterError, type CommitCoordinator } from "@khonsu/cluster";
import { encodeCommand } from "@khonsu/cluster/internal";

/** Room for the participants and their votes. */
const ENVELOPE_BYTES = 1024;

export function withinLimit(inner: CommitCoordinator, messageBytes: number): CommitCoordinator {
  return {
    commit: (id, requests) => {
      for (const request of requests.values()) {
        const { length } = encodeCommand({ kind: "prepare", id, participants: [], request });
        if (length + ENVELOPE_BYTES <= messageBytes) continue;
        return Promise.reject(new ClusterError("KHONSU_TRANSACTION_TOO_LARGE", `A part has ${length} bytes`));
      }
      return inner.commit(id, requests);
    },
    recover: (id, participants) => inner.recover(id, participants),
  };
}

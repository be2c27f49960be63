/** The two kinds of consensus between which the setting `consensus.kind` chooses. */
import { join } from "node:path";
import { systemRuntime } from "@khonsu/core";
import { limitsOf } from "../config/parts.ts";
import type { NodeConfig } from "../config/schema.ts";
import { EtcdGroups } from "./etcd-groups.ts";
import type { ConsensusContext, CreateConsensus, NodeConsensus } from "./node-consensus.ts";
import { PaxosGroups, STALLED_DISK_MS } from "./paxos-groups.ts";

export const BUILT_IN_CONSENSUS: Readonly<Record<NodeConfig["consensus"]["kind"], CreateConsensus>> = {
  paxos: paxosConsensus,
  etcd: (context) => new EtcdGroups(context),
};

function paxosConsensus({ config, log, onFenced, onSync, send }: ConsensusContext): NodeConsensus {
  return new PaxosGroups({
    directory: join(config.data, "consensus"),
    runtime: systemRuntime,
    tickMs: config.timing.tickMs,
    limits: limitsOf(config),
    send,
    onSync: (milliseconds) => {
      if (milliseconds >= STALLED_DISK_MS)
        log.warn({ milliseconds }, "the disk stalled during a write, or the process was paused");
      onSync(milliseconds);
    },
    onDamaged: (group, entry) => log.warn({ group, entry }, "a log is damaged, and needs another replica"),
    onFenced,
  });
}

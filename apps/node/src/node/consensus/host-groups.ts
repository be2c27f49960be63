/** Chooses where the logs of a node's groups are stored, according to the configuration. */
import { join } from "node:path";
import type { Runtime } from "@khonsu/core";
import { limitsOf } from "../config/parts.ts";
import type { NodeConfig } from "../config/schema.ts";
import type { Logger } from "../logger.ts";
import { EtcdGroups } from "./etcd-groups.ts";
import type { GroupError, HostedGroups } from "./hosted-groups.ts";
import { PaxosGroups, type PaxosGroupsOptions, STALLED_DISK_MS } from "./paxos-groups.ts";

export interface HostOptions extends Pick<PaxosGroupsOptions, "onSync" | "send"> {
  readonly config: NodeConfig;
  readonly runtime: Runtime;
  readonly log: Logger;
  readonly onFenced: (group: number, error: GroupError) => void;
}

export function hostGroups({ config, log, onFenced, onSync, runtime, send }: HostOptions): HostedGroups {
  const path = join(config.data, "consensus");
  if (config.consensus.kind === "etcd") return new EtcdGroups({ config, log, path, runtime, onFenced });
  return new PaxosGroups({
    directory: path,
    runtime,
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

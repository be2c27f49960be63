/** Prints the shards of a cluster as a table, the migration in progress, and planned changes. */

import { styleText } from "node:util";
import type { PlannedAction } from "@khonsu/cluster";
import type Table from "cli-table3";
import type { NodeStatus } from "../../node/node-status.ts";
import { newestOf, type StatusResponse } from "./fetch-status.ts";
import { bytes as bytesText, tableOf } from "./status-text.ts";

const PLANNED_ACTIONS: Readonly<Record<PlannedAction, string>> = {
  large: "is large, and will be split after the cooldown between migrations",
  busy: "is busy, and will be split if that continues",
  small: "is small and quiet, and will be merged if that continues",
  "indivisible-data": "is large, but one key or placement prefix has most of its data",
  "indivisible-load":
    "is busy, but most requests are for one key or placement prefix, or many need both halves",
  "no-idle-node": "is busy, but the node that would lead a half is not idle",
  "too-many-shards": "is large or busy, but there are four shards per node already",
};

/** The output of `khonsu shards list --json`. A shard's size, load and outlook come from its leader. */
export function shardsList(responses: readonly StatusResponse[]) {
  const { members, placement, shards } = newestOf(responses);
  const led = responses.flatMap(({ status }) =>
    (status?.shards ?? [])
      .filter(({ here }) => here?.role === "leader")
      .map(({ leader, shard, usage }) => [shard, { leader, ...usage }] as const),
  );
  const atLeaders = new Map(led);
  // A node without a replica remembers the last leader, also after that has stopped.
  const isReached = (leader: number | null) =>
    members.some(({ link, node }) => node === leader && (link === "up" || link === "self"));
  return {
    shift: placement.shift,
    growth: placement.growth ?? null,
    shards: shards.map(({ keyShare, leader, replicas, shard, spans = null }) => {
      const unknown = { bytes: null, load: null, outlook: null };
      return {
        shard,
        keyShare,
        spans,
        leader: isReached(leader) ? leader : null,
        replicas,
        ...unknown,
        ...atLeaders.get(shard),
      };
    }),
  };
}

export function shardsText({ growth, shards, shift }: ReturnType<typeof shardsList>): string {
  const rows: Table.Cell[][] = [];
  const notes = [migrationText(shift), ...(growth === null ? [] : [growthText(growth)])];
  for (const { bytes, keyShare, leader, load, outlook, replicas, shard } of shards) {
    const figures = [percent(keyShare, 1), bytesText(bytes), percent(load, 0)];
    rows.push([shard, ...figures, leader ?? styleText("red", "none"), replicas.join(" ")]);
    if (shard === shift?.from || shard === shift?.to) continue;
    if (keyShare > 0 && outlook !== null) notes.push(`Shard ${shard} ${PLANNED_ACTIONS[outlook]}.`);
    if (keyShare === 0 && shard > 0) notes.push(`Shard ${shard} is removed once its outcomes have expired.`);
  }
  const table = tableOf(["Shard", "Keys", "Size", "Load", "Leader", "Replicas"], rows, [0, 1, 2, 3, 4]);
  return `${[table, ...notes].join("\n")}\n`;
}

function percent(share: number | null, maximumFractionDigits: number): string {
  return share?.toLocaleString("en-US", { style: "percent", maximumFractionDigits }) ?? "–";
}

function growthText({ bytesMax, isAutomatic }: NonNullable<NodeStatus["placement"]["growth"]>): string {
  return isAutomatic
    ? `Shards are split and merged automatically. Their limit is ${bytesText(bytesMax)}.`
    : "Shards are only split and merged manually.";
}

function migrationText(migration: NodeStatus["placement"]["shift"]): string {
  if (migration === null) return "No keys are moving.";
  const { from, isCancelled, to } = migration;
  return `Keys move from shard ${from} to shard ${to}.${isCancelled ? " This migration is being cancelled." : ""}`;
}

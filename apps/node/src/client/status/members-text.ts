/** Prints the members as a table: their addresses, their load, and the queried node's link to each. */

import { styleText } from "node:util";
import { printable } from "@khonsu/files/table";
import type { StatusResponse } from "./fetch-status.ts";
import { tableOf } from "./status-text.ts";

const COLORS = { active: "green", leaving: "yellow", gone: "dim" } as const;

/** @param responses the first one must have a status */
export function membersText(responses: readonly StatusResponse[]): string {
  const { members, shards } = responses[0]!.status!;
  const rows = members.map(({ node, address, zone, weight, state }) => {
    const replicas = shards.filter((shard) => shard.replicas.includes(node)).length;
    const response = responses.find((each) => each.status?.node === node || each.address === address);
    const isThere =
      state === "gone"
        ? "–"
        : response?.status !== undefined
          ? styleText("green", "yes")
          : styleText("red", "no");
    return [
      node,
      printable(address),
      printable(zone ?? "–"),
      weight,
      replicas,
      styleText(COLORS[state], state),
      isThere,
    ];
  });
  const head = ["Node", "Address", "Zone", "Weight", "Replicas", "State", "Answers"];
  return `${tableOf(head, rows, [0, 3, 4])}\n`;
}

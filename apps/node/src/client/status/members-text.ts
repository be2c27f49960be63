/** Prints the members as a table: their addresses, their load, and the queried node's link to each. */
import { printable } from "@khonsu/files/table";
import Table from "cli-table3";
import colors from "picocolors";
import type { MemberStatus } from "../../node/node-status.ts";
import type { StatusResponse } from "./fetch-status.ts";

const STATES: Readonly<Record<MemberStatus["state"], (text: string) => string>> = {
  active: colors.green,
  leaving: colors.yellow,
  gone: colors.dim,
};

/** @param responses the first one must have a status */
export function membersText(responses: readonly StatusResponse[]): string {
  const { members, shards } = responses[0]!.status!;
  const table = new Table({
    head: ["Node", "Address", "Zone", "Weight", "Replicas", "State", "Answers"].map((name) =>
      colors.bold(name),
    ),
    colAligns: ["right", "left", "left", "right", "right", "left", "left"],
    style: { head: [], border: [], compact: true },
  });
  for (const { node, address, zone, weight, state } of members) {
    const replicas = shards.filter((shard) => shard.replicas.includes(node)).length;
    const response = responses.find((each) => each.status?.node === node || each.address === address);
    const isThere =
      state === "gone" ? "–" : response?.status !== undefined ? colors.green("yes") : colors.red("no");
    table.push([
      node,
      printable(address),
      printable(zone ?? "–"),
      weight,
      replicas,
      STATES[state](state),
      isThere,
    ]);
  }
  return `${table.toString()}\n`;
}

/** Prints the members as a table: their addresses, their load, and the queried node's link to each. */
import { printable } from "@khonsu/files/table";
import colors from "picocolors";
import type { MemberStatus } from "../../node/node-status.ts";
import type { StatusResponse } from "./fetch-status.ts";
import { tableOf } from "./status-text.ts";

const STATES: Readonly<Record<MemberStatus["state"], (text: string) => string>> = {
  active: colors.green,
  leaving: colors.yellow,
  gone: colors.dim,
};

/** @param responses the first one must have a status */
export function membersText(responses: readonly StatusResponse[]): string {
  const { members, shards } = responses[0]!.status!;
  const rows = members.map(({ node, address, zone, weight, state }) => {
    const replicas = shards.filter((shard) => shard.replicas.includes(node)).length;
    const response = responses.find((each) => each.status?.node === node || each.address === address);
    const isThere =
      state === "gone" ? "–" : response?.status !== undefined ? colors.green("yes") : colors.red("no");
    return [
      node,
      printable(address),
      printable(zone ?? "–"),
      weight,
      replicas,
      STATES[state](state),
      isThere,
    ];
  });
  const head = ["Node", "Address", "Zone", "Weight", "Replicas", "State", "Answers"];
  return `${tableOf(head, rows, [0, 3, 4])}\n`;
}

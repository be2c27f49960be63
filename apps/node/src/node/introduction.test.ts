/** Tests the cluster information that a node sends to a joining node. */
import type { DirectoryState, Member } from "@khonsu/cluster/internal";
import { expect, test } from "vitest";
import { resolveConfig } from "./config/load.ts";
import type { NodeConfigInput } from "./config/schema.ts";
import { introductionTo } from "./introduction.ts";

const config = (more: Partial<NodeConfigInput> = {}) =>
  resolveConfig({ node: 1, cluster: "small", data: "data", join: ["1@127.0.0.1:50052"], ...more });
const memberOf = (node: number, state: Member["state"]) => [node, { node, state, address: `a:${node}` }];
const state = {
  members: new Map([memberOf(1, "active"), memberOf(2, "leaving"), memberOf(5, "gone")] as never),
} as unknown as DirectoryState;

test("leaving members are not listed, and the number of a removed member stays reserved", () => {
  expect(introductionTo(config(), state)).toEqual({
    cluster: "small",
    members: [{ node: 1, address: "a:1" }],
    asksClients: false,
    freeNumber: 6,
  });
  expect(() => introductionTo(config(), undefined)).toThrow("does not know its cluster yet");
});

test("clients are asked for a token or a certificate", () => {
  const tls = { certificate: "c", key: "k", peerCa: "p" };
  const asks = (more: Partial<NodeConfigInput>) => introductionTo(config(more), state).asksClients;
  expect([asks({ tls }), asks({ tokens: "t" }), asks({ tls: { ...tls, clientCa: "a" } })]).toEqual([
    false,
    true,
    true,
  ]);
});

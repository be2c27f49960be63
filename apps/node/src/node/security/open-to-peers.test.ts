/** Tests which nodes let unauthenticated peers join. */
import { expect, test } from "vitest";
import { resolveConfig } from "../config/load.ts";
import type { NodeConfigInput } from "../config/schema.ts";
import { isOpenToPeers } from "./open-to-peers.ts";

const JOINS = { node: 2, cluster: "small", data: "data", join: ["1@127.0.0.1:50052"] };
const tls = { certificate: "node.pem", key: "node-key.pem" };
const secret = { texts: ["a secret of the cluster"] };

test.each<[Partial<NodeConfigInput>, typeof secret | undefined, string, boolean]>([
  [{ tokens: "tokens.json" }, undefined, "0.0.0.0", true],
  [{}, undefined, "::", true],
  [{ tls }, undefined, "10.0.0.1", true],
  [{ tls: { ...tls, peerCa: "nodes.pem" } }, undefined, "10.0.0.1", false],
  [{}, secret, "0.0.0.0", false],
  [{}, { ...secret, isOptional: true } as typeof secret, "0.0.0.0", true],
  [{ tokens: "tokens.json" }, undefined, "127.0.0.2", false],
  [{}, undefined, "::1", false],
])("with %j and the secret %j at %s: %s", (config, secret, host, isOpen) => {
  expect(isOpenToPeers(resolveConfig({ ...JOINS, ...config }), secret, host)).toBe(isOpen);
});

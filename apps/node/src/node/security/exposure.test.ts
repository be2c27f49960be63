/** CL-16: which nodes may listen beyond loopback. No test listens. */
import { expect, test } from "vitest";
import { resolveConfig } from "../config/load.ts";
import type { NodeConfigInput } from "../config/schema.ts";
import { checkExposure } from "./exposure.ts";

const JOINS = { node: 2, cluster: "c", data: "d", join: ["1@a:1"] };
const secret = { texts: ["a-secret-of-the-cluster"] };
const tokens = "tokens.json";
const tls = { certificate: "c", key: "k", peerCa: "p" };

test.each<[Partial<NodeConfigInput>, typeof secret | undefined, string, RegExp | undefined]>([
  [{}, undefined, "127.0.0.1", undefined],
  [{}, undefined, "[::1]", undefined],
  [{}, undefined, "localhost", undefined],
  [{}, undefined, "::", /Set tokens .*, and secretFile .*open=true/],
  [{}, secret, "0.0.0.0", /Set tokens or tls.clientCa for clients\./],
  [{ tls }, undefined, "10.0.0.1", /Set tokens/],
  [{ tokens }, undefined, "0.0.0.0", /Set secretFile/],
  [{ tokens }, { ...secret, isOptional: true } as typeof secret, "0.0.0.0", /Set secretFile/],
  [{ tokens }, secret, "0.0.0.0", undefined],
  [{ tls: { ...tls, clientCa: "a" } }, undefined, "0.0.0.0", undefined],
  [{ open: true }, undefined, "0.0.0.0", undefined],
])("%j with the secret %j on %s is refused with %s", async (settings, secret, host, refusal) => {
  const check = checkExposure(resolveConfig({ ...JOINS, ...settings, listen: { host } }), secret);
  if (refusal === undefined) await check;
  else await expect(check).rejects.toThrow(refusal);
});

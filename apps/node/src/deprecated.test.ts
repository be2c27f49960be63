import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { NodeConfigInput } from "./deprecated.ts";
import { loadConfig, resolveConfig } from "./node/config/load.ts";
import { misspeltVariables } from "./node/config/misspelt.ts";
import { givenGuards } from "./start/guards.ts";
import { CONFIG_FILE, moveNode } from "./start/node-folder.ts";
import { TemporaryDirectory } from "./temporary-directory.ts";

const members = [{ node: 1, address: "127.0.0.1:50052" }];
const BASE = { node: 1, cluster: "c", data: "/data" };
const TLS = { certificate: "/c", key: "/k" };
const CURRENT: NodeConfigInput = {
  ...BASE,
  bootstrap: members,
  placement: { cooldownMs: 2000 },
  tls: { ...TLS, peerCa: "/p", clientCa: "/a" },
  consensus: { tls: { ca: "/e" } },
  pages: "public",
};
const EARLIER: NodeConfigInput = {
  ...BASE,
  found: members,
  placement: { restMs: 2000 },
  tls: { ...TLS, peerAuthority: "/p", clientAuthority: "/a" },
  consensus: { tls: { authority: "/e" } },
  pages: "everybody",
};

async function configIn({ path }: TemporaryDirectory, config: NodeConfigInput): Promise<string> {
  await writeFile(join(path, CONFIG_FILE), JSON.stringify(config));
  return join(path, CONFIG_FILE);
}

test("earlier names mean the same in a program and in a file, whose node can move", async () => {
  using folder = new TemporaryDirectory("khonsu-settings-");
  const file = await configIn(folder, EARLIER);
  expect(resolveConfig(EARLIER)).toEqual(resolveConfig(CURRENT));
  expect(await loadConfig({ file })).toEqual(resolveConfig(CURRENT));
  await moveNode(folder.path, "127.0.0.1", 7000);
  expect((await loadConfig({ file })).bootstrap).toEqual([{ node: 1, address: "127.0.0.1:7000" }]);
});

test.each([CURRENT, EARLIER])("variables and flags of either name override a file", async (config) => {
  using folder = new TemporaryDirectory("khonsu-settings-");
  const environment = { KHONSU_TLS_PEER_AUTHORITY: "/p2", KHONSU_PLACEMENT_COOLDOWN_MS: "3000" };
  const flags = ["tls.clientAuthority=/a2", "consensus.tls.ca=/e2", "pages=everybody"];
  expect(await loadConfig({ file: await configIn(folder, config), environment, flags })).toMatchObject({
    placement: { cooldownMs: 3000 },
    tls: { peerCa: "/p2", clientCa: "/a2" },
    consensus: { tls: { ca: "/e2" } },
    pages: "public",
  });
  expect(await givenGuards(flags)).toEqual({ tls: { clientCa: "/a2" }, pages: "public" });
  expect(misspeltVariables(environment, [])).toEqual([]);
});

test("a setting under both names is refused, unless one is undefined", () => {
  expect(() => resolveConfig({ ...CURRENT, found: members })).toThrow("found and bootstrap are one setting");
  expect(resolveConfig({ ...CURRENT, found: undefined }).bootstrap).toEqual(members);
  expect(resolveConfig({ ...EARLIER, bootstrap: undefined }).bootstrap).toEqual(members);
});

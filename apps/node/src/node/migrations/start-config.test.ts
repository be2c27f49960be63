import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { CONFIG_FILE, migrateNode, moveNode } from "../../start/node-folder.ts";
import { TemporaryDirectory } from "../../temporary-directory.ts";
import { loadConfig } from "../config/load.ts";

const HEADING_1 =
  "# Made by khonsu start. The same node runs with khonsu serve --config and the path of this file.\n\n";

const SETTINGS = `node: 1
cluster: c
data: .
found:
  - node: 1
    address: 127.0.0.1:50052
placement:
  restMs: 2000 # added later
tls: { certificate: /c, key: /k, peerAuthority: /p, clientAuthority: /a }
consensus: { tls: { authority: /e } }
pages: everybody
`;

const CONVERTED = {
  bootstrap: [{ node: 1, address: "127.0.0.1:50052" }],
  placement: { cooldownMs: 2000 },
  tls: { peerCa: "/p", clientCa: "/a" },
  consensus: { tls: { ca: "/e" } },
};

async function configIn({ path }: TemporaryDirectory, text: string): Promise<string> {
  await writeFile(join(path, CONFIG_FILE), text);
  return join(path, CONFIG_FILE);
}

test("khonsu serve reads the former names in a file of khonsu start, and leaves the file as it is", async () => {
  using folder = new TemporaryDirectory("khonsu-settings-");
  const file = await configIn(folder, HEADING_1 + SETTINGS);
  expect(await loadConfig({ file })).toMatchObject({ ...CONVERTED, pages: "public" });
  expect(await readFile(file, "utf8")).toBe(HEADING_1 + SETTINGS);
});

test("khonsu start stores the current names and keeps comments, and the node can then move", async () => {
  using folder = new TemporaryDirectory("khonsu-settings-");
  const file = await configIn(folder, HEADING_1 + SETTINGS);
  await migrateNode(folder.path);
  const text = await readFile(file, "utf8");
  expect(text).not.toMatch(/found|restMs|authority|pages/i);
  expect(text).toContain("cooldownMs: 2000 # added later");
  expect(await loadConfig({ file })).toMatchObject(CONVERTED);
  await moveNode(folder.path, "127.0.0.1", 7000);
  expect((await loadConfig({ file })).bootstrap).toEqual([{ node: 1, address: "127.0.0.1:7000" }]);
});

test("a former name in any other file is refused", async () => {
  using folder = new TemporaryDirectory("khonsu-settings-");
  await expect(loadConfig({ file: await configIn(folder, SETTINGS) })).rejects.toMatchObject({
    code: "KHONSU_CONFIG_INVALID",
    message: expect.stringContaining("clientAuthority"),
  });
});

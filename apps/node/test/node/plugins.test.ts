/** What a node refuses when it is given another consensus or transport (CL-18). */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import { consensus } from "../../../../examples/single-node-log/src/plugin.ts";
import {
  type NodeConfigInput,
  type NodeTransport,
  type StartNodeOptions,
  startNode,
} from "../../src/index.ts";
import { loadConfig } from "../../src/node/config/load.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { runKhonsu } from "../run-khonsu.ts";

const directory = new TemporaryDirectory("khonsu-plugins-");
afterAll(() => directory[Symbol.dispose]());
let count = 0;

function settingsWith(given: Partial<NodeConfigInput> = {}): NodeConfigInput {
  const [data, bootstrap] = [join(directory.path, `data-${++count}`), [{ node: 1, address: "127.0.0.1:0" }]];
  return { node: 1, cluster: "plugged", data, bootstrap, log: { level: "silent" }, ...given };
}

function fileWith(name: string, text: string): string {
  writeFileSync(join(directory.path, name), text);
  return join(directory.path, name);
}

/** A transport that knows neither secrets nor TLS, and opens no port. */
function plainTransport() {
  return {
    listen: vi.fn(async (_host: string, _port: number) => {}),
    setPeers: () => {},
    send: () => {},
    call: () => Promise.reject(new Error("There is no other node")),
    isLinked: () => false,
    status: () => [],
    close: vi.fn(),
  } satisfies NodeTransport;
}

async function expectRefusal(
  settings: NodeConfigInput,
  options: StartNodeOptions,
  text: string,
): Promise<void> {
  await expect(startNode(settings, options)).rejects.toMatchObject({
    code: "KHONSU_CONFIG_INVALID",
    message: expect.stringContaining(text),
  });
}

test("a transport is told to listen on loopback by default, and is closed with its node", async () => {
  const transport = plainTransport();
  const node = await startNode(settingsWith(), { transport: () => transport });
  const { address } = node;
  await node.stop({ force: true });
  expect(transport.listen.mock.calls.map((call) => call.join(":"))).toEqual([address]);
  expect(transport.close).toHaveBeenCalled();
});

test("a transport never listens if it would ignore the secret or the certificates", async () => {
  const secret = "a-secret-of-some-length";
  const certificates = join(directory.path, "certificates");
  expect(await runKhonsu("certificates", certificates, "--node", "1=127.0.0.1")).toMatchObject({ status: 0 });
  const tls = { certificate: join(certificates, "node-1.pem"), key: join(certificates, "node-1.key") };
  const transport = plainTransport();
  for (const [given, text] of [
    [{ secret }, "would accept nodes that lack it"],
    [{ secretFile: fileWith("secret", secret) }, "would accept nodes that lack it"],
    // The file may get a secret while the node runs.
    [{ secretFile: fileWith("no-secret", "none") }, "would accept nodes that lack it"],
    [{ tls }, "would neither encrypt"],
  ] as const)
    await expectRefusal(settingsWith(given), { transport: () => transport }, text);
  expect(transport.listen).not.toHaveBeenCalled();
});

test("a data directory stays with its consensus", async () => {
  const [plugged, paxos] = [settingsWith(), settingsWith()];
  await (await startNode(plugged, { consensus })).stop({ force: true });
  await (await startNode(paxos)).stop({ force: true });
  await expectRefusal(plugged, {}, "kept by single-node-log");
  await expectRefusal(paxos, { consensus }, "kept by paxos");
});

test("the settings cannot name etcd beside another consensus", async () => {
  const settings = settingsWith({ consensus: { kind: "etcd", endpoints: ["127.0.0.1:0"] } });
  await expectRefusal(settings, { consensus }, "Cannot use consensus.kind etcd");
});

test("a module that supplies nothing is refused, so that the node does not fall back to its own parts", async () => {
  for (const [plugin, text] of [
    [join(directory.path, "absent.mjs"), "Cannot load the plugin"],
    [fileWith("default.mjs", "export default { transport() {} };"), "must export a function"],
    [fileWith("object.mjs", "export const transport = {};"), "must export a function"],
  ] as const)
    await expectRefusal(settingsWith({ plugin }), {}, text);
});

test("the path of a plugin starts at the configuration file", async () => {
  mkdirSync(join(directory.path, "etc"));
  const file = fileWith("etc/khonsu.json", JSON.stringify(settingsWith({ plugin: "plugin.ts" })));
  expect((await loadConfig({ file })).plugin).toBe(join(directory.path, "etc/plugin.ts"));
});

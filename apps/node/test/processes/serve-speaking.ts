/**
 * `khonsu serve` acting as a node of another release. It supports only the peer protocol versions that
 * `--speaks=1-2` names. Tests of upgrades use it.
 */
import { parseArgs } from "node:util";
import { loadConfig } from "../../src/node/config/load.ts";
import { startNode } from "../../src/server/start-node.ts";

const { values } = parseArgs({
  options: { config: { type: "string" }, speaks: { type: "string", default: "1-1" } },
});
const [min, max] = values.speaks.split("-").map(Number) as [number, number];

const node = await startNode(await loadConfig({ file: values.config }), { peerProtocol: { min, max } });
let isStopping = false;
process.on("SIGTERM", () => {
  isStopping = true;
  void node.stop().then(() => process.exit());
});
try {
  await node.ready();
  process.stdout.write(`khonsu: node ${node.node} serves at ${node.address}\n`);
} catch (error) {
  if (!isStopping) throw error;
}

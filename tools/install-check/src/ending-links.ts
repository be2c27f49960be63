/**
 * Stops nodes while their links are being made and used. Node may corrupt its heap if an HTTP/2 session is
 * closed at the wrong moment, which the tests of the sources cannot show on a newer Node.
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { run, type Workspace } from "./run.ts";

const ROUNDS = 400;

/** The pauses are turns of the event loop, and differ from round to round. */
const PROGRAM = `import { setImmediate as nextTurn } from "node:timers/promises";
import { PeerNetwork, startServer } from "@khonsu/transport-connect/internal";
let seed = 1;
async function pause(turnsMax) {
  seed = (seed * 48271) % 2147483647;
  for (let turns = seed % turnsMax; turns > 0; turns--) await nextTurn();
}
async function start(node) {
  const identity = () => ({ clusterId: "links", node, incarnation: 1 });
  const network = new PeerNetwork({ identity, onMessage() {}, onCall: async () => new Uint8Array() });
  return { node, network, server: await startServer({ routes: network.routes }) };
}
let round = 0;
for (; round < ${ROUNDS}; round++) {
  const nodes = await Promise.all([1, 2, 3].map(start));
  const addresses = new Map(nodes.map(({ node, server }) => [node, "127.0.0.1:" + server.port]));
  await Promise.all(nodes.map(({ network }) => pause(8).then(() => network.setPeers(addresses))));
  await pause(16);
  await Promise.all(
    nodes.map(async ({ network, server }) => {
      await pause(6);
      await server.stop(100);
      network.close();
    }),
  );
  if (round % 20 === 0) gc();
}
console.log(round);
`;

export async function endLinks(workspace: Workspace): Promise<void> {
  writeFileSync(join(workspace.folder, "links.mjs"), PROGRAM);
  // With these, glibc overwrites and checks all memory that is freed.
  const strictly = ["MALLOC_PERTURB_=165", "GLIBC_TUNABLES=glibc.malloc.tcache_count=0"];
  assert.equal(await run(workspace, "env", ...strictly, "node", "--expose-gc", "links.mjs"), `${ROUNDS}\n`);
}

/**
 * Nodes are restarted one after another under load, as in an upgrade. Clients see one consistent history, and
 * nothing acknowledged is lost. Nodes without a common protocol version report that, and keep serving those
 * that they can talk to.
 */

import { connectCluster } from "@khonsu/transport-connect";
import type { ProtocolRange } from "@khonsu/transport-connect/internal";
import { afterEach, expect, test } from "vitest";
import { builtProgram } from "../../../../tools/one-package/src/built-program.ts";
import type { NodeProcess } from "../../src/launcher/node-process.ts";
import type { MemberStatus, NodeStatus } from "../../src/node/node-status.ts";
import { LONG_TIMEOUTS } from "../node/calm.ts";
import { probe } from "./clients.ts";
import { restart, SERVICE_LIMIT_MS } from "./faults.ts";
import { type LoadReport, runUnderLoad } from "./load-run.ts";
import type { PauseProbe } from "./pause-probe.ts";
import type { ProcessCluster } from "./process-cluster.ts";

const OLD: ProtocolRange = { min: 2, max: 2 };
const BOTH: ProtocolRange = { min: 2, max: 3 };
const NEW: ProtocolRange = { min: 3, max: 3 };

let pauses: string[] = [];

afterEach(() => {
  process.stderr.write(`${pauses.join("; ")}\n`);
  pauses = [];
});

async function restarted(cluster: ProcessCluster, probing: PauseProbe, node: NodeProcess): Promise<void> {
  const begun = performance.now();
  const pauseMs = await restart(node, () => probing.pauseAfter(begun, SERVICE_LIMIT_MS));
  pauses.push(`restart of ${node.node}: service paused ${Math.round(pauseMs)} ms`);
  await cluster.untilSettled();
}

const othersOf = ({ members }: NodeStatus): MemberStatus[] => members.filter(({ link }) => link !== "self");

/** Waits until every node is linked to every other one with the expected protocol version. */
async function untilLinked(cluster: ProcessCluster, version: (a: number, b: number) => number) {
  await cluster.until((status) =>
    othersOf(status).every(
      ({ link, linkProtocol, node }) => link === "up" && linkProtocol === version(status.node, node),
    ),
  );
}

function expectWhole({ outcomes, violations }: LoadReport): void {
  expect(violations).toEqual([]);
  expect(outcomes.lists.ok).toBeGreaterThan(5);
  expect(outcomes.bank.ok).toBeGreaterThan(5);
}

test("nodes are restarted one after another: clients see one history", async () => {
  const report = await runUnderLoad(
    { seed: "rolling", clients: 2, betweenMs: 40, settings: LONG_TIMEOUTS },
    async (cluster, probing) => {
      for (const node of cluster.nodes) await restarted(cluster, probing, node);
    },
  );
  expectWhole(report);
  expect(pauses).toHaveLength(3);
});

test("in a rolling upgrade, a node that skipped a version reports it, and all nodes keep serving", async () => {
  const report = await runUnderLoad(
    { seed: "upgrade", clients: 2, betweenMs: 40, settings: LONG_TIMEOUTS },
    async (cluster, probing) => {
      const [first, second, third] = cluster.nodes as [NodeProcess, NodeProcess, NodeProcess];
      const upgraded = new Set<number>();
      for (const node of [first, second, third]) {
        await setProtocols(node, BOTH);
        await restarted(cluster, probing, node);
        upgraded.add(node.node);
        await untilLinked(cluster, (a, b) => (upgraded.has(a) && upgraded.has(b) ? 3 : 2));
      }

      await setProtocols(first, NEW);
      await restarted(cluster, probing, first);
      await untilLinked(cluster, () => 3);

      // This node sees no leader on the other side, so it is not ready. It still serves.
      await setProtocols(third, OLD);
      await third.end("SIGTERM");
      third.start();
      const versions = /node \d speaks (versions )?2 to 2/i;
      await cluster.until((status) => {
        const [one, other] = [first.node, third.node];
        if (status.node === second.node) return othersOf(status).every(({ link }) => link === "up");
        const strange = othersOf(status).find(({ node }) => node === one || node === other);
        return strange?.link !== "up" && versions.test(strange?.linkError ?? "");
      });
      for (const node of [first, third]) {
        expect(node.log).toContain("KHONSU_PROTOCOL_VERSION");
        expect(node.log).toContain("upgrade the older");
        await expectServing(node);
      }

      await setProtocols(third, BOTH);
      await restarted(cluster, probing, third);
      await untilLinked(cluster, (a, b) => (a === b ? 0 : 3));
    },
  );
  expectWhole(report);
});

/** Expects that a client that is connected only to this node can commit to each shard. */
async function expectServing({ address }: NodeProcess): Promise<void> {
  const client = await connectCluster({ addresses: [address] });
  try {
    for (let i = 0; i < 12; i++) await probe(client.session(), `served/${i}`);
    expect(client.address).toBe(address);
  } finally {
    await client.close();
  }
}

/** Sets the peer protocol versions that the node supports after its next start. */
async function setProtocols(node: NodeProcess, { min, max }: ProtocolRange): Promise<void> {
  const program = await builtProgram("apps/node", "test/processes/serve-speaking.ts");
  node.command = [process.execPath, program, `--speaks=${min}-${max}`, "--config", node.config];
}

/**
 * Nodes with their logs in etcd are killed, paused, emptied and restarted under load, and so are the members
 * of etcd. Watches are cut, leases expire, and etcd compacts its history twice per second. The histories of
 * the clients are strictly serializable, and nothing acknowledged is lost.
 */
import { setTimeout as pause } from "node:timers/promises";
import { howMany } from "@khonsu/properties/how-many";
import { Prng } from "@khonsu/testkit/simulator";
import { expect, test } from "vitest";
import { EtcdNetwork } from "../../../../packages/consensus-etcd/test/etcd/etcd-network.ts";
import { EtcdProcesses, hasEtcd } from "../../../../packages/consensus-etcd/test/etcd/etcd-processes.ts";
import { doFault, type FaultName, SERVICE_LIMIT_MS } from "./faults.ts";
import { runUnderLoad } from "./load-run.ts";

const SEED = process.env.KHONSU_SEED ?? "1";
const FAULTS = howMany(1, 16);
const OF_NODES: readonly FaultName[] = ["kill", "kill-all", "stop", "restart", "wipe"];
const LEASE_SECONDS = 2;

test.runIf(hasEtcd)(`clients see one history through ${FAULTS} fault(s), with seed ${SEED}`, async () => {
  const random = new Prng(`etcd/${SEED}`);
  const etcd = await (await EtcdProcesses.start()).ready();
  const network = await EtcdNetwork.open(etcd.endpoints);
  const kill = async (): Promise<void> => {
    const members = random.chance(0.3) ? [0, 1, 2] : [random.integer(0, 2)];
    await Promise.all(members.map((member) => etcd.kill(member)));
    await pause(random.integer(0, 1000));
    for (const member of members) etcd.startMember(member);
  };
  const cut = async (): Promise<void> => {
    for (let times = random.integer(1, 10); times > 0; times--) {
      network.cut();
      await pause(random.integer(0, 200));
    }
  };
  const silence = async (): Promise<void> => {
    network.silence();
    await pause(random.integer(1, 2 * LEASE_SECONDS) * 1000);
    network.speak();
  };
  const consensus = {
    kind: "etcd" as const,
    endpoints: [...network.endpoints],
    leaseSeconds: LEASE_SECONDS,
    historyMs: 500,
  };
  try {
    const report = await runUnderLoad(
      { seed: SEED, clients: 2, betweenMs: 40, settings: { consensus, checkpoints: { entries: 200 } } },
      async (cluster, probing) => {
        const ofNodes = () => doFault(cluster, probing, random, OF_NODES);
        for (let fault = 0; fault < FAULTS; fault++) {
          const begun = performance.now();
          await [kill, ofNodes, cut, silence][fault % 4]!();
          await probing.pauseAfter(begun, SERVICE_LIMIT_MS);
          await cluster.untilSettled();
        }
      },
    );
    expect(report.violations).toEqual([]);
    expect(report.outcomes.lists.ok).toBeGreaterThan(FAULTS);
    expect(report.outcomes.bank.ok).toBeGreaterThan(FAULTS);
  } finally {
    network.close();
    await etcd.stop();
  }
});

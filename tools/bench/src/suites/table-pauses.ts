/**
 * How long the writers of a large table wait while three nodes build an index on it, and while it moves to a
 * new shard. One client changes a row after the other. The figure is the longest time between two
 * acknowledgements.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { connectCluster } from "@khonsu/transport-connect";
import { khonsuCluster } from "../cluster/khonsu-cluster.ts";
import { buildIndex, loadTable, updaterOf } from "../cluster/large-table.ts";
import { Probe } from "../cluster/probe.ts";
import { startCluster } from "../cluster/test-cluster.ts";
import type { Detail } from "../report/row.ts";
import { splitShard } from "./split.ts";

const WRITES_AFTERWARDS = 100;

export async function tablePauses(rows: number): Promise<Detail[]> {
  const cluster = await startCluster(khonsuCluster);
  try {
    await using client = await connectCluster({ addresses: cluster.addresses });
    await loadTable(client, rows);
    const events = {
      nothing: () => sleep(5000),
      "an index build": () => buildIndex(client),
      "a split that moves the table": () => splitShard(cluster),
    };
    const details: Detail[] = [];
    for (const [during, event] of Object.entries(events)) {
      const probe = new Probe(updaterOf(client, rows));
      await probe.begin();
      const begun = performance.now();
      try {
        await event();
        const seconds = Number(((performance.now() - begun) / 1000).toFixed(1));
        // The first writes afterwards count too.
        await probe.untilAcknowledged(WRITES_AFTERWARDS);
        details.push({
          rows,
          during,
          seconds,
          "longest pause of a writer, ms": Math.round(await probe.end()),
        });
      } finally {
        await probe.end();
      }
    }
    return details;
  } finally {
    await cluster.close();
  }
}

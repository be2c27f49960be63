/**
 * Combines the traffic slots of all nodes into charts of the whole cluster. It adds the counts and computes
 * quantiles from the sums.
 */

import { Counts, SLOT_MS, SLOTS, startOf } from "../node/metrics/recent-events.ts";
import type { Quantiles } from "../node/node-status.ts";
import type { HistorySample } from "./cluster-report.ts";
import type { NodeDigest } from "./node-digest.ts";

export interface TrafficHistory {
  readonly samples: readonly HistorySample[];
  /** The latency over the whole time. */
  readonly latencyMs: Quantiles | null;
}

/**
 * Each node's slots follow its own clock. They are shifted by whole slots to correct the difference, so that
 * the sums do not change.
 */
export function trafficHistory(digests: readonly NodeDigest[], now: number): TrafficHistory {
  const open = startOf(now);
  const startedAt = Math.min(now, ...digests.map((digest) => now - (digest.now - digest.startedAt)));
  const first = Math.max(open - SLOTS * SLOT_MS, startOf(startedAt));
  const totals = new Map<number, Counts>();
  for (let at = first; at < open; at += SLOT_MS) totals.set(at, new Counts());
  const whole = new Counts();
  for (const { now: theirs, traffic } of digests) {
    const offset = Math.round((theirs - now) / SLOT_MS) * SLOT_MS;
    for (const slot of traffic) {
      const total = totals.get(slot.at - offset);
      if (total === undefined) continue;
      total.add(slot);
      whole.add(slot);
    }
  }
  const perSecond = (count: number): number => (count * 1000) / SLOT_MS;
  const samples = [...totals].map(([at, total]) => ({
    at: at + SLOT_MS,
    committedPerSecond: perSecond(total.committed),
    refusedPerSecond: perSecond(total.refused),
    latencyMs: total.quantiles(),
  }));
  return { samples, latencyMs: whole.quantiles() };
}

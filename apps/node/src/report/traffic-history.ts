/**
 * Combines the traffic slots of all nodes into charts of the whole cluster. It adds the counts and computes
 * quantiles from the sums.
 */

import { millisecondsOf, SLOT_MS, SLOTS, startOf, type TrafficSlot } from "../node/metrics/recent-traffic.ts";
import type { Quantiles } from "../node/node-status.ts";
import type { HistorySample } from "./cluster-report.ts";
import type { NodeDigest } from "./node-digest.ts";

interface Total {
  committed: number;
  refused: number;
  readonly latency: Map<number, number>;
}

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
  const totals = new Map<number, Total>();
  for (let at = first; at < open; at += SLOT_MS)
    totals.set(at, { committed: 0, refused: 0, latency: new Map() });
  const whole = new Map<number, number>();
  for (const { now: theirs, traffic } of digests) {
    const offset = Math.round((theirs - now) / SLOT_MS) * SLOT_MS;
    for (const slot of traffic) {
      const total = totals.get(slot.at - offset);
      if (total === undefined) continue;
      add(total, slot);
      addCounts(whole, slot.latency);
    }
  }
  const perSecond = (count: number): number => (count * 1000) / SLOT_MS;
  const samples = [...totals].map(([at, { committed, latency, refused }]) => ({
    at: at + SLOT_MS,
    committedPerSecond: perSecond(committed),
    refusedPerSecond: perSecond(refused),
    latencyMs: quantilesOf(latency),
  }));
  return { samples, latencyMs: quantilesOf(whole) };
}

function add(total: Total, { committed, latency, refused }: TrafficSlot): void {
  total.committed += committed;
  total.refused += refused;
  addCounts(total.latency, latency);
}

function addCounts(total: Map<number, number>, counts: TrafficSlot["latency"]): void {
  for (const [bucket, count] of counts) total.set(bucket, (total.get(bucket) ?? 0) + count);
}

function quantilesOf(counts: ReadonlyMap<number, number>): Quantiles | null {
  const sorted = [...counts].sort(([a], [b]) => a - b);
  const all = sorted.reduce((sum, [, count]) => sum + count, 0);
  if (all === 0) return null;
  const at = (share: number): number => {
    let rest = Math.ceil(share * all);
    for (const [bucket, count] of sorted) {
      rest -= count;
      if (rest <= 0) return millisecondsOf(bucket);
    }
    return millisecondsOf(sorted.at(-1)![0]);
  };
  return { p50: at(0.5), p95: at(0.95), p99: at(0.99), max: at(1) };
}

// Decides which records may be damaged without losing data. The fault atlas sets the limits. Because members
// change, the remaining intact copies are checked as well.

import type { PaxosCluster } from "./cluster.ts";
import { CHECKPOINT_DATA, damagedSlots, isDiskLost } from "./damaged-slots.ts";
import type { SimulatedNode } from "./node.ts";
import { slotOf } from "./stored-frame.ts";

/** Whether `node` holds the chosen entry of `slot` durably and intact, as an entry or within a checkpoint. */
export function holdsWhole(cluster: PaxosCluster, node: SimulatedNode, slot: number): boolean {
  if (isDiskLost(node)) return false;
  const view = cluster.acceptorCheck.view(node.self);
  const damaged = damagedSlots(node);
  if (view.checkpoint >= slot && !damaged.has(CHECKPOINT_DATA)) return true;
  return view.slots.get(slot)?.identity === cluster.chosen.at(slot)?.identity && !damaged.has(slot);
}

/**
 * Whether the record `key` may be damaged now. The group must have at least as many voters as at bootstrap,
 * because the atlas assumes that size.
 */
export function mayDamage(cluster: PaxosCluster, node: SimulatedNode, key: string): boolean {
  const frame = node.disk.durable.get(key);
  if (frame === undefined || cluster.chosen.configuration.voters.length < cluster.setup.voters) return false;
  if (frame.kind === "checkpoint-data")
    return cluster.atlas.mayDamage(node.node, "image") && isHeldByMajority(cluster, node, frame.slot);
  if (frame.header.kind === "promised")
    return node.node === cluster.atlas.wipeable && mayLoseDisk(cluster, node);
  const slot = slotOf(frame);
  if (slot === undefined || !cluster.atlas.mayDamage(node.node, `slot ${slot}`)) return false;
  return slot > cluster.chosen.length || isHeldElsewhere(cluster, node, slot);
}

function isHeldElsewhere(cluster: PaxosCluster, node: SimulatedNode, slot: number): boolean {
  const { voters } = cluster.chosen.configuration;
  return cluster.nodes.some(
    (other) => other !== node && voters.includes(other.self) && holdsWhole(cluster, other, slot),
  );
}

/**
 * Whether `node` may lose its disk. There must be at least three voters, none of which has lost its disk, and
 * no chosen entry may be on this disk alone.
 */
export function mayLoseDisk(cluster: PaxosCluster, node: SimulatedNode): boolean {
  const { voters } = cluster.chosen.configuration;
  if (voters.length < 3 || !voters.includes(node.self)) return false;
  const members = cluster.nodes.filter(({ self }) => voters.includes(self));
  if (members.some((member) => isDiskLost(member))) return false;
  return isAllHeldElsewhere(cluster, node, cluster.chosen.length);
}

/**
 * Whether a majority without `node` holds every chosen entry up to `through`. Then nothing depends on the
 * checkpoint of `node`.
 */
function isHeldByMajority(cluster: PaxosCluster, node: SimulatedNode, through: number): boolean {
  const { voters } = cluster.chosen.configuration;
  const slots = Array.from({ length: through }, (_, index) => index + 1);
  const holders = cluster.nodes.filter(
    (other) =>
      other !== node &&
      voters.includes(other.self) &&
      slots.every((slot) => holdsWhole(cluster, other, slot)),
  );
  return holders.length > voters.length / 2;
}

/** Whether the other voters together hold every chosen entry up to `through`. */
function isAllHeldElsewhere(cluster: PaxosCluster, node: SimulatedNode, through: number): boolean {
  for (let slot = 1; slot <= through; slot += 1) if (!isHeldElsewhere(cluster, node, slot)) return false;
  return true;
}

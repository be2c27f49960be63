/** Finds the damaged records on the disk of one simulated node. */
import type { SimulatedNode } from "./node.ts";
import { slotOf } from "./stored-frame.ts";

/** Represents the checkpoint data in a set of damaged slots. */
export const CHECKPOINT_DATA = -1;

/** The slots whose record on the disk of `node` is damaged. */
export function damagedSlots(node: SimulatedNode): Set<number> {
  const slots = new Set<number>();
  for (const key of node.disk.damagedKeys) {
    const frame = node.disk.durable.get(key);
    if (frame === undefined) continue;
    if (frame.kind === "checkpoint-data") slots.add(CHECKPOINT_DATA);
    const slot = slotOf(frame);
    if (slot !== undefined) slots.add(slot);
  }
  return slots;
}

/** Whether the disk of `node` is wiped, or has lost a record that no peer can replace. */
export function isDiskLost(node: SimulatedNode): boolean {
  if (node.downReason === "disk-lost" || node.downReason === "off" || node.disk.durable.size === 0)
    return true;
  return [...node.disk.damagedKeys].some((key) => {
    const frame = node.disk.durable.get(key);
    return frame?.kind === "record" && slotOf(frame) === undefined;
  });
}

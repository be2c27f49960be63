/** How much memory a process may use. */
import { totalmem } from "node:os";

/** The memory of the machine or the container, in bytes. */
export function memoryLimit(): number {
  // Without a limit, the system reports 0 or more than the machine's memory.
  const constrained = process.constrainedMemory();
  return constrained > 0 ? Math.min(constrained, totalmem()) : totalmem();
}

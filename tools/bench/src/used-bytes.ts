/** The memory that live objects take. */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

export function garbageCollector(): () => void {
  setFlagsFromString("--expose-gc");
  return runInNewContext("gc") as () => void;
}

/** The heap and the array buffers. Buffers are freed late, so it collects several times. */
export async function usedBytes(): Promise<number> {
  const collectGarbage = garbageCollector();
  for (let i = 0; i < 3; i++) {
    collectGarbage();
    await new Promise((resolve) => setImmediate(resolve));
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

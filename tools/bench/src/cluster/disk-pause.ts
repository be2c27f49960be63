/** Measures how long the disk of the benchmarks stalls. No commit can be acknowledged in that time. */
import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";

const EVERY_MS = 10;

/** The longest synced write of one byte while `work` runs, in milliseconds. */
export async function longestSyncDuring(work: () => Promise<void>): Promise<number> {
  const directory = await mkdtemp(join(tmpdir(), "bench-disk-"));
  const file = await open(join(directory, "probe"), "w");
  let isOver = false;
  const probe = async () => {
    let longest = 0;
    while (!isOver) {
      const begun = performance.now();
      await file.write("x", 0);
      await file.datasync();
      longest = Math.max(longest, performance.now() - begun);
      await setTimeout(EVERY_MS);
    }
    return longest;
  };
  try {
    const [longest] = await Promise.all([
      probe(),
      work().finally(() => {
        isOver = true;
      }),
    ]);
    return longest;
  } finally {
    await file.close();
    await rm(directory, { recursive: true });
  }
}

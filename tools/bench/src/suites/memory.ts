/**
 * The heap over ten million commits on a fixed set of keys, measured after a garbage collection at each
 * point. A flat curve means that the store keeps nothing of past commits. During the second half a snapshot
 * is open. It may keep one version per key, but not more.
 */
import { BATCH } from "../one-row.ts";
import type { Progress } from "../progress.ts";
import type { Detail, SuiteResult } from "../report/row.ts";
import { garbageCollector } from "../used-bytes.ts";
import { pickKeys } from "../workload.ts";
import { openFilled } from "./core.ts";
import type { SuiteOptions } from "./suite.ts";

const KEYS = 10_000;
const POINTS = 10;

export function memory({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  return memoryOver(quick ? 1_000_000 : 10_000_000, progress);
}

export async function memoryOver(commits: number, progress: Progress): Promise<SuiteResult> {
  const keys = Array.from({ length: KEYS }, (_, index) => `key/${index}`);
  const next = pickKeys(keys);
  const db = await openFilled(keys);
  const collect = garbageCollector();
  const rows: Detail[] = [];
  progress.plan(2 * POINTS);
  for (const phase of ["no snapshot open", "one snapshot open"] as const) {
    using snapshot = phase === "one snapshot open" ? db.begin() : undefined;
    for (let point = 1; point <= POINTS; point++) {
      for (let i = 0; i < commits / 2 / POINTS; i++) {
        await db.transact((tx) => {
          tx.read(next());
          tx.write(next(), BATCH);
        });
      }
      collect();
      progress.step(phase);
      const { versions, trackedRanges, lastCommit } = db.stats();
      const heapMiB = Number((process.memoryUsage().heapUsed / 2 ** 20).toFixed(1));
      rows.push({ phase, commits: lastCommit, "heap MiB": heapMiB, versions, trackedRanges });
    }
    snapshot?.read("key/0");
  }
  await db.close();
  return { rows: [], details: rows };
}

/** Lets `backup` and `export` read without a majority, and reports the data that their result may lack. */
import { codeOf } from "@khonsu/core/errors";
import { printable } from "@khonsu/files/printable";
import type { ConsistencyFlags } from "../../flags/consistency-flags.ts";
import type { RescueReport, StoreClient } from "../store-client.ts";
import { missingText, rescueLines } from "./rescue-text.ts";

/** The first attempt reads a state with whole commits only. The others are rescues. */
const ATTEMPTS_MAX = 4;

/**
 * Runs `copy` on the store, with the consistency of the flags in all of its transactions. The bodies of these
 * must be able to start again. Sets the exit status if the copy lacks keys.
 */
export async function copyWith<R>(
  store: StoreClient,
  { consistency, maxAge }: ConsistencyFlags,
  copy: (store: StoreClient) => Promise<R>,
): Promise<R> {
  if (consistency !== "available" && store.isPartial !== true) return copy(store);
  let oldestMs: number | undefined;
  const began = Date.now();
  const reports: RescueReport[] = [];
  const onAge = (ageMs: number, report?: RescueReport) => {
    if (report === undefined) oldestMs = Math.max(oldestMs ?? 0, ageMs);
    else reports.push(report);
  };
  // `settled` needs a majority.
  const { settled: _, ...rest } = store;
  const transact: StoreClient["transact"] = async (body, options) => {
    let unavailable: unknown;
    for (let attempt = 1; ; attempt++) {
      const isRescue = attempt > 1 || reports.length > 0;
      try {
        return await store.transact(body, { ...options, consistency: "available", maxAge, onAge, isRescue });
      } catch (error) {
        const code = codeOf(error);
        // SH-23: only a rescue reads a replica that has missed a key migration.
        if (code === "KHONSU_UNAVAILABLE" && !isRescue) unavailable = error;
        // A node that knows no rescue refuses it, which says nothing about the shard.
        else if (code === "KHONSU_REQUEST_MALFORMED") throw unavailable ?? error;
        else if (code !== "KHONSU_SNAPSHOT_TOO_OLD" || attempt === ATTEMPTS_MAX) throw error;
      }
    }
  };
  const result = await copy({ ...rest, transact });
  const whole =
    oldestMs === undefined ? [] : [`${missingText(oldestMs, began)}, and none is partially included`];
  const lines = reports.length === 0 ? whole : rescueLines(reports, began);
  for (const line of lines) process.stderr.write(`${printable(line)}\n`);
  // The copy is kept, since there may be no better one.
  const lacksKeys = reports.some(({ migrated }) => migrated.some(({ shard }) => shard === undefined));
  if (lacksKeys || store.lacksData === true) process.exitCode = 1;
  return result;
}

/** BK-6: names the partitions that a copy lacks. The exit status is set as for other missing keys. */
export function reportIncomplete(incomplete: readonly string[]): void {
  for (const text of incomplete) process.stderr.write(`${printable(`MISSING: ${text}`)}\n`);
  if (incomplete.length > 0) process.exitCode = 1;
}

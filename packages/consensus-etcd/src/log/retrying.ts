/** Retries requests to which etcd has not responded. Only for idempotent requests. */
import { backoff, pause } from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";
import { EtcdError } from "../errors.ts";

const AGAIN_MS = 20;
const AGAIN_MAX_MS = 1000;

export function pauseAfter(runtime: Runtime, failures: number): Promise<void> {
  return pause(runtime, backoff(runtime, failures, AGAIN_MS, AGAIN_MAX_MS));
}

/**
 * @param limitMs errors are thrown after this time without progress
 * @param progress returns something else whenever an attempt has got further
 */
export async function retrying<T>(
  runtime: Runtime,
  limitMs: number,
  attempt: () => Promise<T>,
  progress: () => unknown = () => {},
): Promise<T> {
  let [reached, since] = [progress(), runtime.now()];
  for (let failures = 0; ; failures++) {
    try {
      return await attempt();
    } catch (error) {
      if (progress() !== reached) [reached, since, failures] = [progress(), runtime.now(), 0];
      if (!isUnreachable(error) || runtime.now() - since > limitMs) throw error;
      await pauseAfter(runtime, failures);
    }
  }
}

export function isUnreachable(error: unknown): boolean {
  return error instanceof EtcdError && error.code === "KHONSU_ETCD_UNREACHABLE";
}

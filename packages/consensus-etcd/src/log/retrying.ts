/** Retries requests to which etcd has not responded. Only for idempotent requests. */
import { backoff, pause } from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";
import { EtcdError } from "../errors.ts";

const AGAIN_MS = 20;
const AGAIN_MAX_MS = 1000;

export function pauseAfter(runtime: Runtime, failures: number): Promise<void> {
  return pause(runtime, backoff(runtime, failures, AGAIN_MS, AGAIN_MAX_MS));
}

/** @param until the deadline, by the runtime's clock, after which errors are thrown */
export async function retrying<T>(runtime: Runtime, until: number, attempt: () => Promise<T>): Promise<T> {
  for (let failures = 0; ; failures++) {
    try {
      return await attempt();
    } catch (error) {
      const isUnreachable = error instanceof EtcdError && error.code === "KHONSU_ETCD_UNREACHABLE";
      if (!isUnreachable || runtime.now() > until) throw error;
      await pauseAfter(runtime, failures);
    }
  }
}

/** Retries requests to which etcd has not responded. Only for idempotent requests. */
import { pause } from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";
import { EtcdError } from "../errors.ts";

const AGAIN_MS = 20;

/** @param until the deadline, by the runtime's clock, after which errors are thrown */
export async function retrying<T>(runtime: Runtime, until: number, attempt: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      const isUnreachable = error instanceof EtcdError && error.code === "KHONSU_ETCD_UNREACHABLE";
      if (!isUnreachable || runtime.now() > until) throw error;
      await pause(runtime, AGAIN_MS);
    }
  }
}

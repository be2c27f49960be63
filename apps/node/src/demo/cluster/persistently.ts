/**
 * Retries an operation that fails for a transient reason, such as a change of leaders or a busy machine. The
 * operation must be idempotent.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { codeOf } from "@khonsu/core/errors";

const ATTEMPTS = 30;
const PAUSE_MS = 200;

/** @param attempt must be idempotent */
export async function persistently<T>(attempt: () => Promise<T>): Promise<T> {
  for (let made = 1; ; made++) {
    try {
      return await attempt();
    } catch (error) {
      const { retryable } = error as { retryable?: unknown };
      if (made === ATTEMPTS || (retryable !== true && codeOf(error) !== "KHONSU_IN_DOUBT")) throw error;
      await sleep(PAUSE_MS);
    }
  }
}

import type { Runtime } from "@khonsu/core";
import { backoff } from "@khonsu/core/platform";

export interface BackoffLimits {
  readonly minMs: number;
  readonly maxMs: number;
}

/**
 * The pause before the next attempt, in milliseconds. It doubles once every address has failed, and is random
 * so that the clients of a node do not all return at once.
 */
export function backoffMs(
  { addresses, runtime }: { readonly addresses: readonly unknown[]; readonly runtime: Runtime },
  failureCount: number,
  { maxMs, minMs }: BackoffLimits,
): number {
  const rounds = Math.floor(failureCount / addresses.length);
  return backoff(runtime, rounds, minMs, maxMs, 0.5);
}

import type { Runtime } from "@khonsu/core";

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
  return Math.min(maxMs, minMs * 2 ** rounds) * (0.5 + runtime.random() / 2);
}

/** Writes misspelt environment variables to a node's log. */
import { misspeltVariables } from "./config/misspelt.ts";
import type { NodeConfig } from "./config/schema.ts";
import { createLogger } from "./logger.ts";

/** @param others the names of additional valid variables */
export function warnOfMisspelt({ cluster, log, node }: NodeConfig, others: readonly string[]): void {
  const found = misspeltVariables(process.env, others);
  if (found.length === 0) return;
  const logger = createLogger(log.level, { cluster, node });
  for (const { variable, nearest } of found)
    logger.warn({ variable, nearest }, `${variable} is not a setting: did you mean ${nearest}?`);
}

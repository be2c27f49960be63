/**
 * Finds environment variables that look like a setting but are not. They cause a warning and not an error.
 * Otherwise a node would refuse to start because of another program's variable.
 */

import { createLogger } from "../logger.ts";
import { nearest } from "./nearest.ts";
import { isOfKubernetes, VARIABLES } from "./overrides.ts";
import type { NodeConfig } from "./schema.ts";

export interface Misspelt {
  readonly variable: string;
  readonly nearest: string;
}

const PREFIX = "KHONSU_";
/** Tests and tools of the repository read these variables. */
const INTERNAL: ReadonlySet<string> = new Set(["KHONSU_CHROMIUM", "KHONSU_REWRITE", "KHONSU_SEED"]);

/** @param others the names of additional valid variables, such as those that commands read */
export function misspeltVariables(
  environment: Readonly<Record<string, string | undefined>>,
  others: Iterable<string>,
): readonly Misspelt[] {
  const known = new Set([...others, ...VARIABLES.keys()]);
  return Object.entries(environment).flatMap(([variable, value = ""]) => {
    const isOurs = variable.startsWith(PREFIX) && !known.has(variable) && !INTERNAL.has(variable);
    if (!isOurs || isOfKubernetes(variable, value)) return [];
    const names = [...known].map((name) => name.slice(PREFIX.length));
    const found = nearest(variable.slice(PREFIX.length), names);
    return found === undefined ? [] : [{ variable, nearest: PREFIX + found }];
  });
}

/** @param others the names of additional valid variables */
export function warnOfMisspelt({ cluster, log, node }: NodeConfig, others: readonly string[]): void {
  const found = misspeltVariables(process.env, others);
  if (found.length === 0) return;
  const logger = createLogger(log.level, { cluster, node });
  for (const { variable, nearest } of found)
    logger.warn({ variable, nearest }, `${variable} is not a setting: did you mean ${nearest}?`);
}

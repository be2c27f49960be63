/** How a command reads, given `--consistency` and `--max-age`. */
import process from "node:process";
import type { ConsistencyFlags } from "../flags/consistency-flags.ts";
import { ageText } from "./recovery/rescue-text.ts";
import type { ClientTransactOptions } from "./store-client.ts";

/** The options of a read-only transaction. It prints the age of the data on standard error. */
export function readingOptions({ consistency, maxAge }: ConsistencyFlags): ClientTransactOptions {
  if (consistency !== "available") return { readOnly: true };
  return {
    readOnly: true,
    consistency,
    maxAge,
    onAge: (ageMs) => process.stderr.write(`${ageText(ageMs)}\n`),
  };
}

/**
 * Runs random histories of interleaved transactions on the store. A model predicts each result, and a graph
 * of the dependencies between transactions shows whether the history is serializable.
 */

import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { IsolationLevel } from "../src/index.ts";
import { histories } from "./histories/action.ts";
import { HistoryRunner, type Totals } from "./histories/runner.ts";

const RUNS = howMany(80, 400);
const ALL: readonly IsolationLevel[] = ["read-committed", "repeatable-read", "serializable"];

test.each([
  { name: "serializable only", levels: ["serializable"] as const },
  { name: "all levels mixed", levels: ALL },
])("$name: all reads, commits and retained versions match the model", async ({ levels }) => {
  const totals: Totals = { transactions: 0, committed: 0, serializationFailures: 0, conflicts: 0 };
  await fc.assert(
    fc.property(histories(levels, 150), (commands) => HistoryRunner.run(commands, totals)),
    { numRuns: RUNS },
  );
  // Check that the histories are useful: every outcome occurs.
  for (const count of Object.values(totals)) expect(count).toBeGreaterThan(howMany(4, 40));
});

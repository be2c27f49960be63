/** AP-55: each function gets the first reason why its jobs do not run. */
import { expect, test } from "vitest";
import { type FunctionHealth, warningsOf } from "./job-health.ts";

const WELL = {
  name: "renew",
  waiting: 2,
  due: 1,
  failed: 0,
  oldestDueMs: 5000,
  pause: undefined,
  hasFailedRun: false,
};
const isKnown = (name: string) => name === "renew";

test.each<[Partial<FunctionHealth>, readonly string[]]>([
  [{}, []],
  [{ oldestDueMs: 61_000 }, ["jobs of renew are overdue"]],
  [{ oldestDueMs: 61_000, pause: "operator" }, ["paused until `khonsu jobs resume`"]],
  [{ pause: "stuck", failed: 3 }, ["paused until the next deployment", "3 jobs of renew failed"]],
  [{ name: "gone", due: 0, oldestDueMs: 0 }, ["jobs wait for gone"]],
  [{ hasFailedRun: true }, ["the last run of the recurring renew"]],
])("%o", (changes, texts) => {
  expect(warningsOf([{ ...WELL, ...changes }], isKnown)).toEqual(
    texts.map((text) => expect.stringContaining(text)),
  );
});

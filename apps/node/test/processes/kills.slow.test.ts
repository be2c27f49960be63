/**
 * Real processes are killed, paused and restarted under load. Nothing acknowledged is lost, nothing is
 * partially applied, and no transaction stays in doubt. This test kills a few processes. kills.ts kills
 * over a hundred.
 */

import { howMany } from "@khonsu/properties/how-many";
import { expect, test } from "vitest";
import { LONG_TIMEOUTS } from "../node/calm.ts";
import { runKills } from "./kill-run.ts";

const SEED = process.env.KHONSU_SEED ?? "1";
const KILLS = howMany(4, 12);

test(`clients of three processes see one history through ${KILLS} kills, with seed ${SEED}`, async () => {
  const report = await runKills({
    seed: SEED,
    kills: KILLS,
    clients: 2,
    betweenMs: 40,
    settings: LONG_TIMEOUTS,
  });
  expect(report.violations).toEqual([]);
  expect(report.kills).toBeGreaterThanOrEqual(KILLS);
  expect(report.outcomes.lists.ok).toBeGreaterThan(KILLS);
  expect(report.outcomes.bank.ok).toBeGreaterThan(KILLS);
});

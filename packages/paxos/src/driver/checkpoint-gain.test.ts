import { expect, test } from "vitest";
import { CheckpointGain } from "./checkpoint-gain.ts";

const MIB = 2 ** 20;

test.each([
  [1, 1, true],
  [90, 31, false],
  [90, 30, true],
  [300, 201, false],
  [300, 200, true],
])("after %i MiB of log, a checkpoint of %i MiB is written: %s", (log, checkpointData, isMade) => {
  const gain = new CheckpointGain({ savedBytes: () => checkpointData * MIB });
  gain.onApplied(log * MIB);
  expect(gain.admit()).toBe(isMade);
});

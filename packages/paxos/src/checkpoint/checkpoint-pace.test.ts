import fc from "fast-check";
import { expect, test } from "vitest";
import { howMany } from "../../../../tools/properties/src/how-many.ts";
import { ZERO_BALLOT } from "../ballot.ts";
import { Log } from "../log/log.ts";
import { sealCommand } from "../log/seal.ts";
import { NO_SLOT, type Slot } from "../log/slot.ts";
import { type DEFAULT_LIMITS, resolveOptions } from "../options.ts";
import { replicaId } from "../replica-id.ts";
import { CheckpointPace, trimmedBelow } from "./checkpoint-pace.ts";

const options = (limits: Partial<typeof DEFAULT_LIMITS> = {}) =>
  resolveOptions({ ...limits, self: replicaId(1), start: { kind: "restart" }, seed: 1 });

/** Applies entries of `bytes` each until an image is due, and says how many. */
function untilDue(pace: CheckpointPace, bytes: number): number {
  for (let applied = 1; ; applied++) {
    pace.onApplied(bytes);
    if (!pace.isDue(false)) continue;
    pace.restart();
    return applied;
  }
}

test("the first image is due after 8,192 entries, the next once the log since is three times as large as that one", () => {
  const pace = new CheckpointPace(options());
  expect(untilDue(pace, 100)).toBe(8192);
  pace.onImage(600_000);
  expect(untilDue(pace, 100)).toBe(18_000);
  pace.onImage(1000);
  expect(untilDue(pace, 100)).toBe(8192);
});

test("of a state that grows with all that is written, images have four thirds of the bytes of the log at most", () => {
  const pace = new CheckpointPace(options({ checkpointEntries: 1e9, checkpointBytes: 1e12 }));
  let [entries, checkpointData] = [untilDue(pace, 100), 0];
  while (entries < 500_000) {
    pace.onImage(100 * entries);
    entries += untilDue(pace, 100);
    checkpointData += 100 * entries;
  }
  expect(checkpointData).toBeLessThanOrEqual((4 / 3) * 100 * entries);
});

test("the limits ask for an image once the log costs a start three times as much as the last one, and a long log as much", () => {
  const pace = new CheckpointPace(options({ checkpointEntries: 600 }));
  pace.onImage(600 * 1128);
  expect(untilDue(pace, 1000)).toBe(1800);
  pace.onImage(2e8);
  expect(untilDue(pace, 1000)).toBe(Math.ceil(2 ** 28 / 1128));
  pace.onImage(1e9);
  expect(untilDue(pace, 1000)).toBe(Math.ceil(1e9 / 1128));
});

test("while an image is made, only the limits ask for another", () => {
  const busy = new CheckpointPace(options());
  for (let i = 0; i < 8192; i++) busy.onApplied(1);
  expect([busy.isDue(true), busy.isDue(false)]).toEqual([false, true]);
});

test("below an image is kept what has no more bytes than it, at least 1,024 entries, at most as many as the option says", () => {
  const size = fc.nat(3000);
  fc.assert(
    fc.property(size, fc.nat(3000), fc.nat(200), fc.nat(1500), (last, retainEntries, bytes, trimmed) => {
      const log = new Log(NO_SLOT);
      for (let at = 1; at <= last; at++) {
        const proposal = { client: 1, sequence: at, command: new Uint8Array(10) };
        log.set(at as Slot, ZERO_BALLOT, sealCommand(proposal, at as Slot));
      }
      log.trim(Math.min(trimmed, last) as Slot);
      const checkpointBytes = bytes * 100;
      const through = trimmedBelow(log, last as Slot, checkpointBytes, options({ retainEntries }));
      const kept = Math.min(retainEntries, Math.max(1024, Math.floor(checkpointBytes / 10)));
      expect(through).toBe(Math.max(log.trimmed, last - kept, 0));
    }),
    { numRuns: howMany(50, 200) },
  );
});

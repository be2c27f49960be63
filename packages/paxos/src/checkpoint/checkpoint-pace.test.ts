import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ZERO_BALLOT } from "../ballot.ts";
import { Log } from "../log/log.ts";
import { sealCommand } from "../log/seal.ts";
import { NO_SLOT, type Slot } from "../log/slot.ts";
import { type DEFAULT_LIMITS, resolveOptions } from "../options.ts";
import { replicaId } from "../replica-id.ts";
import { CheckpointPace, trimmedBelow } from "./checkpoint-pace.ts";

const options = (limits: Partial<typeof DEFAULT_LIMITS> = {}) =>
  resolveOptions({ ...limits, self: replicaId(1), start: { kind: "restart" }, seed: 1 });

/** Applies entries of `bytes` each until a checkpoint is due, and returns their number. */
function untilDue(pace: CheckpointPace, bytes: number): number {
  for (let applied = 1; ; applied++) {
    pace.onApplied(bytes);
    if (!pace.isDue(false)) continue;
    pace.restart();
    return applied;
  }
}

test("the first checkpoint is due after 8,192 entries, the next once the log has grown to three times its size", () => {
  const pace = new CheckpointPace(options());
  expect(untilDue(pace, 100)).toBe(8192);
  pace.onCheckpoint(600_000);
  expect(untilDue(pace, 100)).toBe(18_000);
  pace.onCheckpoint(1000);
  expect(untilDue(pace, 100)).toBe(8192);
});

test("for a state that grows with every write, checkpoints total at most four thirds of the log's bytes", () => {
  const pace = new CheckpointPace(options({ checkpointEntries: 1e9, checkpointBytes: 1e12 }));
  let [entries, checkpointData] = [untilDue(pace, 100), 0];
  while (entries < 500_000) {
    pace.onCheckpoint(100 * entries);
    entries += untilDue(pace, 100);
    checkpointData += 100 * entries;
  }
  expect(checkpointData).toBeLessThanOrEqual((4 / 3) * 100 * entries);
});

test("the limits request a checkpoint once replaying the log costs three times the last one, or as much for a long log", () => {
  const pace = new CheckpointPace(options({ checkpointEntries: 600 }));
  pace.onCheckpoint(600 * 1128);
  expect(untilDue(pace, 1000)).toBe(1800);
  pace.onCheckpoint(2e8);
  expect(untilDue(pace, 1000)).toBe(Math.ceil(2 ** 28 / 1128));
  pace.onCheckpoint(1e9);
  expect(untilDue(pace, 1000)).toBe(Math.ceil(1e9 / 1128));
});

test("while a checkpoint is being written, only the limits request another", () => {
  const busy = new CheckpointPace(options());
  for (let i = 0; i < 8192; i++) busy.onApplied(1);
  expect([busy.isDue(true), busy.isDue(false)]).toEqual([false, true]);
});

test("the log retained below a checkpoint is bounded by its size and by the option, but has at least 1,024 entries", async () => {
  const size = fc.nat(3000);
  await fc.assert(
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

test("of large entries only 64 MiB are retained below a smaller checkpoint", () => {
  const log = new Log(NO_SLOT);
  const entry = sealCommand({ client: 1, sequence: 1, command: new Uint8Array(2 ** 22) }, 1 as Slot);
  for (let at = 1; at <= 100; at++) log.set(at as Slot, ZERO_BALLOT, entry);
  expect([0, 2 ** 27].map((bytes) => 100 - trimmedBelow(log, 100 as Slot, bytes, options()))).toEqual([
    16, 32,
  ]);
});

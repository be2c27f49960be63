/** Tests how long a leader waits before it resends commands. */
import { expect, test } from "vitest";
import type { Slot } from "../log/slot.ts";
import { replicaId } from "../replica-id.ts";
import { FollowerProgress } from "../replication/follower-progress.ts";
import { timeoutFor } from "./retry-pace.ts";

const slot = (at: number) => at as Slot;
const MIB = 2 ** 20;

test.each([
  ["a small command", 100, 3],
  ["one of 4 MiB", 4 * MIB, 3 * 17],
])("%s is resent only after a response could have arrived", (_, bytes, ticks) => {
  const peer = new FollowerProgress(replicaId(2), slot(1), 0, 1000);
  peer.sent(slot(2), slot(0), 0);
  const retryAt = (now: number) => peer.retry(now, 3, slot(1), slot(0), () => bytes);
  retryAt(ticks - 1);
  expect(peer.next).toBe(2);
  retryAt(ticks);
  expect(peer.next).toBe(1);
});

test("the timeout grows with the size, up to a limit", () => {
  expect([0, MIB / 4 - 1, MIB / 4, MIB, 99 * MIB].map((bytes) => timeoutFor(bytes, 3))).toEqual([
    3, 3, 6, 15, 96,
  ]);
});

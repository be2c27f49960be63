import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type Ballot, sameBallot } from "../ballot.ts";
import { noOp, sealCommand } from "../log/seal.ts";
import { replicaId } from "../replica-id.ts";
import { Log } from "./log.ts";
import { NO_SLOT, slot } from "./slot.ts";

const ballot = (round: number): Ballot => ({ round, priority: 0, replica: replicaId(1) });

type Command =
  | { kind: "set"; at: number; round: number }
  | { kind: "chain"; at: number }
  | { kind: "trim"; through: number };

const anyCommand: fc.Arbitrary<Command> = fc.oneof(
  fc.record({
    kind: fc.constant("set" as const),
    at: fc.integer({ min: 1, max: 40 }),
    round: fc.integer({ min: 1, max: 5 }),
  }),
  fc.record({ kind: fc.constant("chain" as const), at: fc.integer({ min: 1, max: 40 }) }),
  fc.record({ kind: fc.constant("trim" as const), through: fc.integer({ min: 0, max: 45 }) }),
);

test.each([0, 1000, 2 ** 40 - 20])(
  "PX-9 above the trimmed index %i, the log behaves like a map",
  async (base) => {
    const shifted = (at: number) => slot(base + at);
    await fc.assert(
      fc.property(fc.array(anyCommand, { maxLength: 60 }), (commands) => {
        const log = new Log(shifted(0));
        const oracle = new Map<number, Ballot>();
        let trimmed = 0;
        let last = 0;
        for (const command of commands) {
          if (command.kind === "trim") {
            log.trim(shifted(command.through));
            trimmed = Math.max(trimmed, command.through);
            last = Math.max(last, trimmed);
            for (const at of oracle.keys()) if (at <= trimmed) oracle.delete(at);
          } else if (command.kind === "set" && command.at > trimmed) {
            log.set(shifted(command.at), ballot(command.round), noOp(shifted(command.at)));
            oracle.set(command.at, ballot(command.round));
            last = Math.max(last, command.at);
          } else if (command.kind === "chain" && command.at > trimmed)
            log.setChain(shifted(command.at), command.at * 3);
          expect([log.trimmed, log.last]).toEqual([base + trimmed, base + last]);
          for (const at of [0, 10, 23, 30]) {
            const next = Math.min(...[...oracle.keys()].filter((each) => each > at));
            expect(log.filledAfter(shifted(at)) ?? Number.POSITIVE_INFINITY).toBe(base + next);
          }
          for (let at = 1; at <= 45; at++) {
            const expected = oracle.get(at);
            expect(log.entryAt(shifted(at)) !== undefined).toBe(expected !== undefined);
            const found = log.ballotAt(shifted(at));
            expect(
              found === undefined || expected === undefined
                ? found === expected
                : sameBallot(found, expected),
            ).toBe(true);
          }
        }
      }),
    );
  },
);

test("the chain checksum at the trimmed index is kept, and earlier ones are discarded", () => {
  const log = new Log(NO_SLOT);
  for (let at = slot(1); at <= 6; at = slot(at + 1)) {
    log.set(at, ballot(1), noOp(at));
    log.setChain(at, at * 100);
  }
  log.trim(slot(4));
  expect([3, 4, 5].map((at) => log.chainAt(slot(at)))).toEqual([undefined, 400, 500]);
  expect(log.chainAt(NO_SLOT)).toBe(0);
});

test("PX-7 a slice with a gap is not returned", () => {
  const log = new Log(NO_SLOT);
  log.set(slot(1), ballot(1), noOp(slot(1)));
  log.set(slot(3), ballot(1), noOp(slot(3)));
  expect(() => log.slice(slot(1), slot(3))).toThrow(/PX-7/);
  expect(() => log.slice(slot(3), slot(4))).toThrow(/PX-7/);
  expect(log.slice(slot(3), slot(3))).toEqual([noOp(slot(3))]);
});

test("PX-24: only applied entries are evicted, oldest first, and the log recognizes them", () => {
  const log = new Log(NO_SLOT);
  const entryOf = (at: number, fill = at) =>
    sealCommand({ client: 1, sequence: at, command: new Uint8Array(1024).fill(fill) }, slot(at));
  for (let at = 1; at <= 20; at++) log.set(slot(at), ballot(1), entryOf(at));
  log.evict(slot(10), 3 * 2048);
  expect(log.evicted).toBe(7);
  expect([log.entryAt(slot(7)), log.has(slot(7)), log.sizeAt(slot(7))]).toEqual([undefined, true, 1024]);
  expect(log.entryAt(slot(8))).toEqual(entryOf(8));
  expect(log.wasEvicted(slot(7), entryOf(7))).toBe(true);
  expect(log.wasEvicted(slot(7), entryOf(7, 0))).toBe(false);
  expect(log.wasEvicted(slot(7), { ...entryOf(7, 0), checksum: entryOf(7).checksum })).toBe(false);

  log.trim(slot(9));
  expect([log.has(slot(7)), log.wasEvicted(slot(7), entryOf(7))]).toEqual([false, false]);
  log.evict(slot(12), 3 * 2048);
  expect(log.evicted).toBe(9);
  log.trim(slot(15));
  log.evict(slot(19), 3 * 2048);
  expect(log.evicted).toBe(16);
  log.evict(slot(19), 0);
  expect([log.evicted, log.entryAt(slot(20))]).toEqual([19, entryOf(20)]);
});

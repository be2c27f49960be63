import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type Slot, slot } from "../log/slot.ts";
import { Sessions, type SessionVerdict } from "./sessions.ts";

/** A simple reference model that remembers every command and applies the eviction rule. */
class Oracle {
  private readonly clients = new Map<number, { applied: Map<number, Slot>; max: number; lastUsed: number }>();
  private readonly window: number;
  private readonly limit: number;

  constructor(window: number, limit: number) {
    this.window = window;
    this.limit = limit;
  }

  apply(client: number, sequence: number, at: Slot): SessionVerdict {
    if (!this.clients.has(client) && this.clients.size >= this.limit) {
      const [oldest] = [...this.clients].sort(([, a], [, b]) => a.lastUsed - b.lastUsed);
      this.clients.delete(oldest![0]);
    }
    const session = this.clients.get(client) ?? { applied: new Map<number, Slot>(), max: 0, lastUsed: 0 };
    this.clients.set(client, session);
    session.lastUsed = at;
    if (sequence <= session.max - this.window) return "expired";
    const before = session.applied.get(sequence);
    if (before !== undefined) return before;
    session.applied.set(sequence, at);
    session.max = Math.max(session.max, sequence);
    return "new";
  }
}

const proposals = fc.array(
  fc.record({ client: fc.integer({ min: 1, max: 5 }), sequence: fc.integer({ min: 1, max: 30 }) }),
  {
    maxLength: 120,
  },
);

test("PX-15 the session table agrees with a model that remembers everything, also after a checkpoint", async () => {
  await fc.assert(
    fc.property(proposals, fc.nat(119), (list, checkpointDataAt) => {
      let sessions = new Sessions(8, 3);
      const oracle = new Oracle(8, 3);
      list.forEach(({ client, sequence }, i) => {
        const at = slot(i + 1);
        const looked = sessions.lookUp(client, sequence);
        const verdict = sessions.apply(client, sequence, at);
        expect(verdict).toBe(oracle.apply(client, sequence, at));
        if (verdict === "new") expect(sessions.lookUp(client, sequence)).toBe(at);
        if (looked !== "new") expect(verdict).toBe(looked);
        if (i === checkpointDataAt) {
          const checkpointData = sessions.encode();
          sessions = new Sessions(8, 3);
          sessions.decode(checkpointData);
          expect(sessions.encode()).toEqual(checkpointData);
        }
      });
    }),
  );
});

test("a truncated preface, or one from a group with different limits, is rejected", () => {
  const sessions = new Sessions(8, 3);
  sessions.apply(1, 1, slot(1));
  const checkpointData = sessions.encode();
  expect(() => new Sessions(9, 3).decode(checkpointData)).toThrow(/sessionWindow 9/);
  expect(() => new Sessions(8, 3).decode(checkpointData.subarray(0, checkpointData.length - 8))).toThrow(
    /is truncated/,
  );
});

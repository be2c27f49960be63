import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sizeOf } from "../log/entry.ts";
import { sealCommand } from "../log/seal.ts";
import { slot } from "../log/slot.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { Envelope, Message } from "../message.ts";
import { nodeOf, replicaId } from "../replica-id.ts";
import { DeferredFollowers } from "./deferred-followers.ts";

const DELAY_MS = 8;
const LIMITS = { batchEntriesMax: 5, batchBytesMax: 1000 };
const self = replicaId(1);
const ballotOf = (round: number) => ({ round, priority: 0, replica: self });
const groupOf = (...nodes: number[]): Configuration => ({
  voters: nodes.map((node) => replicaId(node)),
  learners: [],
  retired: [],
  quorums: "majority",
});

/** Node 1 as a leader, with a clock that the test controls. */
class Leader {
  time = 0;
  configuration = groupOf(1, 2, 3);
  readonly timers = new Set<{ at: number; run: () => void }>();
  readonly sent: (Envelope & { at: number })[] = [];
  readonly followers = new DeferredFollowers({
    self,
    limits: LIMITS,
    delayMs: DELAY_MS,
    configuration: () => this.configuration,
    transport: { send: (envelope) => void this.sent.push({ ...envelope, at: this.time }) },
    clock: {
      now: () => this.time,
      after: (milliseconds, run) => {
        const timer = { at: this.time + milliseconds, run };
        this.timers.add(timer);
        return () => this.timers.delete(timer);
      },
    },
  });

  pass(milliseconds: number) {
    for (let left = milliseconds; left > 0; left--) {
      this.time++;
      for (const timer of this.timers) if (timer.at <= this.time && this.timers.delete(timer)) timer.run();
    }
  }

  propose(at: number, round = 1, bytes = 1) {
    const entries = [sealCommand({ client: round, sequence: at, command: new Uint8Array(bytes) }, slot(at))];
    this.tell({ kind: "accept", ballot: ballotOf(round), first: slot(at), entries, decided: slot(at - 1) });
  }

  tell(message: Message) {
    for (const to of this.configuration.voters.slice(1)) this.followers.send({ from: self, to, message });
  }

  hear(node: number, message: Message) {
    this.followers.onReceived({ from: replicaId(node), to: self, message });
  }

  hearAccepted(node: number, through: number, round = 1) {
    this.hear(node, { kind: "accepted", ballot: ballotOf(round), through: slot(through), decided: slot(0) });
  }

  /** The slots of each accept that `node` received. */
  got(node: number) {
    return this.sent.flatMap(({ to, message }) =>
      nodeOf(to) === node && message.kind === "accept"
        ? [message.entries.map((_, i) => message.first + i)]
        : [],
    );
  }
}

test("a lightly loaded leader defers nothing", () => {
  const leader = new Leader();
  leader.propose(1);
  leader.pass(DELAY_MS);
  leader.propose(2);
  expect([leader.got(2), leader.got(3)]).toEqual([
    [[1], [2]],
    [[1], [2]],
  ]);
});

test("a deferred follower receives several milliseconds of accepts as one message, with the newest decided index", () => {
  const leader = new Leader();
  for (const at of [1, 2, 3, 4]) {
    leader.propose(at);
    leader.hearAccepted(3, at);
    leader.pass(2);
  }
  expect(leader.got(3)).toEqual([[1], [2], [3], [4]]);
  expect(leader.got(2)).toEqual([[1], [2, 3, 4]]);
  expect(leader.sent.at(-2)).toMatchObject({ at: 6, to: replicaId(2), message: { decided: 3 } });
  expect(leader.timers.size).toBe(0);
});

test("a deferred follower replaces a follower that does not respond", () => {
  const leader = new Leader();
  leader.propose(1);
  leader.hearAccepted(2, 1);
  leader.hearAccepted(3, 1);
  leader.propose(2);
  leader.pass(DELAY_MS);
  leader.propose(3);
  expect(leader.got(3)).toEqual([[1], [2]]);
  leader.hearAccepted(3, 2);
  expect(leader.got(3)).toEqual([[1], [2], [3]]);
  leader.propose(4);
  expect([leader.got(2).at(-1), leader.got(3).at(-1)]).toEqual([[3], [4]]);
});

test("a response from an earlier ballot does not keep a dead follower ranked first", () => {
  const leader = new Leader();
  leader.hearAccepted(2, 100);
  leader.propose(1, 2);
  leader.hearAccepted(3, 1, 2);
  leader.propose(2, 2);
  expect(leader.got(3)).toEqual([[1], [2]]);
});

test.each([
  [groupOf(1, 2), 1],
  [groupOf(1, 2, 3, 4), 2],
  [groupOf(1, 2, 3, 4, 5), 2],
  [{ ...groupOf(1, 2, 3), quorums: { prepare: 1, accept: 3 } }, 2],
])(
  "PX-22 an accept quorum receives each accept immediately, also after a membership change (%#)",
  (group, needed) => {
    const leader = new Leader();
    leader.propose(1);
    leader.propose(2);
    leader.configuration = group;
    leader.propose(3);
    expect(leader.got(3)[1]).toEqual([2]);
    leader.sent.length = 0;
    leader.propose(4);
    expect(leader.sent).toHaveLength(needed);
  },
);

test.each<Message>([
  { kind: "forward", proposals: [] },
  { kind: "readRequest", sequence: 1 },
])("a follower with waiting clients is not deferred for a while ($kind)", (message) => {
  const leader = new Leader();
  leader.hear(3, message);
  leader.propose(1);
  leader.propose(2);
  leader.pass(1000);
  leader.propose(3);
  leader.propose(4);
  expect(leader.sent.filter(({ to }) => nodeOf(to) === 3).map(({ at }) => at)).toEqual([0, 0, 1000]);
});

const anyStep = fc.record({
  pause: fc.constantFrom(0, 0, 0, 0, 1, 5),
  skip: fc.constantFrom(1, 1, 1, 1, 1, 1, 1, 1, 0, 2),
  bytes: fc.constantFrom(1, 1, 1, 600),
  event: fc.nat(19),
});

test("PX-22 each follower receives every message in order, on time and within the limits", async () => {
  await fc.assert(
    fc.property(fc.array(anyStep, { minLength: 30, maxLength: 60 }), (steps) => {
      const leader = new Leader();
      const wanted: { what: string; at: number }[] = [];
      let [next, round] = [1, 1];
      for (const { pause, skip, bytes, event } of steps) {
        leader.pass(pause);
        next += skip;
        if (event === 0) round++;
        leader.propose(next, round, bytes);
        wanted.push({ what: `${round}/${next}`, at: leader.time });
        if (event === 2 || event === 3) leader.hearAccepted(event, next);
        if (event !== 1) continue;
        leader.tell({ kind: "retired" });
        wanted.push({ what: "retired", at: leader.time });
      }
      leader.pass(DELAY_MS);
      for (const node of [2, 3]) {
        const got = leader.sent
          .filter(({ to }) => nodeOf(to) === node)
          .flatMap(({ message, at }) => {
            if (message.kind !== "accept") return [{ what: message.kind as string, at }];
            expect(message.entries.length).toBeLessThanOrEqual(LIMITS.batchEntriesMax);
            expect(message.entries.reduce((sum, entry) => sum + sizeOf(entry), 0)).toBeLessThanOrEqual(
              LIMITS.batchBytesMax,
            );
            return message.entries.map((_, i) => ({
              what: `${message.ballot.round}/${message.first + i}`,
              at,
            }));
          });
        expect(got.map(({ what }) => what)).toEqual(wanted.map(({ what }) => what));
        expect(Math.max(...got.map(({ at }, i) => at - wanted[i]!.at))).toBeLessThanOrEqual(DELAY_MS);
      }
    }),
  );
});

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { nodeOf, replicaId } from "../replica-id.ts";
import type { Configuration, MembershipChange } from "./configuration.ts";
import { changed, isMember, isRetired, membersOf, problemOf } from "./membership.ts";
import { consecutiveQuorumsMeet } from "./quorum.ts";

const ids = (...nodes: number[]) => nodes.map((node) => replicaId(node));
const THREE: Configuration = { voters: ids(1, 2, 3), learners: [], retired: [], quorums: "majority" };

const anyReplica = fc.record({ node: fc.integer({ min: 1, max: 6 }), life: fc.integer({ min: 1, max: 3 }) });
const anyChange: fc.Arbitrary<MembershipChange> = anyReplica.chain(({ life, node }) => {
  const replica = replicaId(node, life);
  return fc.constantFrom<MembershipChange>(
    { kind: "add", replica, promote: life === 1 },
    { kind: "promote", replica },
    { kind: "remove", replica },
    { kind: "quorums", quorums: { prepare: node, accept: life } },
    { kind: "quorums", quorums: "majority" },
  );
});

test("PX-11 PX-12 after any sequence of changes, quorums intersect, nodes are distinct, and removed replicas never return", async () => {
  await fc.assert(
    fc.property(fc.array(anyChange, { maxLength: 60 }), (changes) => {
      let configuration = THREE;
      const removed = new Set<number>();
      for (const change of changes) {
        const { configuration: next } = changed(configuration, change);
        if (next === undefined) continue;
        expect(consecutiveQuorumsMeet(configuration, next)).toBe(true);
        expect(problemOf(next)).toBeUndefined();
        expect(Math.abs(next.voters.length - configuration.voters.length)).toBeLessThanOrEqual(1);
        expect(new Set(membersOf(next).map(nodeOf)).size).toBe(membersOf(next).length);
        if (change.kind === "remove") removed.add(change.replica);
        for (const replica of removed) {
          expect(isMember(next, replica as never)).toBe(false);
          expect(isRetired(next, replica as never)).toBe(true);
        }
        configuration = next;
      }
    }),
  );
});

test.each<[string, MembershipChange, RegExp]>([
  ["a member's node again", { kind: "add", replica: replicaId(1, 2), promote: true }, /node 1 is a member/],
  ["a voter promoted", { kind: "promote", replica: replicaId(1) }, /not a learner/],
  ["a non-member removed", { kind: "remove", replica: replicaId(7) }, /not a member/],
  [
    "quorums that do not intersect",
    { kind: "quorums", quorums: { prepare: 1, accept: 2 } },
    /might not intersect/,
  ],
])("refused: %s", (_name, change, problem) => {
  expect(changed(THREE, change).problem).toMatch(problem);
});

test("PX-12 a removed incarnation and lower ones are rejected, but a higher one is accepted", () => {
  const before: Configuration = { ...THREE, voters: [replicaId(1), replicaId(2, 5), replicaId(3)] };
  const removed = changed(before, { kind: "remove", replica: replicaId(2, 5) }).configuration!;
  const again = (life: number) =>
    changed(removed, { kind: "add", replica: replicaId(2, life), promote: false });
  expect([4, 5].map((life) => again(life).problem)).toEqual([
    expect.stringMatching(/retired/),
    expect.stringMatching(/retired/),
  ]);
  expect(again(6).configuration?.learners).toEqual([{ replica: replicaId(2, 6), promote: false }]);
});

test("PX-12 replicas of several nodes that are removed in turn all stay retired", () => {
  let configuration = THREE;
  for (const replica of ids(2, 1)) {
    configuration = changed(configuration, { kind: "remove", replica }).configuration!;
  }
  expect(configuration).toMatchObject({ voters: ids(3), retired: ids(1, 2) });
});

test.each<[string, Partial<Configuration>, RegExp]>([
  ["nobody", { voters: [] }, /no voter/],
  ["a node twice", { voters: [replicaId(1), replicaId(1, 2)] }, /twice/],
  ["out of order", { voters: ids(2, 1) }, /order/],
  ["quorums", { quorums: { prepare: 1, accept: 1 } }, /might not intersect/],
])("a group cannot be bootstrapped with %s", (_name, fields, problem) => {
  expect(problemOf({ ...THREE, ...fields })).toMatch(problem);
});

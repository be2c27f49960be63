import { expect, test } from "vitest";
import type { Context } from "../context.ts";
import type { Transfer } from "../election/transfer.ts";
import { Log } from "../log/log.ts";
import { NO_SLOT } from "../log/slot.ts";
import { resolveOptions } from "../options.ts";
import { Outbox } from "../outbox.ts";
import { replicaId } from "../replica-id.ts";
import type { Learner } from "../replication/learner.ts";
import type { Leader } from "../replication/phase-2-leader.ts";
import { MembershipChanges } from "./membership-changes.ts";

const voters = [replicaId(1), replicaId(2), replicaId(3)];
const self = voters[0]!;

test.each([
  ["the leader's first entry", { established: false }, false],
  ["another change", { isMembershipPending: true }, false],
  ["a transfer of leadership", {}, true],
])("PX-11 the membership does not change while %s is in progress", (_name, fields, active) => {
  const options = resolveOptions({ self, seed: 1, start: { kind: "join" } });
  const context: Context = {
    self,
    options,
    outbox: new Outbox(self),
    log: new Log(NO_SLOT),
    now: 0,
    elapsed: 0,
  };
  const configuration = { voters, learners: [], retired: [], quorums: "majority" };
  const proposed: unknown[] = [];
  const leader = {
    established: true,
    isMembershipPending: false,
    changeMembership: (next: unknown) => proposed.push(next),
    ...fields,
  } as unknown as Leader;
  const changes = new MembershipChanges(
    context,
    { configuration } as unknown as Learner,
    { active } as Transfer,
  );
  changes.request({ kind: "remove", replica: voters[2]! }, leader, self);
  expect(proposed).toEqual([]);
  expect(context.outbox.take(0)).toMatchObject([
    { kind: "membershipRefused", refusal: { code: "KHONSU_MEMBERSHIP_BUSY" } },
  ]);
});

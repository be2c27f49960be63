import { expect, test } from "vitest";
import type { Context } from "../context.ts";
import { Log } from "../log/log.ts";
import { NO_SLOT, slot } from "../log/slot.ts";
import { resolveOptions } from "../options.ts";
import { Outbox } from "../outbox.ts";
import { replicaId } from "../replica-id.ts";
import type { Learner } from "../replication/learner.ts";
import type { Leader } from "../replication/phase-2-leader.ts";
import { Lease } from "./lease.ts";
import { ReadConfirmation } from "./read-confirmation.ts";
import { Reads } from "./reads.ts";

const voters = [replicaId(1), replicaId(2), replicaId(3)];
const self = voters[0]!;

test("PX-18 a lease starts when the request is sent, however late the responses are", () => {
  const lasting = { leaseTicks: 10, clockDriftMax: 0 };
  const options = resolveOptions({ self, seed: 1, start: { kind: "join" }, lease: lasting });
  const context: Context = {
    self,
    options,
    outbox: new Outbox(self),
    log: new Log(NO_SLOT),
    now: 100,
    elapsed: 100,
  };
  const configuration = { voters, learners: [], retired: [], quorums: "majority" };
  const learner = { configuration, decided: slot(5) } as unknown as Learner;
  const leader = { established: true, ballot: { round: 1, priority: 0, replica: self } } as Leader;
  const lease = new Lease(context, false);
  const confirmation = new ReadConfirmation(context, learner, new Reads(context, 0), lease);
  confirmation.confirm(leader);
  context.elapsed = 108;
  confirmation.onConfirmed(voters[1]!, 1);
  expect(lease.held).toBe(true);
  context.elapsed = 109;
  expect(lease.held).toBe(false);
});

/** Creates the roles of one replica and connects them. Each role owns a part of the replica's state. */

import { CheckpointTransfer } from "./checkpoint/checkpoint-transfer.ts";
import { Checkpoints } from "./checkpoint/checkpoints.ts";
import type { Context } from "./context.ts";
import { LeaderElection } from "./election/leader-election.ts";
import { Leadership } from "./election/leadership.ts";
import { Transfer } from "./election/transfer.ts";
import type { Recovered } from "./log/acceptor-storage.ts";
import { ChainCheck } from "./log/chain-check.ts";
import { MembershipChanges } from "./membership/membership-changes.ts";
import { Lease } from "./reads/lease.ts";
import { ReadConfirmation } from "./reads/read-confirmation.ts";
import { Reads } from "./reads/reads.ts";
import type { Acceptor } from "./replication/acceptor.ts";
import { Admission } from "./replication/admission.ts";
import { CatchUp } from "./replication/catch-up.ts";
import type { Learner } from "./replication/learner.ts";
import { Proposals } from "./replication/proposals.ts";
import { Replay } from "./replication/replay.ts";
import type { Parts } from "./startup.ts";

export interface Roles {
  readonly context: Context;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly admission: Admission;
  readonly leadership: Leadership;
  readonly election: LeaderElection;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly confirmation: ReadConfirmation;
  readonly lease: Lease;
  readonly catchUp: CatchUp;
  readonly replay: Replay;
  readonly checkpointTransfer: CheckpointTransfer;
  readonly checkpoints: Checkpoints;
  readonly transfer: Transfer;
  readonly membership: MembershipChanges;
  readonly chain: ChainCheck;
}

export function assembleRoles(parts: Parts, recovered: Recovered): Roles {
  const { acceptor, context, genesis, learner, restarted } = parts;
  const run = recovered.run + 1;
  const admitted = recovered.admitted || (recovered.replica === undefined && genesis !== undefined);
  const lease = new Lease(context, restarted);
  const reads = new Reads(context, run);
  const transfer = new Transfer(context, lease);
  const following = {
    context,
    acceptor,
    learner,
    admission: new Admission(context, learner, { genesis, run }, admitted),
    election: new LeaderElection(context),
    proposals: new Proposals(context, learner.sessions),
    reads,
    confirmation: new ReadConfirmation(context, learner, reads, lease),
    lease,
    catchUp: new CatchUp(context, learner),
    replay: new Replay(learner, context.log.last),
    checkpointTransfer: new CheckpointTransfer(context, recovered.staged),
    transfer,
    membership: new MembershipChanges(context, learner, transfer),
    chain: new ChainCheck(context, learner, recovered.decided, recovered.chain),
  };
  const leadership = new Leadership(following);
  // A leader cannot keep leading while a checkpoint replaces its state.
  const beforeRestore = () => {
    if (leadership.leader !== undefined) leadership.resign();
  };
  return {
    ...following,
    leadership,
    checkpoints: new Checkpoints(following, parts.checkpoint, beforeRestore),
  };
}

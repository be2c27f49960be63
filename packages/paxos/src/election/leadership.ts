/**
 * The current leadership as this replica sees it: its own campaign, its own leadership, or the leader that it
 * follows.
 *
 * The class acts on the result of each election round, from the start of a campaign to resigning. A replica
 * never campaigns and leads at the same time, and a higher promise ends either (PX-4).
 */

import { type Ballot, compareBallots, sameBallot, ZERO_BALLOT } from "../ballot.ts";
import type { CheckpointTransfer } from "../checkpoint/checkpoint-transfer.ts";
import type { Context } from "../context.ts";
import type { Entry } from "../log/entry.ts";
import { slotAfter } from "../log/slot.ts";
import { isMember, isVoter, membersOf } from "../membership/membership.ts";
import type { HeartbeatState, MessageOf } from "../message.ts";
import type { Lease } from "../reads/lease.ts";
import type { ReadConfirmation } from "../reads/read-confirmation.ts";
import type { Reads } from "../reads/reads.ts";
import type { ReplicaId } from "../replica-id.ts";
import type { Acceptor } from "../replication/acceptor.ts";
import type { Admission } from "../replication/admission.ts";
import type { CatchUp } from "../replication/catch-up.ts";
import type { Learner } from "../replication/learner.ts";
import { Leader } from "../replication/phase-2-leader.ts";
import type { Proposals } from "../replication/proposals.ts";
import type { Replay } from "../replication/replay.ts";
import { Campaign } from "./campaign.ts";
import { Eligibility } from "./eligibility.ts";
import type { LeaderElection } from "./leader-election.ts";
import type { Transfer } from "./transfer.ts";

/** The roles that a change of leadership affects. */
export interface LeadershipRoles {
  readonly context: Context;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly admission: Admission;
  readonly election: LeaderElection;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly confirmation: ReadConfirmation;
  readonly lease: Lease;
  readonly transfer: Transfer;
  readonly catchUp: CatchUp;
  readonly replay: Replay;
  readonly checkpointTransfer: CheckpointTransfer;
}

export class Leadership {
  private readonly roles: LeadershipRoles;
  private readonly context: Context;
  private readonly eligibility: Eligibility;
  private ownCampaign: Campaign | undefined;
  private ownLeader: Leader | undefined;
  private announced: Ballot = ZERO_BALLOT;
  private seenPromise: Ballot;

  constructor(roles: LeadershipRoles) {
    this.roles = roles;
    this.context = roles.context;
    this.eligibility = new Eligibility(roles);
    this.seenPromise = roles.acceptor.promised;
    roles.election.noteBallot(roles.acceptor.promised);
  }

  /** Set while this replica campaigns. */
  get campaign(): Campaign | undefined {
    return this.ownCampaign;
  }

  /** Set while this replica leads. */
  get leader(): Leader | undefined {
    return this.ownLeader;
  }

  /** The leader that this replica follows, which may be itself. */
  get known(): ReplicaId | undefined {
    const { leader } = this.roles.election;
    return leader.round === 0 ? undefined : leader.replica;
  }

  /** The ballot that this replica leads or campaigns with; `ZERO_BALLOT` if neither. */
  get ballot(): Ballot {
    return (this.ownLeader ?? this.ownCampaign)?.ballot ?? ZERO_BALLOT;
  }

  /** Whether the disk is stalled; see `eligibility.ts`. */
  get isDiskStalled(): boolean {
    return this.eligibility.isDiskStalled;
  }

  /** The state that this replica reports in heartbeats. */
  get heartbeat(): HeartbeatState {
    return this.eligibility.heartbeat(this.ownLeader?.ballot ?? ZERO_BALLOT);
  }

  /** Ends the election round if it is over, acts on the result, and polls all members for the next round. */
  endRound(tickNumber?: number): void {
    const { acceptor, election, learner } = this.roles;
    const { ballot, ownLeader } = this;
    const { mayLead, stalled } = this.eligibility;
    const { configuration } = learner;
    const { promised } = acceptor;
    const leading = ownLeader !== undefined;
    const view = { configuration, ballot, promised, leading, mayLead, stalled };
    if (!election.isRoundOver(view)) return;
    const verdict = election.endRound(view);
    if (leading && tickNumber !== undefined) election.approachBeat(tickNumber);
    if (verdict === "resign") this.resign();
    if (verdict === "campaign") this.begin(false);
    if (!isMember(configuration, this.context.self)) return;
    const { heartbeat } = this;
    for (const member of membersOf(configuration)) {
      if (member !== this.context.self)
        this.context.outbox.send(member, { kind: "ping", round: election.round, standing: heartbeat });
    }
  }

  /**
   * Begins a campaign.
   * @param transfer whether the current leader is deliberately transferring leadership
   */
  private begin(transfer: boolean): void {
    const { acceptor, election, learner } = this.roles;
    const ballot = this.eligibility.nextBallot;
    election.noteBallot(ballot);
    election.begin();
    this.ownCampaign = new Campaign(this.context, acceptor, learner, ballot, transfer);
  }

  /**
   * The leader transfers leadership to this replica, which campaigns immediately if it has flushed all of the
   * leader's entries (PX-19). A replaying replica declines with a heartbeat, so that the leader need not wait
   * for its timeout (PX-23).
   */
  onTakeOver(from: ReplicaId, { ballot, through }: MessageOf<"takeOver">): void {
    const { acceptor, election, learner, replay } = this.roles;
    const follows = compareBallots(ballot, acceptor.promised) === 0 && this.ballot.round === 0;
    const flushed = Math.max(acceptor.through, learner.decided) >= through;
    if (follows && flushed && this.eligibility.isFit) this.begin(true);
    else if (replay.forbidsLeading)
      this.context.outbox.send(from, { kind: "ping", round: election.round, standing: this.heartbeat });
  }

  /** PX-23: a candidate that has fetched a backlog leaves the election to those that have applied it. */
  onPaused(): void {
    if (this.ownCampaign !== undefined && this.roles.replay.forbidsLeading) this.resign();
  }

  onTick(): void {
    const { catchUp, election, checkpointTransfer, learner } = this.roles;
    const { ownCampaign: campaign } = this;
    if (campaign === undefined) return;
    if (catchUp.isLagging) catchUp.sendRequest(this.sourceForCampaign);
    const awaitsOwnDisk = this.eligibility.isSoleVoter && this.context.outbox.writesOutstanding > 0;
    if (checkpointTransfer.active || learner.restoring || awaitsOwnDisk) campaign.touch();
    if (!campaign.isIdle(this.context.options.electionTimeoutTicks + election.lateTicks)) {
      campaign.onTick();
      return;
    }
    election.backOff();
    this.resign();
  }

  onPersisted(): void {
    this.ownCampaign?.onPersisted();
    this.ownLeader?.onPersisted();
  }

  onPromise(from: ReplicaId, message: MessageOf<"promise">): void {
    const { catchUp } = this.roles;
    (this.ownCampaign ?? this.ownLeader?.campaign)?.onPromise(from, message);
    catchUp.note(from, message.decided);
    if (this.ownCampaign !== undefined && catchUp.isLagging) catchUp.sendRequest(this.sourceForCampaign);
  }

  onNack({ ballot, promised }: MessageOf<"nack">): void {
    const { election } = this.roles;
    election.noteBallot(promised);
    if (!sameBallot(ballot, this.ballot)) return;
    if (this.ownCampaign !== undefined) election.backOff();
    this.resign();
  }

  /** A member that knows the decided index which the candidate must reach. */
  private get sourceForCampaign(): ReplicaId | undefined {
    return this.ownCampaign?.proposer.knowing(this.roles.learner.decided)[0];
  }

  /**
   * Starts to lead once phase 1 is complete. Then does the leader's or the follower's work at the end of a
   * step.
   */
  advance(): void {
    const { configuration } = this.roles.learner;
    if (configuration !== undefined && this.ownCampaign?.isComplete(configuration))
      this.becomeLeader(this.ownCampaign);
    if (this.ownLeader !== undefined) this.lead(this.ownLeader);
    else this.follow();
  }

  private lead(leader: Leader): void {
    leader.advance();
    this.roles.transfer.advance(leader);
    this.roles.confirmation.confirm(leader);
  }

  private follow(): void {
    const leader = this.known;
    if (leader === undefined || leader === this.context.self) return;
    this.roles.proposals.forward(leader);
    this.roles.reads.sendRequest(leader);
  }

  private becomeLeader(campaign: Campaign): void {
    const { acceptor, election, learner, lease, proposals, reads } = this.roles;
    this.ownCampaign = undefined;
    this.ownLeader = new Leader(this.context, acceptor, learner, campaign);
    election.follow(campaign.ballot);
    election.begin();
    lease.begin();
    reads.abandonRequest();
    proposals.onLeading(this.ownLeader);
  }

  /** Gives up a leadership or a campaign. Undecided proposals go to the next leader (PX-15). */
  resign(): void {
    const { election, lease, proposals, reads, transfer } = this.roles;
    const { ownLeader: leader } = this;
    election.unfollow(this.ballot);
    this.ownCampaign = undefined;
    if (leader === undefined) return;
    this.ownLeader = undefined;
    transfer.end();
    lease.surrender();
    reads.abandonConfirmation();
    proposals.onResigned(leader, this.undecided(leader));
  }

  private undecided(leader: Leader): Entry[] {
    const { log } = this.context;
    const entries: Entry[] = [];
    for (let at = slotAfter(this.roles.learner.decided); at <= leader.last; at = slotAfter(at)) {
      const entry = log.entryAt(at);
      if (entry !== undefined) entries.push(entry);
    }
    return entries;
  }

  /**
   * Ends this replica's own campaign or leadership if it has promised a higher ballot (PX-4). The owner of
   * that ballot gets one round to take over.
   */
  giveWay(): void {
    const { ballot } = this;
    const { promised } = this.roles.acceptor;
    if (promised !== this.seenPromise) this.roles.election.expectLeader();
    this.seenPromise = promised;
    if (ballot.round > 0 && compareBallots(promised, ballot) > 0) this.resign();
  }

  announce(): void {
    const { election, proposals, reads } = this.roles;
    const { leader } = election;
    if (sameBallot(leader, this.announced)) return;
    this.announced = leader;
    this.context.outbox.emit({ kind: "leaderChanged", leader: this.known, ballot: leader });
    proposals.onLeaderChanged();
    if (this.known !== undefined) reads.abandonRequest();
    if (this.ownLeader === undefined) this.follow();
  }

  /** Reacts to a new configuration. */
  onConfigured(): void {
    const isStillVoter = isVoter(this.roles.learner.configuration, this.context.self);
    if (isStillVoter) this.ownLeader?.followConfiguration();
    else if (this.ownLeader !== undefined || this.ownCampaign !== undefined) {
      this.ownLeader?.notifyAll();
      this.resign();
    }
  }

  requestTransfer(to: ReplicaId): void {
    const { learner, transfer } = this.roles;
    transfer.request(to, this.ownLeader, learner, this.known);
  }
}

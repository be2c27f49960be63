/**
 * Decides when this replica campaigns for leadership and when it resigns (PX-16). It follows the ballot
 * leader election of OmniPaxos (Ng, Haridi & Carbone, EuroSys 2023, §5.2), which elects by quorum
 * connectivity.
 *
 * The election runs in rounds of half an election timeout. In each round a voter polls all members for their
 * state. It campaigns only if it reached a quorum, hears no healthy leader, and no voter that it reached
 * hears one. A node with a failed link therefore neither keeps leadership nor disturbs a leader that others
 * can use. If only one node reaches a quorum, that node becomes leader.
 *
 * While the leader polls and reports that it reaches a quorum, the other voters only listen, since their own
 * polls would return the same result. A voter that has not heard from the leader for a round and a tick polls
 * all members itself.
 */
import { type Ballot, compareBallots, maxBallot, sameBallot, ZERO_BALLOT } from "../ballot.ts";
import type { Context } from "../context.ts";
import type { Configuration } from "../membership/configuration.ts";
import { acceptQuorumSize, countVoters, isAcceptQuorum, prepareQuorumSize } from "../membership/quorum.ts";
import type { HeartbeatState } from "../message.ts";
import { Random } from "../random.ts";
import type { ReplicaId } from "../replica-id.ts";

/** A leader resigns after this many consecutive unhealthy rounds, which equal one election timeout. */
const RESIGN_AFTER_ROUNDS = 2;
/** A voter waits this many rounds for a voter of higher priority before it campaigns itself. */
const YIELD_ROUNDS = 2;

/**
 * Responses to a ping that is this many rounds old still count. A busy member responds late but is still
 * reachable.
 */
const LATE_ROUNDS = 8;

/**
 * A candidate waits at most this many rounds after its first lost campaign. The limit doubles with each
 * further one, up to `LOST_CAMPAIGNS_MAX` times.
 */
const BACKOFF_ROUNDS = 3;
const LOST_CAMPAIGNS_MAX = 3;

/**
 * How many ticks later than a round the leader's next heartbeat may arrive before a listening voter polls.
 */
const LATE_TICKS = 1;

/** A shorter round cannot be shortened by a tick. */
const BEAT_ROUND_TICKS_MIN = 4;

/** The action that the replica must take at the end of a round. */
export type ElectionVerdict = "none" | "campaign" | "resign";

/** The state of the replica at the end of a round. */
export interface ElectionView {
  readonly configuration: Configuration | undefined;
  /** The ballot that this replica leads or campaigns with; `ZERO_BALLOT` if neither. */
  readonly ballot: Ballot;
  readonly promised: Ballot;
  readonly leading: boolean;
  /** Whether this replica may lead (see `eligibility.ts`). */
  readonly mayLead: boolean;
  readonly stalled: boolean;
}

/** A member's last response, and the round of its request. */
interface HeartbeatReply {
  readonly round: number;
  readonly heartbeat: HeartbeatState;
}

export class LeaderElection {
  private readonly context: Context;
  private readonly random: Random;
  private readonly roundTicks: number;
  private roundEndsAt: number;
  private roundNumber = 0;
  /** The responses that arrived during this round. */
  private readonly replies = new Map<ReplicaId, HeartbeatReply>();
  /** Responses to earlier rounds may predate the leader that this replica knows. */
  private lateFrom = 0;
  /**
   * How many rounds after its request the last response arrived. It halves in each round without a response.
   */
  private lag = 0;
  /** Whether any response has arrived in this round. */
  private hasResponse = false;
  private unhealthyRounds = 0;
  private yielded = 0;
  private backoffRounds = 0;
  /** The number of consecutive campaigns lost to another candidate. */
  private lostCampaigns = 0;
  private followed: Ballot = ZERO_BALLOT;
  private highestBallot: Ballot = ZERO_BALLOT;
  private isHealthy = false;
  /** Whether a new ballot has appeared in this round. Earlier responses may be out of date. */
  private expecting = false;
  private reachesQuorum = false;
  /** Whether this replica skipped polling in this round because it heard from the leader. */
  private isListening = false;

  constructor(context: Context) {
    this.context = context;
    this.random = new Random(context.options.seed);
    this.roundTicks = Math.floor(context.options.electionTimeoutTicks / 2);
    this.roundEndsAt = this.random.below(this.roundTicks) + 1;
  }

  get round(): number {
    return this.roundNumber;
  }

  /** The tick at which the current round ends at the latest. */
  get endOfRound(): number {
    return this.roundEndsAt;
  }

  /** The ballot of the leader that this replica knows; `ZERO_BALLOT` if it knows none. */
  get leader(): Ballot {
    return this.followed;
  }

  get healthy(): boolean {
    return this.isHealthy;
  }

  get quorumConnected(): boolean {
    return this.reachesQuorum;
  }

  /**
   * Like `quorumConnected`, but also true while this replica only listens or the first responses have not
   * arrived.
   */
  get mayReachQuorum(): boolean {
    return this.reachesQuorum || this.isListening || this.roundNumber <= 1;
  }

  /**
   * How much longer than a round the members take to respond, in ticks. A campaign needs this time in
   * addition to its own.
   */
  get lateTicks(): number {
    return this.lag * this.roundTicks;
  }

  /** The round of a ballot above all ballots that this replica has seen. */
  get nextBallotRound(): number {
    return this.highestBallot.round + 1;
  }

  /** Records a ballot that another replica uses, so that this replica's next one is above it. */
  noteBallot(ballot: Ballot): void {
    this.highestBallot = maxBallot(this.highestBallot, ballot);
  }

  /** Follows the leader of `ballot`, which may be this replica. */
  follow(ballot: Ballot): void {
    if (compareBallots(ballot, this.followed) <= 0) return;
    this.followed = ballot;
    this.lostCampaigns = 0;
    this.expect();
    // The new leader has just reached a quorum, so this replica reports itself as healthy immediately.
    // Otherwise a voter that cannot reach the leader would find no healthy member and take over in turn.
    this.begin();
  }

  /**
   * Another replica is campaigning and has reached a quorum. This replica does not campaign in this round,
   * since the round's responses may predate that.
   */
  expectLeader(): void {
    this.expect();
    this.begin();
  }

  private expect(): void {
    this.expecting = true;
    this.lateFrom = this.roundNumber + 1;
  }

  /** Stops following the leader of `ballot`. */
  unfollow(ballot: Ballot): void {
    if (sameBallot(ballot, this.followed)) this.followed = ZERO_BALLOT;
  }

  /** Handles the state that a member reports in a heartbeat. */
  onHeartbeat(from: ReplicaId, heartbeat: HeartbeatState): void {
    this.noteBallot(heartbeat.promised);
    const known = this.followed;
    if (compareBallots(heartbeat.leading, known) > 0) this.follow(heartbeat.leading);
    else if (known.replica === from && !sameBallot(heartbeat.leading, known)) this.followed = ZERO_BALLOT;
  }

  /**
   * Handles a ping from another member. If that member is a healthy leader, this replica need not poll in
   * this round.
   */
  onPing(
    heartbeat: HeartbeatState,
    { ballot, configuration, promised }: Pick<ElectionView, "ballot" | "configuration" | "promised">,
  ): void {
    if (ballot.round > 0 || configuration === undefined || !isHealthyLeader(heartbeat, promised)) return;
    this.begin();
    this.isListening = true;
    this.roundEndsAt = this.context.now + this.roundTicks + LATE_TICKS;
  }

  onPong(from: ReplicaId, round: number, heartbeat: HeartbeatState): void {
    const lag = this.roundNumber - round;
    if (lag < 0 || lag > LATE_ROUNDS) return;
    this.lag = lag;
    this.hasResponse = true;
    if (lag > 0 && round < this.lateFrom) return;
    if (round < (this.replies.get(from)?.round ?? 0)) return;
    this.replies.set(from, { round, heartbeat });
  }

  /** Waits a random number of rounds before the next campaign. */
  backOff(): void {
    this.backoffRounds = 1 + this.random.below(BACKOFF_ROUNDS << this.lostCampaigns);
    if (this.lostCampaigns < LOST_CAMPAIGNS_MAX) this.lostCampaigns++;
  }

  /**
   * Marks this replica as healthy at the start of a campaign or a leadership, until a round shows otherwise.
   */
  begin(): void {
    this.isHealthy = true;
    this.unhealthyRounds = 0;
    this.yielded = 0;
  }

  /**
   * Whether the round is over. The caller then calls `endRound` and sends the pings of the next round.
   *
   * A round ends early if every voter has reported that it hears no leader, for example after all of them
   * were restarted. The only member of a group therefore campaigns at its first tick.
   */
  isRoundOver(view: ElectionView): boolean {
    return this.context.now >= this.roundEndsAt || this.isSureOfNoLeader(view);
  }

  endRound(view: ElectionView): ElectionVerdict {
    const verdict = this.judge(view);
    this.roundNumber++;
    this.roundEndsAt = this.context.now + this.roundTicks;
    this.replies.clear();
    this.hasResponse = false;
    this.expecting = false;
    this.isListening = false;
    return verdict;
  }

  /**
   * Shortens a healthy leader's new round by a tick, unless it has begun at a multiple of its length. After a
   * few rounds, the heartbeats of all groups that a process leads are sent together.
   */
  approachBeat(tickNumber: number): void {
    const hasTime = this.isHealthy && this.lag === 0 && this.roundTicks >= BEAT_ROUND_TICKS_MIN;
    if (hasTime && tickNumber % this.roundTicks !== 0) this.roundEndsAt--;
  }

  private judge(view: ElectionView): ElectionVerdict {
    const { configuration } = view;
    if (configuration === undefined) {
      // A replica without a configuration polls no members, so it cannot know that the leader is healthy.
      // Reporting so would keep other voters from taking over.
      this.isHealthy = false;
      return "none";
    }
    if (!this.hasPolled(configuration)) return "none";
    const engaged = view.ballot.round > 0;
    if (this.isListening) {
      // The leader has stopped responding. This replica stops reporting a healthy leader, because others
      // would wait for it.
      if (!engaged && !this.expecting) this.isHealthy = false;
      return "none";
    }
    this.reachesQuorum = this.reaches(configuration);
    // A lack of responses does not indicate a busy member. A partitioned leader must not keep waiting as long
    // as one late response once took.
    if (!this.hasResponse) this.lag >>= 1;
    // The responses of this round may predate the ballot that appeared in it, so the next round decides.
    if (!this.expecting) {
      this.isHealthy = engaged ? this.hasSupport(view, configuration) : this.hearsHealthyLeader(view);
    }
    this.unhealthyRounds = this.isHealthy ? 0 : this.unhealthyRounds + 1;
    if (this.isHealthy) this.yielded = 0;
    if (engaged)
      return view.stalled || this.unhealthyRounds >= RESIGN_AFTER_ROUNDS + this.lag ? "resign" : "none";
    return this.shouldCampaign(view, configuration) ? "campaign" : "none";
  }

  private isSureOfNoLeader({ ballot, configuration, mayLead }: ElectionView): boolean {
    if (configuration === undefined || ballot.round > 0 || !mayLead) return false;
    if (!this.hasPolled(configuration)) return false;
    if (this.isHealthy || this.expecting || this.backoffRounds > 0) return false;
    const { options, self } = this.context;
    return configuration.voters.every((voter) => {
      const response = this.replies.get(voter);
      if (response?.round !== this.roundNumber) return voter === self;
      const { heartbeat } = response;
      return !heartbeat.healthy && !(heartbeat.electable && heartbeat.priority > options.priority);
    });
  }

  /** No pings are sent in the first round, which matters unless there is no other member to ping. */
  private hasPolled({ learners, voters }: Configuration): boolean {
    return this.roundNumber > 0 || voters.length + learners.length === 1;
  }

  private reaches(configuration: Configuration): boolean {
    const reached = countVoters(configuration, new Set([...this.replies.keys(), this.context.self]));
    return reached >= Math.max(prepareQuorumSize(configuration), acceptQuorumSize(configuration));
  }

  /** Whether an accept quorum with working disks supports this replica's ballot. */
  private hasSupport(view: ElectionView, configuration: Configuration): boolean {
    const supporters = new Set<ReplicaId>();
    if (!view.stalled) supporters.add(this.context.self);
    for (const [replica, { heartbeat }] of this.replies) {
      if (!heartbeat.stalled && compareBallots(heartbeat.promised, view.ballot) <= 0) supporters.add(replica);
    }
    return isAcceptQuorum(configuration, supporters);
  }

  /** Whether a response that arrived in this round came from a leader that reaches a quorum. */
  private hearsHealthyLeader({ promised }: ElectionView): boolean {
    for (const { heartbeat } of this.replies.values()) if (isHealthyLeader(heartbeat, promised)) return true;
    return false;
  }

  private shouldCampaign(view: ElectionView, configuration: Configuration): boolean {
    if (this.isHealthy || this.expecting || !this.reachesQuorum || !view.mayLead) return false;
    for (const voter of configuration.voters)
      if (this.replies.get(voter)?.heartbeat.healthy === true) return false;
    if (this.backoffRounds > 0) {
      this.backoffRounds--;
      return false;
    }
    return !this.yields(configuration);
  }

  private yields(configuration: Configuration): boolean {
    if (this.yielded >= YIELD_ROUNDS) return false;
    const { priority } = this.context.options;
    const better = configuration.voters.some((voter) => {
      const heartbeat = this.replies.get(voter)?.heartbeat;
      return heartbeat?.electable === true && heartbeat.priority > priority;
    });
    if (better) this.yielded++;
    return better;
  }
}

/** Whether a member with this state leads, reaches a quorum, and has a ballot of at least `promised`. */
function isHealthyLeader({ healthy, leading }: HeartbeatState, promised: Ballot): boolean {
  return healthy && leading.round > 0 && compareBallots(leading, promised) >= 0;
}

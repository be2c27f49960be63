/**
 * The optional leader lease (PX-18). While a leader holds a lease, it serves reads without contacting other
 * members.
 *
 * An acceptor that confirms a leader rejects all other candidates for `leaseTicks` by its own clock. The
 * leader relies on a shorter period, which starts before it sent the request; it subtracts the configured
 * clock drift and one tick. Leases are the only feature that depends on clock rates, so they are off by
 * default.
 */
import type { Ballot } from "../ballot.ts";
import type { Context } from "../context.ts";

export class Lease {
  private readonly context: Context;
  /** For the acceptor: before this tick it promises ballots only to the replica of `grantedTo`. */
  private grantedUntil: number;
  private grantedTo: Ballot | undefined;
  /** For the leader: it may serve reads before this tick. */
  private heldUntil = 0;
  private surrendered = false;

  /** @param restarted whether leases granted before a restart may still be active. */
  constructor(context: Context, restarted: boolean) {
    this.context = context;
    this.grantedUntil = restarted ? context.options.lease.leaseTicks : 0;
  }

  get enabled(): boolean {
    return this.context.options.lease.leaseTicks > 0;
  }

  /** Grants a lease to the leader of `ballot`. */
  grant(ballot: Ballot): void {
    if (!this.enabled) return;
    this.grantedTo = ballot;
    this.grantedUntil = this.context.elapsed + this.context.options.lease.leaseTicks + 1;
  }

  /** Whether another replica's lease prevents this acceptor from promising `ballot`. */
  forbids(ballot: Ballot): boolean {
    return this.context.elapsed < this.grantedUntil && this.grantedTo?.replica !== ballot.replica;
  }

  /** Extends the leader's lease: an accept quorum has confirmed the request of tick `requestedAt`. */
  extend(requestedAt: number): void {
    if (!this.enabled || this.surrendered) return;
    const { leaseTicks, clockDriftMax } = this.context.options.lease;
    const until = requestedAt + Math.floor((leaseTicks - 1) / (1 + clockDriftMax));
    if (until > this.heldUntil) this.heldUntil = until;
  }

  get held(): boolean {
    return this.enabled && this.context.elapsed < this.heldUntil;
  }

  /** Whether the leader should renew the lease before it expires. */
  get isDue(): boolean {
    return (
      this.enabled &&
      !this.surrendered &&
      this.context.elapsed + this.context.options.lease.leaseTicks / 2 >= this.heldUntil
    );
  }

  /** Resets the lease at the start of a leadership. */
  begin(): void {
    this.heldUntil = 0;
    this.surrendered = false;
  }

  /**
   * Gives up the lease for the rest of this leadership. During a transfer, acceptors may promise a ballot to
   * the next leader at any time.
   */
  surrender(): void {
    this.heldUntil = 0;
    this.surrendered = true;
  }
}

/**
 * What all roles of one replica share: its identity, its options, the time, the outbox for effects, and the
 * log.
 */
import type { Log } from "./log/log.ts";
import type { ResolvedOptions } from "./options.ts";
import type { Outbox } from "./outbox.ts";
import type { ReplicaId } from "./replica-id.ts";

export interface Context {
  readonly self: ReplicaId;
  readonly options: ResolvedOptions;
  readonly outbox: Outbox;
  readonly log: Log;
  /**
   * Ticks since the replica started, without those that its process missed. A process that stood still has
   * not read what others sent meanwhile, so that time tells nothing about them.
   */
  now: number;
  /** All ticks since the replica started. Leases (PX-18) and the time limits of clients count on these. */
  elapsed: number;
}

/**
 * The state shared by all roles of a replica: its identity, its options, the time, the outbox for effects,
 * and the log.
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
   * Ticks since the replica started, excluding those that its process missed. A paused process has not read
   * the messages sent meanwhile, so that time says nothing about its peers.
   */
  now: number;
  /** All ticks since the replica started. Leases (PX-18) and client timeouts use these. */
  elapsed: number;
}

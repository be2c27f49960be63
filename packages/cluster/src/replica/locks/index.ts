/**
 * Advisory locks: after a conflict, transactions that need the same keys run one after the other.
 *
 * The leader of shard 0 grants the locks (`advisory-locks.ts`), a transaction requests one before it retries
 * (`advisory-lock-client.ts`), and the sessions of a client see each other's locks
 * (`advisory-lock-table.ts`). The locks only save retries. Certification alone decides whether a transaction
 * commits (docs/internals/adr/0019-turns-at-contended-keys.md). A writer that keeps losing despite its lock
 * requests a claim (`claim-client.ts`).
 */

export type { ClaimRequest } from "../../ports/claim-request.ts";
export { AdvisoryLockTable } from "./advisory-lock-table.ts";
export {
  ADVISORY_LOCK_KEYS_MAX,
  type AdvisoryLockCounters,
  type AdvisoryLockRequest,
  AdvisoryLocks,
} from "./advisory-locks.ts";

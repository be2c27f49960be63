/**
 * Turns: after a conflict, transactions that need the same keys run one after the other.
 *
 * The leader of shard 0 gives the turns (`advisory-locks.ts`), a transaction asks for one before it runs
 * again (`advisory-lock-client.ts`), and the sessions of a client see each other's turns
 * (`advisory-lock-table.ts`). Turns only save retries. Certification alone decides whether a transaction
 * commits (docs/internals/adr/0019-turns-at-contended-keys.md).
 */
export { AdvisoryLockTable } from "./advisory-lock-table.ts";
export {
  ADVISORY_LOCK_KEYS_MAX,
  type AdvisoryLockCounters,
  type AdvisoryLockRequest,
  AdvisoryLocks,
} from "./advisory-locks.ts";

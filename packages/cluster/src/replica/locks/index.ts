/**
 * Advisory locks: after a conflict, transactions that need the same keys run one after the other.
 *
 * The leader of shard 0 grants the locks (`advisory-locks.ts`). A transaction requests one before it retries
 * (`session/locks/`), and the sessions of a client see each other's locks (`advisory-lock-table.ts`). The
 * locks only save retries. Certification alone decides whether a transaction commits
 * (docs/internals/adr/0019-contention.md).
 */
export { AdvisoryLockTable } from "./advisory-lock-table.ts";
export { type AdvisoryLockCounters, AdvisoryLocks } from "./advisory-locks.ts";

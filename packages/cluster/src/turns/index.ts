/**
 * Turns: after a conflict, transactions that need the same keys run one after the other.
 *
 * The leader of shard 0 gives the turns (`turns.ts`), a transaction asks for one before it runs again
 * (`turn-taking.ts`), and the sessions of a client see each other's turns (`turn-board.ts`). Turns only save
 * retries. Certification alone decides whether a transaction commits
 * (docs/internals/adr/0019-turns-at-contended-keys.md).
 */
export { AdvisoryLockTable } from "./turn-board.ts";
export {
  ADVISORY_LOCK_KEYS_MAX,
  type AdvisoryLockCounters,
  type AdvisoryLockRequest,
  AdvisoryLocks,
} from "./turns.ts";

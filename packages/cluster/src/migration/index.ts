/**
 * Key migration: keys move from a source shard to a target shard while both keep serving
 * (docs/internals/spec/key-migration.md).
 *
 * `copy-keys.ts` runs the steps of a migration on the leader of the source shard. `pieces.ts` batches the
 * versions that it sends. Afterwards, the digests of `replica/migration-digest.ts` compare both shards' data.
 * The state machine of the shard enforces the invariants (`shard/shard-migration.ts`).
 */

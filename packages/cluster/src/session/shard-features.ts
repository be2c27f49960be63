/**
 * What a client may send to a shard, by the shard's feature version (TX-38). `shard/feature-versions.ts`
 * describes each feature.
 */
import {
  DECLARED_KEYS_VERSION,
  EARLIER_COMMITS_VERSION,
  LATEST_VERSION,
  LOCK_READS_VERSION,
  MIXED_ROWS_VERSION,
  NESTED_RECORDS_VERSION,
  OMITTED_VALUES_VERSION,
  OWN_KEY_VERSION,
  PARTIAL_RECORDS_VERSION,
  PREPARED_KEYS_VERSION,
  RECORDS_VERSION,
  ROWS_VERSION,
  SHORT_SCHEMA_VERSION,
  TABLES_VERSION,
  UPLOADS_VERSION,
  WATCHED_PARTITIONS_VERSION,
} from "../shard/feature-versions.ts";

export interface ShardFeatures {
  readonly rows: boolean;
  readonly tables: boolean;
  readonly uploads: boolean;
  readonly ownKey: boolean;
  readonly records: boolean;
  readonly shortSchema: boolean;
  readonly lockReads: boolean;
  readonly mixedRows: boolean;
  readonly omittedValues: boolean;
  readonly earlierCommits: boolean;
  readonly partialRecords: boolean;
  readonly watchedPartitions: boolean;
  readonly preparedKeys: boolean;
  readonly nestedRecords: boolean;
  readonly declaredKeys: boolean;
}

/** Each read and each write asks, so the answers are shared. */
const BY_VERSION: readonly ShardFeatures[] = Array.from({ length: LATEST_VERSION + 1 }, (_, version) => ({
  rows: version >= ROWS_VERSION,
  tables: version >= TABLES_VERSION,
  uploads: version >= UPLOADS_VERSION,
  ownKey: version >= OWN_KEY_VERSION,
  records: version >= RECORDS_VERSION,
  shortSchema: version >= SHORT_SCHEMA_VERSION,
  lockReads: version >= LOCK_READS_VERSION,
  mixedRows: version >= MIXED_ROWS_VERSION,
  omittedValues: version >= OMITTED_VALUES_VERSION,
  earlierCommits: version >= EARLIER_COMMITS_VERSION,
  partialRecords: version >= PARTIAL_RECORDS_VERSION,
  watchedPartitions: version >= WATCHED_PARTITIONS_VERSION,
  preparedKeys: version >= PREPARED_KEYS_VERSION,
  nestedRecords: version >= NESTED_RECORDS_VERSION,
  declaredKeys: version >= DECLARED_KEYS_VERSION,
}));

/** A shard of a later release has all features that this client knows. */
export function featuresOf(version: number): ShardFeatures {
  return BY_VERSION[Math.min(version, LATEST_VERSION)]!;
}

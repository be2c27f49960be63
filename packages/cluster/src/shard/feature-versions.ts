/**
 * The feature versions. A shard applies its log by the rules of its version, which only an entry of that log
 * raises. Replicas of different releases therefore reach the same verdicts, and old entries keep their
 * meaning.
 *
 * Each feature has a constant, so that a comparison says what it is for. Features that were introduced
 * together share a number. A released number never gains a feature, since nodes already claim to know it.
 */

/**
 * The first feature version, which defines how rows are merged. A shard that does not know the version of an
 * entry stops.
 * @internal
 */
export const MERGE_VERSION = 1;

/**
 * The feature version of row-level transactions. They enter a shard's log once all nodes know this version.
 * @internal
 */
export const ROWS_VERSION = 2;

/**
 * The feature version from which dictionaries widen instead of refusing rows, tables are stored in chunks
 * that are bounded in bytes, and a key migration sends large chunks in fragments.
 * @internal
 */
export const WIDENING_VERSION = 3;

/** The feature version from which tables can be declared, and columns match by name. */
export const TABLES_VERSION = WIDENING_VERSION;

/** The feature version from which a definition may be strict, and so change the nullability of columns. */
export const NULLABILITY_VERSION = 4;

/** The feature version from which a write can leave the choice of its key column to the shard. */
export const OWN_KEY_VERSION = NULLABILITY_VERSION;

/** The feature version from which `ignore` keeps the rows that a concurrent append has not added. */
export const APPENDED_KEYS_VERSION = NULLABILITY_VERSION;

/** The feature version from which a replica keeps the purged versions of a table only as its rows. */
export const HELD_ROWS_VERSION = 5;

/** The feature version from which the rows of a `RowsStep` may be change records. */
export const RECORDS_VERSION = HELD_ROWS_VERSION;

/** The feature version from which a change record may have a short schema. */
export const SHORT_SCHEMA_VERSION = 6;

/** Rows are completed also if the name of a column begins with a byte order mark. */
export const MARKED_NAMES_VERSION = SHORT_SCHEMA_VERSION;

/** The feature version from which rows with different columns can be one change of any table. */
export const MIXED_ROWS_VERSION = 7;

/** The feature version from which a change record may lack the cells that stay as they are (TX-66). */
export const PARTIAL_RECORDS_VERSION = 8;

/** The feature version from which a checkpoint may store the newest rows of a table (TX-69). */
export const SAVED_TABLES_VERSION = PARTIAL_RECORDS_VERSION;

/** The feature version from which a table may have rules, and a transaction the guards for them (TB-23). */
export const GUARDS_VERSION = PARTIAL_RECORDS_VERSION;

/** The feature version from which a reference may set only some of its columns to null (TB-24). */
export const SET_NULL_VERSION = 9;

/** The feature version from which a transaction may ask for the constant defaults of SQL (TB-30). */
export const DEFAULTS_VERSION = SET_NULL_VERSION;

/** The feature version from which a change record may have dictionaries, lists and structs (TX-52). */
export const NESTED_RECORDS_VERSION = SET_NULL_VERSION;

/**
 * The lowest feature version at which a shard serves requests, which is the highest one of 0.5.0. Below it, a
 * shard only replays its log (TX-38).
 */
export const SERVING_VERSION = SET_NULL_VERSION;

/** The feature version from which a transaction can refuse to use or to leave a working key (TB-34). */
export const DECLARED_KEYS_VERSION = 10;

/** The highest feature version that this code knows. @internal */
export const LATEST_VERSION = DECLARED_KEYS_VERSION;

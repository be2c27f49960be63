import type { MaybePromise } from "@khonsu/core";
import { altersWrite, andThen, failOnConflict } from "@khonsu/core/internal";
import { BEFORE_ANY } from "@khonsu/core/isolation";
import { encodeDefinition } from "@khonsu/core/tables";
import {
  type Baseline,
  byCodeUnits,
  type KeyOperation,
  type ShardTransaction,
  type Write,
} from "../shard/transaction.ts";
import { inSlices } from "../time/slices.ts";
import { ClientRows } from "../values/client-rows.ts";
import type { StoredValue } from "../values/stored-value.ts";
import { definitionOf } from "../values/table-writes.ts";
import type { ClusterState } from "./cluster-state.ts";
import type { CommitAttempt } from "./commit/commit-attempt.ts";
import { newestIdentity, readNewest } from "./newest-reads.ts";
import {
  encodingGroups,
  namedResolution,
  STEP_ROWS,
  toMerge,
  toPartialOperation,
  toPut,
  toRowsOperation,
} from "./operations.ts";
import { declaresKeys, learnVersion } from "./reported-versions.ts";
import { guardsToSend } from "./rules/guard-log.ts";
import { newTableColumns, withNulls } from "./sent-columns.ts";
import { applyIntent, onlyRowsOf, rowStepOf, stepsOf, type WriteIntent } from "./write-intent.ts";

/**
 * The part of a transaction that each participant certifies: the writes, and under serializable also the
 * reads.
 */
export async function shardTransactions(attempt: CommitAttempt): Promise<Map<number, ShardTransaction>> {
  const { tx } = attempt;
  const { clock, shards } = tx.host;
  const keys = tx.followKeys();
  const placement = keys ?? shards.placement;
  const isSerializable = tx.isolation === "serializable";
  const byShard = new Map<number, WriteIntent[]>();
  for (const shard of isSerializable ? tx.reads.shards() : []) byShard.set(shard, []);
  const sent = guardsToSend(tx.guards, tx.usedLayouts);
  const guards = sent && Map.groupBy(sent, ({ key }) => placement.shardOf(key));
  if (guards !== undefined) for (const shard of guards.keys()) byShard.set(shard, []);
  for (const intent of tx.writes.entries) {
    const shard = placement.shardOf(intent.key);
    const intents = byShard.get(shard);
    if (intents === undefined) byShard.set(shard, [intent]);
    else intents.push(intent);
  }
  const proposed = clock.next();
  // A transaction that has read nothing can take its snapshot now.
  const snapshot =
    tx.snapshot ?? (tx.isolation === "read-committed" && tx.reads.requests > 0 ? tx.observed : proposed);
  const writesByShard = new Map<number, Write[]>();
  for (const [shard, intents] of byShard) {
    // A shard of 0.5.0 needs `SERVING_VERSION` also for a part that has only reads.
    const learning = learnVersion(tx.host, shard);
    if (learning !== undefined) await tx.waitFor(shard, learning);
    const made = intents.map((intent) => {
      const write = toWrite(attempt, intent, shard);
      return intent.policy.onConflict === "append" ? andThen(write, withOwnMergeKey) : write;
    });
    const writes = made.some((write) => write instanceof Promise)
      ? await Promise.all(made)
      : (made as Write[]);
    if (writes.length > 1) writes.sort((a, b) => byCodeUnits(a.key, b.key));
    writesByShard.set(shard, writes);
  }
  // Reads that were in flight, such as prefetches, may have been answered meanwhile. They raise `observed`
  // and can bring a newer key map, so all parts are taken from the transaction in one synchronous step.
  if (tx.followKeys() !== keys) return shardTransactions(attempt);
  const requests = new Map<number, ShardTransaction>();
  for (const [shard, intents] of byShard) {
    const writes = writesByShard.get(shard)!;
    const request: ShardTransaction = {
      isolation: tx.isolation,
      snapshot,
      proposed,
      observed: tx.observed,
      reads: isSerializable ? tx.reads.readsOf(shard) : [],
      ranges: isSerializable ? tx.reads.rangesOf(shard) : [],
      rows: isSerializable ? tx.reads.rowsOf(shard) : undefined,
      writes,
      readBack: intents.some(isReadBack)
        ? intents
            .filter(isReadBack)
            .map(({ key }) => key)
            .sort()
        : [],
      epoch: keys?.epochOf(shard),
      supportsTables: true,
      declaresKeys: (declaresKeys(shards, shard) && writes.length > 0) || undefined,
    };
    requests.set(shard, guards?.has(shard) ? { ...request, guards: guards.get(shard) } : request);
  }
  return requests;
}

const isReadBack = (write: WriteIntent): boolean => write.isReadBack;

/** Most writes need no request to a shard, and then no promise. An error is a rejection in either case. */
function toWrite(attempt: CommitAttempt, write: WriteIntent, shard: number): MaybePromise<Write> {
  const { intent } = write;
  try {
    if (intent.kind === "ensure") return withBaseline(attempt, write, intent, shard);
    if (intent.kind !== "merge") return toWholeWrite(attempt, write, applyIntent(intent, undefined), shard);
    return toMergeWrite(attempt, write, shard);
  } catch (error) {
    return Promise.reject(error);
  }
}

function toWholeWrite(
  attempt: CommitAttempt,
  write: WriteIntent,
  value: StoredValue | undefined,
  shard: number,
): MaybePromise<Write> {
  const { tx } = attempt;
  if (value === undefined || write.ownsDefinition !== true)
    return withBaseline(attempt, write, toPut(value), shard);
  // The transaction has deleted the key or changed its definition before.
  const own = definitionOf(value);
  // The value must not replace columns or indexes that the transaction has not seen.
  const basis = write.basis === "unread" ? tx.tables.metadataVersion(write.key) : write.basis;
  const based =
    write.inheritsDefinition === true
      ? failing({ ...write, basis })
      : isResolvable(write)
        ? write
        : failing(write);
  const definition = own === undefined ? "" : encodeDefinition(own);
  return andThen(withBaseline(attempt, based, toPut(value), shard), (put) => ({ ...put, definition }));
}

function toMergeWrite(attempt: CommitAttempt, given: WriteIntent, shard: number): MaybePromise<Write> {
  const { tx } = attempt;
  const { intent, key, basis } = given;
  const step = rowStepOf(given);
  if (step instanceof ClientRows && given.isEnsured !== true && attempt.sendsPartialRecords) {
    const operation = toPartialOperation(given, step, tx.tables.known(key));
    if (operation !== undefined) return writeOf(given, operation, undefined);
  }
  const first = step ?? stepsOf(intent)[0]!;
  const sent = withNulls(tx, first);
  const columns = newTableColumns(tx, key, first, sent);
  if (step !== undefined && given.isEnsured !== true) {
    // Rows that were read have their own baselines, so the basis of the whole write does not apply.
    const hasOwnBaselines = step === onlyRowsOf(intent) && typeof basis === "number";
    return andThen(hasOwnBaselines ? undefined : baselineOf(attempt, given, shard), (baseline) => {
      const isLarge = sent instanceof ClientRows && sent.rows.length > STEP_ROWS;
      return andThen(isLarge ? inSlices(tx.host.runtime, encodingGroups(sent)) : undefined, (encoded) => {
        const operation = toRowsOperation(given, sent as typeof step, baseline, encoded);
        return writeOf(given, columns ? { ...operation, columns } : operation, undefined);
      });
    });
  }
  // The policies of single rows resolve no conflict of an `ensure`, or of other rows.
  const replacesAll = () =>
    given.isEnsured !== true && onlyRowsOf(intent)?.rows.every(({ onConflict }) => onConflict === "replace");
  const write = (step === undefined || replacesAll()) && isResolvable(given) ? given : failing(given);
  const isWhole = given.isEnsured === true && given.uploaded === undefined;
  const steps = stepsOf(intent).map((each, i) => (i === 0 ? sent : withNulls(tx, each)));
  const operation = toMerge(steps, isWhole, columns);
  if (operation !== undefined) return withBaseline(attempt, write, operation, shard);
  // This reads the key, on which the baseline then depends.
  const based = basis === "unread" ? { ...write, basis: undefined } : write;
  // The value has all rows that were read, which must not replace the changes of another transaction.
  const mayReplace = write.policy.onConflict === "replace" || write.policy.onConflict === "append";
  return tx
    .applied(intent, key, true)
    .then((value) => toWholeWrite(attempt, mayReplace ? failing(based) : based, value, shard));
}

function failing(write: WriteIntent): WriteIntent {
  return { ...write, policy: failOnConflict(write.policy) };
}

function withBaseline(
  attempt: CommitAttempt,
  write: WriteIntent,
  operation: KeyOperation,
  shard: number,
): MaybePromise<Write> {
  const { tx } = attempt;
  return andThen(write.expected ?? baselineOf(attempt, write, shard), (baseline) => {
    const mayHaveSeenChange = typeof baseline === "number" && tx.reads.rows.hasReadAfter(write.key, baseline);
    const isStrict = mayHaveSeenChange && altersWrite(write.policy, operation.kind);
    return writeOf(isStrict ? failing(write) : write, operation, baseline);
  });
}

/** TX-44: a put that names no key column is merged by the table's own key, if `append` resolves it. */
function withOwnMergeKey(write: Write): Write {
  const { baseline, mergeBy, operation } = write;
  if (operation.kind !== "put" || baseline === undefined || mergeBy?.isRequired !== false) return write;
  return { ...write, mergeBy: { ...mergeBy, isDefaultKey: true } };
}

/** One resolution applies to the whole key. It must not drop an `insert`, an `ensure` or a definition. */
export function isResolvable({ intent, isEnsured, ownsDefinition, policy }: WriteIntent): boolean {
  if (intent.kind !== "merge") {
    const keepsOnlyRows = policy.onConflict === "append" || typeof policy.onConflict === "function";
    return !(keepsOnlyRows && ownsDefinition === true && intent.kind === "put" && definitionOf(intent.value));
  }
  if (isEnsured === true && policy.onConflict === "ignore") return false;
  const mayDrop = policy.onConflict === "ignore" || typeof policy.onConflict === "function";
  return !intent.hasInserts && !(mayDrop && ownsDefinition === true);
}

function writeOf({ key, policy, expected }: WriteIntent, operation: KeyOperation, baseline: Baseline): Write {
  const { onConflict, keyColumn, isKeyColumnRequired } = policy;
  return {
    key,
    operation,
    onConflict: namedResolution(onConflict),
    baseline,
    mergeBy: keyColumn === undefined ? undefined : { keyColumn, isRequired: isKeyColumnRequired },
    isConditional: expected !== undefined,
  };
}

/**
 * The version that a write replaces (TX-25): the one that the transaction read, or the one at its snapshot.
 * Under read committed, a write of a key that was not read replaces whichever version is current. At the
 * other levels, a transaction that has read nothing can be ordered right before its commit, so that it
 * replaces the version of that moment. Resolutions other than `fail` and `replace` need the version itself,
 * so the shard is queried.
 */
function baselineOf(attempt: CommitAttempt, write: WriteIntent, shard: number): Baseline | Promise<Baseline> {
  const { tx } = attempt;
  const { key, intent, policy } = write;
  const basis = write.basis ?? tx.reads.basisOf(shard, key);
  if (typeof basis === "number") return basis;
  if (attempt.isAtSnapshot) return "snapshot";
  if (basis === "not found") return identityOfAbsence(tx, key);
  const isMerged = intent.kind === "merge" && intent.onlyRows === undefined;
  if (isMerged || tx.isolation === "read-committed") return undefined;
  const isIndifferent = policy.onConflict === "fail" || policy.onConflict === "replace";
  return isIndifferent ? undefined : newestIdentity(tx, key);
}

/**
 * The baseline of a key that a scan did not find. The scan does not show whether the key was deleted or never
 * written, so the shard is queried. A key that exists by now conflicts with any baseline but its own.
 */
async function identityOfAbsence(tx: ClusterState, key: string): Promise<Baseline> {
  const { version, value } = await readNewest(tx, key);
  return value === undefined ? version : BEFORE_ANY;
}

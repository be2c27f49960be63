/** Adds a transaction's writes of whole keys to its write set. The store changes only when it commits. */

import { replaceRows } from "../engine/draft.ts";
import type { Value } from "../engine/value.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import {
  ANY_COMMIT,
  type Expectation,
  versionMismatch,
  WriteEntry,
  type WriteOperation,
} from "../isolation/write-set.ts";
import { baselineRestorer, hasUncertainBaselines, lastReadOf, mayHaveSeenChange } from "./baselines.ts";
import { altersWrite, type ConflictPolicy, type Entry, failOnConflict } from "./conflict-policy.ts";
import { MergeOperation, OwnValue } from "./merge-operation.ts";
import { mergePolicy } from "./options.ts";
import { definingValue, noteRefusal, readCommitted, timestampOf } from "./reads.ts";
import { versionAfterSteps } from "./step-versions.ts";
import type { WriteOptions } from "./transaction-context.ts";
import { BufferedRows, type TransactionState } from "./transaction-state.ts";

export const ENSURE = { kind: "ensure" } as const;
const DELETE = { kind: "delete" } as const;

/** Replaces the value of a key, or deletes it. A declared table keeps its definition (TB-2). */
export function put(
  state: TransactionState,
  key: string,
  given: Value | undefined,
  options: WriteOptions | undefined,
): void {
  const former = state.entry(key);
  const policy = options === undefined ? state.policy : mergePolicy(state.policy, options);
  const expected =
    options === undefined ? former?.expected : (expect(state, key, options) ?? former?.expected);
  const value = given !== undefined && state.host.hasDefinitions ? withDefinition(state, key, given) : given;
  const operation = value === undefined ? DELETE : ({ kind: "put", value } as const);
  // An expected version has just been read, so it replaces the baseline of an earlier write.
  const baseline = wholeBaseline(state, key, expected === former?.expected ? former : undefined);
  const isStrict = mayLoseWrite(state, key, operation, policy, baseline);
  const entry: Entry = new WriteEntry(key, operation, expected, isStrict ? failOnConflict(policy) : policy);
  entry.baseline = baseline;
  setEntry(state, entry, former, false);
}

function withDefinition(state: TransactionState, key: string, given: Value): Value {
  try {
    return replaceRows(definingValue(state, key), given, key);
  } catch (error) {
    throw noteRefusal(state, key, error);
  }
}

/** Protects a key from changes by other transactions. A key that this one replaces is protected already. */
export function ensure(state: TransactionState, key: string): void {
  const { writes } = state;
  const former = state.entry(key);
  if (former !== undefined && (former.isEnsured || replacesValue(former))) return;
  // A change of the definition alone conflicts with nothing, so it has no policy or baseline to keep.
  if (former === undefined || stepsOf(former)?.isDefinitionOnly === true) {
    readToProtect(state, key);
    const entry: Entry = new WriteEntry(key, former?.operation ?? ENSURE, undefined, state.policy);
    entry.isEnsured = true;
    if (former === undefined) writes.set(entry);
    else setEntry(state, entry, former, true);
  } else {
    // Under read committed, a write of rows that were not read has left the table without a baseline.
    const { baseline } = former;
    if (state.active.isReadCommitted) readToProtect(state, key);
    if (baseline === ANY_COMMIT) former.baseline = lastReadOf(state, key);
    former.isEnsured = true;
    if (writes.savepoints > 0) writes.onRollback(() => Object.assign(former, { isEnsured: false, baseline }));
  }
}

/** Under read committed, the protection begins at the baseline that a write of the key would have. */
function readToProtect(state: TransactionState, key: string): void {
  const restoreBaseline = baselineRestorer(state, key);
  readCommitted(state, key);
  restoreBaseline();
}

function replacesValue({ operation: { kind } }: Entry): boolean {
  return kind === "put" || kind === "delete";
}

/** The steps that the transaction has added to a key. */
export function stepsOf(entry: Entry | undefined): MergeOperation | undefined {
  const operation = entry?.operation;
  if (operation instanceof BufferedRows) return new MergeOperation(entry!.key, operation);
  if (operation instanceof OwnValue) return operation.steps;
  return operation instanceof MergeOperation ? operation : undefined;
}

/** The value that the steps of a key apply to, if the transaction has written one. */
export function startOf(entry: Entry | undefined): Value | undefined {
  const operation = entry?.operation;
  if (operation instanceof OwnValue) return operation.start;
  return operation?.kind === "put" ? operation.value : undefined;
}

/**
 * Replaces the operation of a key by one that continues it.
 *
 * @param replacesRows false if it only adds rows, which keep the baseline of the write that they join
 */
export function continueWrite(
  state: TransactionState,
  key: string,
  operation: WriteOperation<Value>,
  policy: ConflictPolicy,
  replacesRows: boolean,
): Entry {
  const former = state.entry(key);
  const needsBaseline = operation.kind !== "rows" && (replacesRows || former?.operation.kind === "rows");
  const baseline = needsBaseline ? wholeBaseline(state, key, former) : former?.baseline;
  // In a write of the whole key, one resolution applies to all rows, and none may apply to an `insert`.
  const isStrict =
    operation instanceof MergeOperation &&
    policy.onConflict !== "fail" &&
    (operation.hasInserts || policiesOf(former).some((each) => operation.mixesPolicies(each, policy)));
  const entry: Entry = new WriteEntry(
    key,
    operation,
    former?.expected,
    isStrict || mayLoseWrite(state, key, operation, policy, baseline) ? failOnConflict(policy) : policy,
  );
  entry.baseline = baseline;
  setEntry(state, entry, former, former?.operation.kind !== "ensure");
  return entry;
}

/** Whether the policy would drop or merge a write for a change that the program may have seen (RW-11). */
function mayLoseWrite(
  state: TransactionState,
  key: string,
  { kind }: WriteOperation<Value>,
  policy: ConflictPolicy,
  baseline: CommitTimestamp | undefined,
): boolean {
  if (baseline === undefined || !altersWrite(policy, kind)) return false;
  return mayHaveSeenChange(state, key, baseline) || hasUncertainBaselines(state, key);
}

/** The policies under which a write adds or changes rows of the committed value. */
function policiesOf(entry: Entry | undefined): readonly Pick<ConflictPolicy, "onConflict">[] {
  const operation = entry?.operation;
  if (operation instanceof BufferedRows) return operation.rows;
  return operation instanceof MergeOperation && !operation.isDefinitionOnly ? [entry!.policy] : [];
}

function setEntry(
  state: TransactionState,
  entry: Entry,
  former: Entry | undefined,
  isContinued: boolean,
): void {
  if (former?.isReadBack === true) entry.isReadBack = true;
  if (former?.ownsDefinition === true || entry.operation.kind === "delete") entry.ownsDefinition = true;
  if (former?.isEnsured === true) entry.isEnsured = !replacesValue(entry);
  if (entry.operation.kind === "put") {
    if (former !== undefined && replacesValue(former)) entry.inheritsFrom = former.inheritsFrom;
    else entry.inheritsFrom = state.host.hasDefinitions ? state.visible(entry.key)?.value : undefined;
  }
  if (former !== undefined && state.active.level === "serializable")
    entry.basis = basisAfter(state, former, isContinued);
  if (entry.operation.kind !== "rows") state.hasWholeWrites = true;
  state.writes.set(entry, isContinued);
}

/** RW-23. The writes after a put or a deletion no longer meet the committed value. */
function basisAfter(state: TransactionState, former: Entry, isContinued: boolean): Entry["basis"] {
  const { key, basis, operation } = former;
  if (basis?.earlier !== undefined || operation.kind === "delete" || operation.kind === "ensure")
    return basis;
  const seen = state.visible(key)?.value;
  if (operation.kind === "put") return former.inheritsFrom === null ? basis : { seen, earlier: "put" };
  return { seen, earlier: isContinued ? undefined : stepsOf(former) };
}

/**
 * Under read committed, the newest commit that a write which replaces rows of the whole value may follow. It
 * is fixed by the first such write after a read, since later reads do not change what was written (RW-11).
 * Undefined at other levels.
 */
function wholeBaseline(
  state: TransactionState,
  key: string,
  former: Entry | undefined,
): CommitTimestamp | undefined {
  if (!state.active.isReadCommitted) return undefined;
  const { baseline = ANY_COMMIT, operation } = former ?? {};
  if (baseline !== ANY_COMMIT) return baseline;
  let read: number = lastReadOf(state, key);
  const rows = operation instanceof BufferedRows ? operation.rows : [];
  for (const { baselines } of rows) read = Math.min(read, baselines!.row);
  return read as CommitTimestamp;
}

/** Checks `ifVersion` or `ifAbsent` against the visible version. The commit checks the expectation again. */
function expect(state: TransactionState, key: string, options: WriteOptions): Expectation | undefined {
  const { ifVersion, ifAbsent } = options;
  if (ifAbsent !== true && ifVersion === undefined) return undefined;
  // A program that catches the mismatch has not seen the value, so its baseline must not move (RW-11).
  const timestamp = timestampOf(state, readCommitted(state, key, true));
  const found = versionAfterSteps(state.writes, key, timestamp);
  // As in a shard, the version 0 stands for an absent key.
  if (found !== (ifVersion || undefined)) throw versionMismatch(key, ifVersion, found);
  if (state.active.isReadCommitted) state.host.manager.reads.noteReadTime(state.active, key, false);
  return timestamp === undefined ? { kind: "absent" } : { kind: "version", timestamp };
}

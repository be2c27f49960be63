/**
 * A simple, slow model of the store. It keeps the contents after each commit as plain maps, and the writes of
 * each open transaction. It predicts every value that a transaction reads, every write-write conflict, and
 * the contents after each commit.
 */
import type { Policy, Setup } from "./action.ts";
import { KEYS } from "./action.ts";

export interface Row {
  readonly id: number;
  readonly value: number;
}
export type Rows = readonly Row[] | undefined;
type Contents = ReadonlyMap<string, readonly Row[]>;

/** A transaction's pending write to a key. */
interface Entry {
  readonly kind: "put" | "delete" | "merge" | "ensure";
  /** Computes the result from the committed rows. A put or a delete ignores them. */
  readonly apply: (base: Rows) => Rows;
  readonly expected: number | "absent" | undefined;
  /** For a put or a delete under read committed: the baseline at the time of the write. */
  readonly baseline: number | undefined;
  /** Whether `ensure` accompanies a merge. */
  readonly isEnsured?: boolean;
  /** Whether the key was read after the baseline. */
  isUncertain?: boolean;
  /** Whether a function stands for the policy. It is called for each conflict. */
  readonly hasResolver?: boolean;
  /** The entry that an append, an upsert or an `ensure` builds on. A read of this one reads that back too. */
  readonly continued?: Entry | undefined;
  isReadBack: boolean;
  /** Whether a put or a delete has replaced an append or an upsert. */
  hasDiscarded?: boolean;
}

export interface Read {
  readonly timestamp: number;
  /** A scan did not find the key: only an insert changes its result. */
  readonly isMiss: boolean;
}

interface Savepoint {
  readonly ownReads: number;
  /** Undefined: the beginning of a nested transaction. */
  readonly name: string | undefined;
  readonly entries: ReadonlyMap<string, Entry>;
}

export class ModelStore {
  /** The contents as of each commit. */
  readonly commits: Contents[] = [new Map()];
  /** The commits that changed each key, the first being 0. */
  readonly versions = new Map<string, number[]>(KEYS.map((key) => [key, [0]]));
  /**
   * A commit that only protects is ordered between two timestamps. It conflicts with the transactions begun
   * before it.
   */
  readonly ensured = new Map<string, { at: number; begun: number }>();
  begun = 0;

  get last(): number {
    return this.commits.length - 1;
  }

  /** The last commit up to `timestamp` that changed `key`. */
  versionAt(key: string, timestamp: number): number {
    return this.versions.get(key)!.findLast((version) => version <= timestamp)!;
  }

  rowsAt(key: string, timestamp: number): Rows {
    return this.commits[timestamp]!.get(key);
  }

  touchedAt(key: string, sequence: number): number {
    const { at = 0, begun = 0 } = this.ensured.get(key) ?? {};
    return Math.max(this.versionAt(key, this.last), sequence <= begun ? at : 0);
  }
}

/** The model's prediction for a commit: the reasons to reject it, or the writes that it installs. */
export interface Prediction {
  readonly refusals: ReadonlySet<"KHONSU_WRITE_CONFLICT" | "KHONSU_VERSION_MISMATCH">;
  /** Whether a write conflict is right too, since the new value might refuse a discarded write (RW-23). */
  readonly mayConflict: boolean;
  readonly installs: ReadonlyMap<string, Rows>;
  readonly ignored: readonly string[];
}

export class ModelTransaction {
  readonly setup: Setup;
  readonly snapshot: number;
  readonly reads = new Map<string, Read>();
  readonly #sequence: number;
  readonly #store: ModelStore;
  readonly #lastReadAt = new Map<string, number>();
  /** The keys whose baseline is older than their last read. No policy may drop or merge a later write. */
  readonly #restored = new Set<string>();
  /** The baselines before the reads of own merges, which a rollback restores (RW-11). */
  readonly #beforeOwnReads: [key: string, baseline: number][] = [];
  #entries = new Map<string, Entry>();
  #savepoints: Savepoint[] = [];

  constructor(store: ModelStore, setup: Setup) {
    this.#store = store;
    this.#sequence = ++store.begun;
    this.setup = setup;
    this.snapshot = store.last;
  }

  read(key: string): Rows {
    const entry = this.#own(key);
    if (entry === undefined) return this.#readCommitted(key);
    for (let each: Entry | undefined = entry; each !== undefined; each = each.continued)
      each.isReadBack = true;
    if (entry.kind === "merge") this.#beforeOwnReads.push([key, this.#baseline(key)]);
    return entry.apply(entry.kind === "merge" ? this.#readCommitted(key) : undefined);
  }

  version(key: string): number | undefined {
    return this.#readCommitted(key) === undefined ? undefined : this.#store.versionAt(key, this.#now);
  }

  /** The keys that a scan returns, with the rows of each. */
  scan(from: string, to: string, isReverse: boolean, wanted: number): [string, readonly Row[]][] {
    const found: [string, readonly Row[]][] = [];
    const keys = KEYS.filter((key) => key >= from && key < to);
    if (isReverse) keys.reverse();
    const missed: string[] = [];
    for (const key of keys) {
      if (found.length === wanted) return found;
      const isCommittedRead = this.#own(key) === undefined;
      const rows = isCommittedRead ? this.#store.rowsAt(key, this.#now) : this.read(key);
      if (rows === undefined) {
        if (isCommittedRead) missed.push(key);
        continue;
      }
      if (isCommittedRead) this.#readCommitted(key);
      found.push([key, rows]);
      for (const each of missed.splice(0)) this.#miss(each);
    }
    if (found.length < wanted) for (const each of missed) this.#miss(each);
    return found;
  }

  put(key: string, rows: Rows, expected?: number | "absent"): void {
    const former = this.#entries.get(key);
    const { baseline = Infinity } = former ?? {};
    const isNewlyRead = baseline === Infinity || expected !== undefined;
    this.#set(key, {
      kind: rows === undefined ? "delete" : "put",
      apply: () => rows,
      expected: expected ?? former?.expected,
      baseline: isNewlyRead ? this.#baseline(key) : baseline,
      isReadBack: false,
    });
  }

  /** Adds rows, or updates those with the same id. */
  merge(key: string, rows: readonly Row[], isUpsert: boolean): void {
    const former = this.#entries.get(key);
    const merge = (base: Rows) => (isUpsert ? upserted(base, rows) : [...(base ?? []), ...rows]);
    const expected = former?.expected;
    if (former?.kind === "put" || former?.kind === "delete") {
      const merged = merge(former.apply(undefined));
      const baseline = isUpsert && former.baseline === Infinity ? this.#baseline(key) : former.baseline;
      this.#set(key, {
        kind: "put",
        apply: () => merged,
        hasResolver: isUpsert,
        continued: former,
        expected,
        baseline,
        isReadBack: false,
      });
    } else {
      const apply = (base: Rows) => merge(former === undefined ? base : former.apply(base));
      // RW-11: an upsert is based on the reads before it, as a put is. An append replaces nothing.
      const isNewlyRead = isUpsert && (former?.baseline ?? Infinity) === Infinity;
      const baseline = isNewlyRead ? this.#baseline(key) : former?.baseline;
      const isEnsured = former?.kind === "ensure" || former?.isEnsured === true;
      this.#set(key, {
        kind: "merge",
        apply,
        expected,
        baseline,
        isEnsured,
        hasResolver: isUpsert,
        continued: this.#own(key),
        isReadBack: false,
      });
    }
  }

  ensure(key: string): void {
    const former = this.#entries.get(key);
    if (former !== undefined && (former.kind !== "merge" || former.isEnsured)) return;
    // It returns nothing, so an earlier read stays the baseline (RW-11).
    const earlier = this.#baseline(key);
    if (former === undefined || this.setup.level === "read-committed") this.#readCommitted(key);
    this.#restore(key, earlier);
    if (former !== undefined) {
      const baseline = former.baseline === Infinity ? this.#baseline(key) : former.baseline;
      this.#set(key, { ...former, baseline, isEnsured: true, continued: former });
      return;
    }
    const apply = (base: Rows) => base;
    this.#set(key, { kind: "ensure", apply, expected: undefined, baseline: undefined, isReadBack: false });
  }

  savepoint(name: string | undefined): void {
    this.#savepoints.push({ name, entries: new Map(this.#entries), ownReads: this.#beforeOwnReads.length });
  }

  /** Whether there is such a savepoint. */
  rollbackTo(name: string | undefined): boolean {
    const index = this.#find(name);
    if (index < 0) return false;
    const { entries, ownReads } = this.#savepoints[index]!;
    this.#entries = new Map(entries);
    for (const [key, baseline] of this.#beforeOwnReads.splice(ownReads)) this.#restore(key, baseline);
    this.#savepoints.length = index + 1;
    return true;
  }

  release(name: string | undefined): boolean {
    const index = this.#find(name);
    if (index < 0) return false;
    this.#savepoints.length = index;
    return true;
  }

  predictCommit(): Prediction {
    const refusals = new Set<"KHONSU_WRITE_CONFLICT" | "KHONSU_VERSION_MISMATCH">();
    const installs = new Map<string, Rows>();
    const ignored: string[] = [];
    const store = this.#store;
    let mayConflict = false;
    for (const [key, entry] of this.#entries) {
      const base = store.rowsAt(key, store.last);
      if (!isExpected(entry.expected, base, store.versionAt(key, store.last))) {
        refusals.add("KHONSU_VERSION_MISMATCH");
      }
      const isConflict = store.touchedAt(key, this.#sequence) > (entry.baseline ?? this.#baseline(key));
      if (!isConflict) {
        if (entry.kind !== "ensure") installs.set(key, entry.apply(base));
        continue;
      }
      const isObserved = entry.isReadBack && this.setup.level === "serializable";
      const outcome =
        entry.kind === "ensure" || isObserved ? "abort" : resolve(this.setup.policy, entry, base);
      if (outcome === "abort") refusals.add("KHONSU_WRITE_CONFLICT");
      else if (outcome === "drop") ignored.push(key);
      else {
        installs.set(key, outcome.rows);
        mayConflict ||=
          entry.hasDiscarded === true && this.setup.level === "serializable" && base !== undefined;
      }
    }
    return { refusals, mayConflict, installs, ignored };
  }

  /** Applies the commit. */
  commit({ installs }: Prediction): void {
    const store = this.#store;
    if (installs.size > 0) {
      const contents = new Map(store.commits[store.last]);
      const timestamp = store.commits.length;
      for (const [key, rows] of installs) {
        if (rows === undefined) contents.delete(key);
        else contents.set(key, rows);
        store.versions.get(key)!.push(timestamp);
      }
      store.commits.push(contents);
    }
    const ensured = { at: store.last + (installs.size > 0 ? 0 : 0.5), begun: store.begun };
    for (const [key, { kind }] of this.#entries) if (kind === "ensure") store.ensured.set(key, ensured);
  }

  /** The latest commit that the transaction sees. */
  get #now(): number {
    return this.setup.level === "read-committed" ? this.#store.last : this.snapshot;
  }

  /** The entry of a key that the transaction has written. */
  #own(key: string): Entry | undefined {
    const entry = this.#entries.get(key);
    return entry?.kind === "ensure" ? undefined : entry;
  }

  #set(key: string, entry: Entry): void {
    const former = this.#entries.get(key);
    if (former?.isReadBack === true) entry.isReadBack = true;
    entry.hasDiscarded =
      former?.hasDiscarded === true || (former?.kind === "merge" && entry.kind !== "merge");
    entry.isUncertain ??= !entry.hasResolver && entry.baseline !== undefined && this.#restored.has(key);
    this.#entries.set(key, entry);
  }

  #restore(key: string, baseline: number): void {
    if (this.#baseline(key) <= baseline) return;
    this.#lastReadAt.set(key, baseline);
    this.#restored.add(key);
  }

  #readCommitted(key: string): Rows {
    this.#note(key, false);
    return this.#store.rowsAt(key, this.#now);
  }

  #miss(key: string): void {
    this.#note(key, true);
  }

  #note(key: string, isMiss: boolean): void {
    this.#lastReadAt.set(key, this.#now);
    const timestamp = this.#store.versionAt(key, this.#now);
    const former = this.reads.get(key);
    if (former === undefined || (former.isMiss && !isMiss)) this.reads.set(key, { timestamp, isMiss });
  }

  #baseline(key: string): number {
    const unread = this.setup.level === "read-committed" ? Infinity : this.snapshot;
    return this.#lastReadAt.get(key) ?? unread;
  }

  #find(name: string | undefined): number {
    for (let i = this.#savepoints.length - 1; i >= 0; i--) {
      const savepoint = this.#savepoints[i]!;
      if (savepoint.name === name) return i;
      if (savepoint.name === undefined) return -1;
    }
    return -1;
  }
}

function isExpected(expected: number | "absent" | undefined, base: Rows, version: number): boolean {
  if (expected === undefined) return true;
  return expected === "absent" ? base === undefined : base !== undefined && version === expected;
}

type Resolved = "abort" | "drop" | { readonly rows: Rows };

function resolve(
  policy: Policy,
  { kind, apply, hasResolver, isEnsured, isUncertain }: Entry,
  base: Rows,
): Resolved {
  if (policy === "fail") return "abort";
  if (policy === "ignore") return (isEnsured && !hasResolver) || isUncertain ? "abort" : "drop";
  if (policy === "function") return resolverResponse(kind, base) ?? { rows: apply(undefined) };
  if (policy === "replace" || kind === "merge") return { rows: apply(base) };
  return kind === "delete" || isUncertain ? "abort" : { rows: upserted(base, apply(undefined)!) };
}

/** The rule of the resolver function that histories use: undefined if the transaction's own rows win. */
export function resolverResponse(kind: Entry["kind"], committed: unknown): "drop" | "abort" | undefined {
  if (kind === "delete") return "drop";
  return committed === undefined ? "abort" : undefined;
}

function upserted(base: Rows, rows: readonly Row[]): readonly Row[] {
  const merged = [...(base ?? [])];
  for (const row of rows) {
    const at = merged.findIndex(({ id }) => id === row.id);
    if (at < 0) merged.push(row);
    else merged[at] = row;
  }
  return merged;
}

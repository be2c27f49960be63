/**
 * The writes of a transaction, which its commit will install: one entry for each key. A second write of a key
 * replaces the entry and remembers the old one, so that a savepoint is a position in the list of replaced
 * entries. A small set is an array that is searched linearly.
 */
import { appended, NONE } from "./growing-list.ts";
import type { CommitTimestamp } from "./timestamp.ts";
import type { Version } from "./version-chain.ts";

/** A change to a key's value. */
export type Operation<V> =
  | { readonly kind: "put"; readonly value: V }
  | { readonly kind: "delete" }
  /** Computes the value from the value committed at that moment, so it applies on top of any other write. */
  | { readonly kind: "merge"; readonly merge: (base: V | undefined) => V | undefined }
  /** Protects the key: it conflicts as a write does, and changes nothing. */
  | { readonly kind: "ensure" }
  /** Changes rows of a table. The names of the rows conflict, and not the key. */
  | { readonly kind: "rows"; readonly merge: (base: V | undefined) => V | undefined }
  /** Writes the name of a row. */
  | { readonly kind: "touch"; readonly isDeletion: boolean }
  /** Writes `any` of a table, if the entry that changes the whole table is installed (RW-5). */
  | { readonly kind: "touch any"; readonly whole: { readonly isDropped: boolean } }
  /** Conflicts with writes of the key, but is not itself a write (RW-4). */
  | { readonly kind: "guard" };

/** Whether the operation writes a name. A name never has a value, so ranges treat each write as an insert. */
export function isTouch({ kind }: Pick<Operation<unknown>, "kind">): boolean {
  return kind === "touch" || kind === "touch any";
}

/** The version that the key must have at the commit (compare-and-set). */
export type Expectation =
  | { readonly kind: "version"; readonly timestamp: CommitTimestamp }
  | { readonly kind: "absent" };

export class WriteEntry<V, P> {
  readonly key: string;
  readonly operation: Operation<V>;
  readonly expected: Expectation | undefined;
  /** How a write-write conflict on this key is resolved. Only the `Resolver` interprets it. */
  readonly policy: P;
  /**
   * Under read committed, the newest commit of the key that the write may replace without a conflict. It is
   * set when the write is made, because later reads return the transaction's own value. Undefined: it follows
   * from the reads until the commit.
   */
  baseline: CommitTimestamp | undefined = undefined;
  /** Whether the transaction has read the key after it wrote it. */
  isReadBack = false;
  /** Whether the transaction has dropped or changed the table's definition, so that a put replaces it. */
  ownsDefinition = false;
  /** Set by validation: the old value, the new value, and the newest version of the key if it has a chain. */
  base: V | undefined = undefined;
  result: V | undefined = undefined;
  replaced: Version<V> | undefined = undefined;
  /** Set by validation: whether `result` was computed from `base`. */
  isDerived = false;
  /**
   * Set by validation: whether there is nothing to install, after an `ensure` or because a resolution dropped
   * the write.
   */
  isDropped = false;
  /** Set by validation: whether a resolution has dropped the write. */
  isIgnored = false;

  constructor(key: string, operation: Operation<V>, expected: Expectation | undefined, policy: P) {
    this.key = key;
    this.operation = operation;
    this.expected = expected;
    this.policy = policy;
  }
}

const SEARCHED_MAX = 8;

interface Replaced<V, P> {
  readonly index: number;
  readonly entry: WriteEntry<V, P> | undefined;
}

export class WriteSet<V, P> {
  /** In the order of the first write of each key. */
  entries: readonly WriteEntry<V, P>[] = NONE;
  #indexByKey: Map<string, number> | undefined = undefined;
  #replaced: Replaced<V, P>[] | undefined = undefined;
  /** The number of open savepoints. Without one, replaced entries are not remembered. */
  savepoints = 0;

  get(key: string): WriteEntry<V, P> | undefined {
    const index = this.#indexOf(key);
    return index < 0 ? undefined : this.entries[index];
  }

  set(entry: WriteEntry<V, P>): void {
    const index = this.#indexOf(entry.key);
    if (index >= 0) {
      this.#replaced?.push({ index, entry: this.entries[index] });
      (this.entries as WriteEntry<V, P>[])[index] = entry;
      return;
    }
    this.#replaced?.push({ index: this.entries.length, entry: undefined });
    this.#indexByKey?.set(entry.key, this.entries.length);
    this.entries = appended(this.entries, entry);
    if (this.#indexByKey === undefined && this.entries.length > SEARCHED_MAX) {
      this.#indexByKey = new Map(this.entries.map((each, at) => [each.key, at]));
    }
  }

  /** Opens a savepoint, and returns its mark for `rollbackTo`. `release` closes the savepoint. */
  savepoint(): number {
    this.savepoints++;
    this.#replaced ??= [];
    return this.#replaced.length;
  }

  /** Undoes all writes since `mark`. The savepoint stays open. */
  rollbackTo(mark: number): void {
    const entries = this.entries as WriteEntry<V, P>[];
    const replaced = this.#replaced ?? [];
    while (replaced.length > mark) {
      const { index, entry } = replaced.pop()!;
      if (entry !== undefined) {
        entries[index] = entry;
      } else {
        const removed = entries.pop()!;
        this.#indexByKey?.delete(removed.key);
      }
    }
  }

  release(): void {
    if (--this.savepoints === 0) this.#replaced = undefined;
  }

  #indexOf(key: string): number {
    if (this.#indexByKey !== undefined) return this.#indexByKey.get(key) ?? -1;
    const { entries } = this;
    for (let i = 0; i < entries.length; i++) if (entries[i]!.key === key) return i;
    return -1;
  }
}

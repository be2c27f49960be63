// The history of each key over all transactions: its writes, and the reads that saw writes of other
// transactions.
//
// - KH-1 A write is identified by its value. So elements of a list and values of a register should be written
//   once. A value that is written twice to a register does not show which write was read. In a list it makes
//   the history unusable, unless all its writers but one failed.
import { HistoryError } from "../../history/history-error.ts";
import type { History, Key, MicroOp, Value } from "../../history/operation.ts";

/**
 * The writes and reads of one list, in parallel arrays. A transaction's own appends are removed from its
 * reads.
 */
export class ListHistory {
  readonly kind = "list";
  readonly elements: Value[] = [];
  readonly appendedBy: number[] = [];
  /** Whether it was the last append of its transaction to this key. */
  readonly isLast: boolean[] = [];
  readonly appendOf = new Map<Value, number>();
  hasDelete = false;
  readonly readBy: number[] = [];
  readonly lists: (readonly Value[])[] = [];
  readonly isPredicate: boolean[] = [];
  /** Pairs of a read and an append that its transaction made afterwards. */
  readonly readThenAppend: (readonly [read: number, append: number])[] = [];
  /** Reads whose transaction had appended before. Without its own appends, they show what it found there. */
  readonly readAfterAppend: number[] = [];
  readonly key: Key;
  readonly number: number;

  constructor(key: Key, number: number) {
    this.key = key;
    this.number = number;
  }

  addRead(transaction: number, list: readonly Value[], isPredicate: boolean): number {
    this.readBy.push(transaction);
    this.isPredicate.push(isPredicate);
    return this.lists.push(list) - 1;
  }

  addAppend(transaction: number, element: Value, isFailed: boolean, history: History): void {
    const append = this.elements.length;
    const earlier = this.appendOf.get(element);
    if (earlier !== undefined && !isFailed) {
      const other = this.appendedBy[earlier]!;
      if (history[other]!.outcome !== "fail") {
        throw new HistoryError(
          `T${other} and T${transaction} both append ${JSON.stringify(element)} to ${JSON.stringify(this.key)}; elements of a list must be unique`,
        );
      }
    }
    if (earlier === undefined || !isFailed) this.appendOf.set(element, append);
    if (append > 0 && this.appendedBy[append - 1] === transaction) this.isLast[append - 1] = false;
    this.elements.push(element);
    this.appendedBy.push(transaction);
    this.isLast.push(true);
  }
}

/** Marks a value that was written to a register more than once. */
export const AMBIGUOUS = -2;

export class RegisterHistory {
  readonly kind = "register";
  /** The value of each write. A delete writes null. */
  readonly values: Value[] = [];
  readonly writtenBy: number[] = [];
  readonly isLast: boolean[] = [];
  /** The write of each value, or AMBIGUOUS. */
  readonly writeOf = new Map<Value, number>();
  readonly readBy: number[] = [];
  readonly readValues: Value[] = [];
  readonly isPredicate: boolean[] = [];
  /** Pairs of a read and the first write that its transaction made afterwards. */
  readonly readThenWrite: (readonly [read: number, write: number])[] = [];
  private cursor = 0;
  readonly key: Key;
  readonly number: number;
  readonly initial: Value;

  constructor(key: Key, number: number, initial: Value) {
    this.key = key;
    this.number = number;
    this.initial = initial;
  }

  addRead(transaction: number, value: Value, isPredicate: boolean): number {
    this.readBy.push(transaction);
    this.isPredicate.push(isPredicate);
    return this.readValues.push(value) - 1;
  }

  /** The first write of a transaction. Transactions must be requested in history order. */
  firstWriteOf(transaction: number): number {
    while (this.writtenBy[this.cursor]! < transaction) this.cursor++;
    return this.cursor;
  }

  addWrite(transaction: number, value: Value, isFailed: boolean, history: History): void {
    const write = this.values.length;
    const earlier = this.writeOf.get(value);
    // A read of the initial value could have seen this write or no write at all.
    if (value === this.initial) {
      if (!isFailed) this.writeOf.set(value, AMBIGUOUS);
    } else if (earlier === undefined) this.writeOf.set(value, write);
    else if (earlier === AMBIGUOUS || !isFailed) {
      const hasEarlierFailed = earlier !== AMBIGUOUS && history[this.writtenBy[earlier]!]!.outcome === "fail";
      this.writeOf.set(value, hasEarlierFailed ? write : AMBIGUOUS);
    }
    if (write > 0 && this.writtenBy[write - 1] === transaction) this.isLast[write - 1] = false;
    this.values.push(value);
    this.writtenBy.push(transaction);
    this.isLast.push(true);
  }
}

export type KeyHistory = ListHistory | RegisterHistory;

/** The keys of a history with all their writes. `reads.ts` adds the reads. */
export class KeyHistories {
  readonly byNumber: KeyHistory[] = [];
  private readonly byKey = new Map<Key, KeyHistory>();
  private readonly initial: Value;
  private sorted: string[] = [];
  private sortedKeyCount = -1;

  constructor(history: History, initial: Value) {
    this.initial = initial;
    for (let index = 0; index < history.length; index++) {
      const isFailed = history[index]!.outcome === "fail";
      for (const op of history[index]!.ops) {
        if (op[0] === "append") this.list(op[1], index).addAppend(index, op[2], isFailed, history);
      }
    }
    for (let index = 0; index < history.length; index++) {
      for (const op of history[index]!.ops) this.addRegisterWrite(op, index, history);
    }
  }

  list(key: Key, transaction: number): ListHistory {
    const found = this.byKey.get(key) ?? this.add(new ListHistory(key, this.byNumber.length));
    if (found.kind !== "list") throw mixed(key, transaction);
    return found;
  }

  register(key: Key, transaction: number): RegisterHistory {
    const found =
      this.byKey.get(key) ?? this.add(new RegisterHistory(key, this.byNumber.length, this.initial));
    if (found.kind !== "register") throw mixed(key, transaction);
    return found;
  }

  get(key: Key): KeyHistory | undefined {
    return this.byKey.get(key);
  }

  /** The keys that a scan of this range covers. */
  keysIn(range: Extract<MicroOp, readonly ["scan", ...unknown[]]>[1]): Iterable<Key> {
    if (!("prefix" in range) && range.from === undefined && range.to === undefined) return this.byKey.keys();
    if (this.sortedKeyCount !== this.byKey.size) {
      this.sortedKeyCount = this.byKey.size;
      this.sorted = [...this.byKey.keys()].filter((key) => typeof key === "string").sort();
    }
    return "prefix" in range
      ? within(this.sorted, range.prefix, (key) => key.startsWith(range.prefix))
      : within(this.sorted, range.from ?? "", (key) => range.to === undefined || key < range.to);
  }

  private add<K extends KeyHistory>(key: K): K {
    this.byKey.set(key.key, key);
    this.byNumber.push(key);
    return key;
  }

  /**
   * Runs after all appends are known, because only they show whether a deleted key was a list or a register.
   */
  private addRegisterWrite(op: MicroOp, index: number, history: History): void {
    const isFailed = history[index]!.outcome === "fail";
    const write = (key: Key, value: Value): void =>
      this.register(key, index).addWrite(index, value, isFailed, history);
    if (op[0] === "w") write(op[1], op[2]);
    else if (op[0] === "cas" && op[4] !== false) write(op[1], op[3]);
    else if (op[0] === "delete") {
      const known = this.byKey.get(op[1]);
      if (known?.kind === "list") known.hasDelete = true;
      else write(op[1], null);
    } else if (op[0] === "add" || op[0] === "remove" || op[0] === "contains") {
      throw new HistoryError(`T${index} works on a set; sets are judged for linearizability only`);
    }
  }
}

function mixed(key: Key, transaction: number): HistoryError {
  return new HistoryError(
    `T${transaction} uses ${JSON.stringify(key)} as a list and another as a register, or the reverse`,
  );
}

function* within(sorted: readonly string[], from: string, isIn: (key: string) => boolean): Generator<string> {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]! < from) low = middle + 1;
    else high = middle;
  }
  for (let at = low; at < sorted.length && isIn(sorted[at]!); at++) yield sorted[at]!;
}

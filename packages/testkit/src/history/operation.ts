// The types of a history: operations as the client saw them, from invocation to completion.
//
// An operation is one transaction. A single read, write or compare-and-set is a transaction with one
// micro-operation. docs/internals/spec/history-format.md describes the written form (HF-1 to HF-9).

/** A key of the store under test. Numbers and strings are different keys, so `1` is not `"1"`. */
export type Key = string | number;

/** A value or a list element. Values are compared by identity, and `null` stands for "absent". */
export type Value = string | number | boolean | null;

/**
 * `ok`: it took effect. `fail`: it certainly did not. `unknown`: it may have taken effect, or may still do
 * so.
 */
export type OperationStatus = "ok" | "fail" | "unknown";

/**
 * The keys that a scan covered: all string keys that begin with `prefix`, or all string keys in `[from, to)`
 * by UTF-16 code units. A missing end is open. An empty range covers every key of the store, including
 * numbers.
 */
export type ScanRange = { readonly prefix: string } | { readonly from?: string; readonly to?: string };

/**
 * The result of a read: a register's value, or the elements of a list or set. Undefined when it is unknown.
 */
export type Observed = Value | readonly Value[];

/**
 * One step of a transaction, in the order in which it was executed. The first item names the step:
 *
 * - `r key observed` read a register (value), list or set (elements); `null` is "absent"
 * - `w key value` write a register; `delete key` remove a register or a list
 * - `cas key expected value applied` compare and set; `applied` defaults to true
 * - `append key element` append to a list
 * - `add key element`, `remove key element`, `contains key element observed` on a set
 * - `scan range rows` every key found in the range, with what it held; keys not listed were absent
 */
export type MicroOp =
  | readonly ["r", Key, Observed?]
  | readonly ["w", Key, Value]
  | readonly ["cas", Key, Value, Value, boolean?]
  | readonly ["append", Key, Value]
  | readonly ["add", Key, Value]
  | readonly ["remove", Key, Value]
  | readonly ["contains", Key, Value, boolean?]
  | readonly ["delete", Key]
  | readonly ["scan", ScanRange, (readonly (readonly [Key, Observed])[])?];

/** One operation of a history. */
export interface Operation {
  /** The client that issued it, an integer of at least 0. A process has one operation in flight at a time. */
  readonly process: number;
  /** The time of its invocation, in any unit, on one clock for all processes. */
  readonly invoke: number;
  /**
   * The time when the client saw its completion, at least `invoke`. Missing or ignored when the outcome is
   * unknown.
   */
  readonly complete?: number;
  readonly outcome: OperationStatus;
  /** The steps that it executed. Reads of operations that are not `ok` count as unknown. */
  readonly ops: readonly MicroOp[];
}

/** Operations in any order. An operation is identified by its position. */
export type History = readonly Operation[];

// Generates abstract transactions for any store from a seed. They specify what to read and write, without the
// results.
//
// - WL-1 Equal options give equal transactions.
// - WL-2 Each value is written once, so that a read shows which write it saw
// (docs/internals/spec/history-format.md,
//   HF-8).
import type { Key, MicroOp } from "../history/operation.ts";
import { Prng } from "../simulator/prng.ts";
import { Zipf } from "./zipf.ts";

export interface WorkloadOptions {
  readonly seed: string | number;
  /** Lists with appended elements, or registers that are overwritten. Default `"list"`. */
  readonly kind?: "list" | "register";
  /** The number of keys in use at a time. Default 10. */
  readonly keys?: number;
  /**
   * After this many writes to a key a new one takes its place, so that lists stay short. Default 32 for
   * lists, never for registers.
   */
  readonly writesPerKey?: number;
  /** Contention: the exponent of the Zipf distribution over the keys. 0 is uniform. Default 0.5. */
  readonly skew?: number;
  /** The number of steps of a transaction. Default 1 to 4. */
  readonly length?: { readonly min: number; readonly max: number };
  /** The weights of the kinds of steps. Missing ones have weight 0. Default reads 1, writes 1. */
  readonly mix?: {
    readonly reads?: number;
    readonly writes?: number;
    /** Reads of a key that is never written. */
    readonly absentReads?: number;
    /** Scans of all keys. The history then has a read of every key, so use few scans or few keys. */
    readonly scans?: number;
    readonly deletes?: number;
  };
  /** Isolation levels of the store with their weights. Default `serializable` alone. */
  readonly isolation?: readonly (readonly [weight: number, level: string])[];
}

/** A transaction to execute. Its reads and scans have no results yet. */
export interface AbstractTransaction {
  readonly number: number;
  readonly isolation: string;
  readonly ops: readonly MicroOp[];
}

export type StepKind = "read" | "write" | "absent read" | "scan" | "delete";

/** The prefix of all keys of a workload, so that a scan covers exactly these. */
export const KEY_PREFIX = "k/";

export class Workload {
  private readonly random: Prng;
  private readonly kind: "list" | "register";
  private readonly length: { readonly min: number; readonly max: number };
  private readonly writesPerKey: number;
  private readonly steps: Readonly<Record<StepKind, () => MicroOp>>;
  private readonly mix: readonly (readonly [weight: number, kind: StepKind])[];
  private readonly isolation: readonly (readonly [number, string])[];
  private readonly ranks: Zipf;
  private readonly active: { key: Key; writes: number }[] = [];
  private keysMade = 0;
  private valuesMade = 0;
  private transactionsMade = 0;

  constructor(options: WorkloadOptions) {
    this.random = new Prng(options.seed);
    this.kind = options.kind ?? "list";
    this.length = options.length ?? { min: 1, max: 4 };
    this.writesPerKey = options.writesPerKey ?? (this.kind === "list" ? 32 : Number.POSITIVE_INFINITY);
    this.isolation = options.isolation ?? [[1, "serializable"]];
    this.ranks = new Zipf(options.keys ?? 10, options.skew ?? 0.5);
    for (let rank = 0; rank < (options.keys ?? 10); rank++) this.active.push(this.freshKey());
    const { reads, writes, absentReads, scans, deletes } = options.mix ?? { reads: 1, writes: 1 };
    this.steps = {
      read: () => ["r", this.pick().key],
      write: () => this.write(),
      "absent read": () => ["r", `${KEY_PREFIX}absent/${this.random.integer(0, 9)}`],
      scan: () => ["scan", { prefix: KEY_PREFIX }],
      delete: () => ["delete", this.pick().key],
    };
    this.mix = [
      [reads ?? 0, "read"],
      [writes ?? 0, "write"],
      [absentReads ?? 0, "absent read"],
      [scans ?? 0, "scan"],
      [deletes ?? 0, "delete"],
    ];
  }

  next(): AbstractTransaction {
    const length = this.random.integer(this.length.min, this.length.max);
    const ops = Array.from({ length }, () => this.step(this.random.weighted(this.mix)));
    return { number: this.transactionsMade++, isolation: this.random.weighted(this.isolation), ops };
  }

  /** A single step, for transactions with a shape of their own. */
  step(kind: StepKind): MicroOp {
    return this.steps[kind]();
  }

  private write(): MicroOp {
    const chosen = this.pick();
    const { key } = chosen;
    chosen.writes++;
    if (chosen.writes >= this.writesPerKey) Object.assign(chosen, this.freshKey());
    return [this.kind === "list" ? "append" : "w", key, this.valuesMade++];
  }

  private pick(): { key: Key; writes: number } {
    return this.active[this.ranks.draw(this.random)]!;
  }

  private freshKey(): { key: Key; writes: number } {
    return { key: `${KEY_PREFIX}${this.keysMade++}`, writes: 0 };
  }
}

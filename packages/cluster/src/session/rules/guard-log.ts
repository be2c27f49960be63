/** What the rules have relied on in a transaction on a cluster, for its commit (TB-23). */
import { WHOLE_TABLE_QUERY } from "../../shard/tables/whole-table.ts";
import { byCodeUnits, type RuleGuard } from "../../shard/transaction.ts";

/** A shard tests each against the other commits. With more, the whole table has to stay unchanged. */
const RANGES_MAX = 256;
const PARENTS_MAX = 4096;

export class TableGuard {
  readonly #fixed: Pick<RuleGuard, "definition" | "key" | "since">;
  readonly #ranges = new Set<string>();
  readonly #parents = new Set<string>();

  constructor(fixed: Pick<RuleGuard, "definition" | "key" | "since">) {
    this.#fixed = fixed;
  }

  addRange(query: string): void {
    if (this.#ranges.size <= RANGES_MAX) this.#ranges.add(query);
  }

  addParent(query: string): void {
    if (this.#parents.size <= PARENTS_MAX) this.#parents.add(query);
  }

  hasParent(query: string): boolean {
    return this.#parents.has(query);
  }

  get sent(): RuleGuard {
    const isWhole = this.#ranges.size > RANGES_MAX || this.#parents.size > PARENTS_MAX;
    if (isWhole) return { ...this.#fixed, ranges: [WHOLE_TABLE_QUERY], parents: [] };
    return { ...this.#fixed, ranges: [...this.#ranges], parents: [...this.#parents] };
  }
}

export class GuardLog {
  readonly tables = new Map<string, TableGuard>();
  /** False while no table has or gets a rule. The commit then stays one that earlier releases can apply. */
  hasMetRules = false;

  /** Sorted by key. */
  get sent(): RuleGuard[] {
    const guards = this.hasMetRules ? Array.from(this.tables.values(), ({ sent }) => sent) : [];
    return guards.sort((a, b) => byCodeUnits(a.key, b.key));
  }
}

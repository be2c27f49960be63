/** What the rules have relied on in a transaction on a cluster, for its commit (TB-23). */
import { WHOLE_TABLE_QUERY } from "../../shard/tables/whole-table.ts";
import { byCodeUnits, type RuleGuard } from "../../shard/transaction.ts";
import type { Layouts } from "../partitions/layouts.ts";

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
  /** False while no table has or gets a rule. The commit then needs no guards for rules. */
  hasMetRules = false;
}

/** The guards of a commit, sorted by key. Undefined if it has used neither rules nor partitions. */
export function guardsToSend(
  log: GuardLog | undefined,
  layouts: Layouts | undefined,
): RuleGuard[] | undefined {
  if (log === undefined && layouts === undefined) return undefined;
  const guards = layouts?.guards((key) => log?.tables.has(key) === true) ?? [];
  if (log?.hasMetRules === true) for (const { sent } of log.tables.values()) guards.push(sent);
  return guards.sort((a, b) => byCodeUnits(a.key, b.key));
}

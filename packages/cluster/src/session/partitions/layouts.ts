/**
 * The layouts by which one transaction on a cluster finds the partitions of tables (PT-4). It begins with
 * those that its client remembers, and reads a marker only if a partition is not as expected.
 */
import {
  isSamePartitioning,
  layoutOf,
  missingPartition,
  type PartitionLayout,
  partitionKey,
  partitionNameOf,
} from "@khonsu/core/tables";
import { ClusterError } from "../../errors.ts";
import type { ShardAccess } from "../../ports/shard-access.ts";
import { hashOfPartitioning } from "../../shard/tables/rule-guards.ts";
import type { RuleGuard } from "../../shard/transaction.ts";
import type { KnownTables } from "../tables/known-tables.ts";
import { certainOwnMetadata } from "../tables/own-metadata.ts";
import type { TableReads } from "../tables/table-reads.ts";
import type { WriteIntent } from "../write-intent.ts";

/** The part of a transaction's state that is used here. */
interface LayoutState {
  readonly host: { readonly shards: Pick<ShardAccess, "placement"> };
  readonly isolation: string;
  readonly consistency: string;
  readonly writes: { readonly entries: readonly WriteIntent[]; get(key: string): WriteIntent | undefined };
  readonly tables: TableReads;
  committedVersion(key: string, isLookup: boolean): Promise<unknown>;
}

/** A copy that was chosen because any would do (PT-16). */
export interface ChosenCopy {
  readonly layout: PartitionLayout;
  readonly key: string;
  /** The search for one whose shard responds, once that of this one has been silent. */
  responding: Promise<string> | undefined;
}

export class Layouts {
  /** The first one. The others are in the same shard if they can be. */
  chosen: ChosenCopy | undefined = undefined;
  readonly #state: LayoutState;
  readonly #known: KnownTables;
  /** The committed layout that each table is taken to have. Null: it is not partitioned. */
  readonly #assumed = new Map<string, PartitionLayout | null>();
  /** The first partition that the transaction has used. */
  #first: { readonly number: number; readonly count: number } | undefined = undefined;

  constructor(state: LayoutState, known: KnownTables) {
    this.#state = state;
    this.#known = known;
  }

  /**
   * The layout of a table after the transaction's own changes.
   *
   * @throws ClusterError `KHONSU_WRITE_CONFLICT` if it has written the table under another one
   */
  of(name: string): PartitionLayout | undefined {
    const { tables, writes } = this.#state;
    const own = writes.get(name);
    if (own?.ownsDefinition === true)
      return layoutOf(name, certainOwnMetadata(this.#state, name)?.definition);
    const assumed = this.#assumed.get(name);
    let layout = assumed ?? undefined;
    if (tables.hasSeen(name)) layout = layoutOf(name, tables.seen(name)?.definition);
    else if (assumed === undefined && own === undefined) layout = this.#known.layouts.get(name)?.layout;
    if (assumed === (layout ?? null)) return layout;
    const isOther = !isSamePartitioning(assumed?.partitioning, layout?.partitioning);
    if (isOther && this.isWritten(name, assumed ?? undefined)) throw converted(name);
    this.#assumed.set(name, layout ?? null);
    return layout;
  }

  /** Whether the transaction has written the key of a table, or one of these partitions. */
  isWritten(name: string, layout: PartitionLayout | undefined): boolean {
    return [name, ...(layout?.keys ?? [])].some((key) => this.#state.writes.get(key) !== undefined);
  }

  /** Whether the table is known to exist, so that a write need not read first. */
  isConfirmed({ table }: PartitionLayout): boolean {
    return this.#known.layouts.get(table)?.isConfirmed === true;
  }

  /** The key of a partition that the transaction uses. @param number undefined for any, such as a copy */
  partition(layout: PartitionLayout, number: number | undefined): string {
    const isRead = (key: string) => this.#state.tables.isKnown(key);
    if (number === undefined) return this.nearby(layout) ?? layout.keys.find(isRead) ?? this.#choose(layout);
    this.visit(number, layout.keys.length);
    return layout.keys[number]!;
  }

  #choose(layout: PartitionLayout): string {
    const { placement } = this.#state.host.shards;
    const shard = this.chosen ? placement.shardOf(this.chosen.key) : this.#known.respondingShard;
    const key = this.#keyIn(layout, shard) ?? layout.keys[0]!;
    // An operation that names no partition of any other table needs all of them.
    if (layout.isCopied) this.chosen ??= { layout, key, responding: undefined };
    return key;
  }

  visit(number: number, count: number): void {
    this.#first ??= { number, count };
  }

  /** It is in the shard of the first partition that was used, if the table has one there (PT-6). */
  nearby(layout: PartitionLayout): string | undefined {
    if (this.#first === undefined) return undefined;
    const [{ count, number }, { keys, table }] = [this.#first, layout];
    const key = keys[Math.floor((number * keys.length) / count)];
    if (keys.length >= count) return key;
    // With fewer partitions, that one may begin in the shard before.
    const { placement } = this.#state.host.shards;
    const shard = placement.shardOf(partitionKey({ table, count, number, isCopy: false }));
    return placement.shardOf(key!) === shard ? key : (this.#keyIn(layout, shard) ?? key);
  }

  #keyIn({ keys }: PartitionLayout, shard: number): string | undefined {
    return keys.find((key) => this.#state.host.shards.placement.shardOf(key) === shard);
  }

  /** Whether a partition has the layout, or may have. */
  mayFit(layout: PartitionLayout, key: string): boolean {
    const metadata = certainOwnMetadata(this.#state, key);
    return metadata === null || layout.fits(metadata?.definition);
  }

  /** Reads the marker, after a partition was absent or had another layout. The caller then starts again. */
  async refresh(layout: PartitionLayout, key: string): Promise<void> {
    const { consistency, isolation, tables } = this.#state;
    const name = layout.table;
    // A read of the definition alone needs a quorum. That of a marker's value brings its definition too.
    if (consistency === "available") {
      await this.#state.committedVersion(name, true);
      this.#assumed.set(name, null);
    } else if (isolation !== "read-committed") await tables.metadata(name);
    else await Promise.all([tables.fetchMetadata(name), tables.fetchMetadata(key)]);
    if (!isSamePartitioning(this.of(name)?.partitioning, layout.partitioning)) return;
    if (isolation !== "read-committed" || !this.mayFit(layout, key)) throw this.misplaced(layout, key);
  }

  /** The error for a partition that does not have the layout of its marker. */
  misplaced(layout: PartitionLayout, key: string): Error {
    // The two were read at different times.
    return this.#state.isolation === "read-committed"
      ? converted(layout.table)
      : missingPartition(layout, key);
  }

  /**
   * PT-10: under read committed a read gives its baseline only to a write of the same partition.
   *
   * @throws ClusterError `KHONSU_WRITE_CONFLICT` if a table was read under one layout and written under
   * another
   */
  checkBaselines(): void {
    for (const [name, first] of this.#state.tables.firstPartitionings ?? []) {
      const last = this.#assumed.get(name);
      if (last === undefined || isSamePartitioning(first, last?.partitioning)) continue;
      if (this.isWritten(name, last ?? undefined)) throw converted(name);
    }
  }

  /** What a guard names for a key that was written without the rules. It is 0 except for a partition. */
  hashOf(key: string): number {
    const table = partitionNameOf(key)?.table;
    const layout = table === undefined ? undefined : this.#assumed.get(table);
    return layout ? hashOfPartitioning(layout.partitioning) : 0;
  }

  /** The guards for those written partitions that the rules have not guarded. */
  guards(isGuarded: (key: string) => boolean): RuleGuard[] {
    const guards: RuleGuard[] = [];
    for (const { key } of this.#state.writes.entries) {
      const definition = this.hashOf(key);
      if (definition !== 0 && !isGuarded(key))
        guards.push({ key, definition, since: undefined, ranges: [], parents: [] });
    }
    return guards;
  }

  /** Tells the client the layouts that the transaction has made. */
  noteCommit(): void {
    for (const { key, ownsDefinition } of this.#state.writes.entries) {
      const metadata =
        ownsDefinition && this.#known.layouts.has(key) ? certainOwnMetadata(this.#state, key) : null;
      if (metadata !== null) this.#known.note(key, metadata?.definition);
    }
  }
}

export function converted(name: string): ClusterError {
  const message = `The partitions of ${JSON.stringify(name)} are new to this client. Run the transaction again`;
  const conflicts = [{ kind: "write-write", key: name }] as const;
  return new ClusterError("KHONSU_WRITE_CONFLICT", message, { retryable: true, conflicts });
}

/**
 * SH-23: finds the newest state of each key, if the surviving replicas are at different steps of key
 * migrations. A replica without a majority never catches up, so the layout alone does not tell.
 */
import { type CommitTimestamp, TIMESTAMP_MAX } from "@khonsu/core/isolation";
import { TOKEN_COUNT } from "@khonsu/hash-ring/internal";
import type { KeyMigration, Span } from "../../placement/key-layout.ts";
import type { KeyTable } from "../../placement/placement.ts";
import { isWithin } from "../../placement/span-table.ts";
import type { HeldKeys, RescueFacts } from "../../ports/messages.ts";
import type { Origin, Part } from "../parts.ts";

/** Keys of `owner` that its replica has not taken over. Their later commits are missing. */
export interface MigratedKeys {
  readonly owner: number;
  /** The shard that they are read from. Undefined: none has them. */
  readonly shard: number | undefined;
  /** They are complete up to this. Undefined: up to their handover by `shard`. */
  readonly upTo: CommitTimestamp | undefined;
}

export interface RescueParts {
  /** They cover each hash at most once. */
  readonly parts: readonly (Part & { readonly spans: readonly Span[] })[];
  readonly migrated: readonly MigratedKeys[];
}

export type Reached = Pick<RescueFacts, "clock" | "held"> & { readonly shard: number };
type Replica = HeldKeys & { readonly readAt: CommitTimestamp };

interface Location extends Origin {
  readonly shard: number;
  readonly epoch: number;
  /** Undefined if they are the current keys of their owner. */
  readonly gap: Omit<MigratedKeys, "owner"> | undefined;
}

/** @param latest no replica is read above it */
export function rescueParts(keys: KeyTable, reached: Reached[], latest = TIMESTAMP_MAX): RescueParts {
  const replicas = new Map<number, Replica>();
  for (const { clock, held, shard } of reached)
    if (held) replicas.set(shard, { ...held, readAt: Math.min(clock, latest) as CommitTimestamp });
  const parts = new Map<string, Part & { readonly spans: Span[] }>();
  const migrated = new Map<string, MigratedKeys>();
  const edges = keys.migrations.flatMap(({ spans }) => spans.flatMap(({ from, to }) => [from, to]));
  const bounds = [...new Set([0, TOKEN_COUNT, ...edges])].sort((a, b) => a - b);
  // The key map of a stopped node leaves out the shards that its scans skip.
  const scanned = keys.shardsOf({ low: "", high: undefined, isHighIncluded: false });
  for (const [i, to] of bounds.slice(1).entries()) {
    const from = bounds[i]!;
    const history = keys.migrations.filter(({ spans }) => isWithin(spans, from));
    for (const [owner, spans] of keys.ownersOf([{ from, to }])) {
      if (!scanned.includes(owner)) continue;
      const location = locate(replicas, owner, history, undefined);
      const isLost = location === undefined && replicas.has(owner);
      const gap = isLost ? { shard: undefined, upTo: undefined } : location?.gap;
      if (gap !== undefined) migrated.set(`${owner} ${gap.shard} ${gap.upTo}`, { owner, ...gap });
      if (isLost) continue;
      // An owner that cannot be reached keeps its part, so that reading it fails.
      const { shard = owner, epoch, keptOf, timestamp } = location ?? ({} as Partial<Location>);
      const name = `${shard} ${keptOf}`;
      if (!parts.has(name)) parts.set(name, { shard, epoch, spans: [], keys, origin: { keptOf, timestamp } });
      parts.get(name)!.spans.push(...spans);
    }
  }
  return { parts: [...parts.values()], migrated: [...migrated.values()] };
}

/**
 * Looks for keys in `shard`, and then in their earlier owners.
 *
 * @param history the migrations of the keys up to their arrival in `shard`
 * @param left the migration that took them from `shard`, if any
 */
function locate(
  replicas: ReadonlyMap<number, Replica>,
  shard: number,
  history: readonly KeyMigration[],
  left: KeyMigration | undefined,
): Location | undefined {
  const came = history.at(-1);
  const replica = replicas.get(shard);
  if (replica !== undefined && replica.epoch >= (came?.number ?? 0)) {
    const { epoch, given, readAt } = replica;
    if (left === undefined) return { shard, epoch, gap: undefined };
    if (epoch < left.number) return { shard, epoch, gap: { shard, upTo: readAt } };
    if (given.includes(left.number))
      return { shard, epoch, keptOf: left.number, timestamp: readAt, gap: { shard, upTo: undefined } };
  }
  if (came === undefined) return undefined;
  const earlier = locate(replicas, came.source, history.slice(0, -1), came);
  if (replica?.incoming !== came.number) return earlier;
  const { epoch, incomingUpTo: upTo } = replica;
  // Only the source can be ahead of the copy that it has sent.
  if (earlier?.shard === came.source && (earlier.gap?.upTo ?? upTo) >= upTo) return earlier;
  return { shard, epoch, keptOf: came.number, timestamp: upTo, gap: { shard, upTo } };
}

/** The parts of a rescue that replace `part`. */
export function partsWithin({ parts }: RescueParts, part: Part): Part[] {
  const wanted = part.spans ?? part.keys!.spansOf(part.shard);
  return parts.flatMap((each) => {
    const spans = each.spans
      .flatMap((a) => wanted.map((b) => ({ from: Math.max(a.from, b.from), to: Math.min(a.to, b.to) })))
      .filter(({ from, to }) => from < to);
    return spans.length === 0 ? [] : { ...each, spans };
  });
}

/** False for a shard that has responded but contributes no keys. Its age does not matter. */
export function isReadIn(held: RescueParts | undefined, shard: number): boolean {
  return held?.parts.some((part) => part.shard === shard) ?? true;
}

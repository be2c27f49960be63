/**
 * The base replaces the deleted prefix of a log stream. It has the last record of each kind that applies to
 * the whole log, and no entries. `recover` of the paxos package gets the same result from the base and the
 * rest of the stream as from the whole stream (AL-4).
 */
import type { DurableRecord, Slot } from "@khonsu/paxos";

type RecordOf<K extends DurableRecord["kind"]> = Extract<DurableRecord, { readonly kind: K }>;

/** A record without entries. A `learned` record is kept as `decided`. */
export type Scalar = Exclude<DurableRecord, { readonly entries: unknown }>;

export interface Base {
  readonly identity?: RecordOf<"identity">;
  readonly promised?: RecordOf<"promised">;
  readonly checkpoint?: RecordOf<"checkpoint">;
  readonly trimmed?: RecordOf<"trimmed">;
  readonly decided?: RecordOf<"decided">;
  readonly chunk?: RecordOf<"chunk">;
}

/** The records without their entries. */
export function scalarsOf(records: readonly DurableRecord[]): Scalar[] {
  const scalars: Scalar[] = [];
  for (const record of records) {
    if (record.kind === "accepted") continue;
    if (record.kind !== "learned") scalars.push(record);
    else scalars.push({ kind: "decided", slot: lastSlot(record), chain: 0 });
  }
  return scalars;
}

/** Whether `earlier` only records decided indexes below one that `later` records, which makes it needless. */
export function isOvertaken(earlier: readonly Scalar[], later: readonly Scalar[]): boolean {
  const isBelowLater = (slot: Slot) => later.some((each) => each.kind === "decided" && each.slot > slot);
  return earlier.every((each) => each.kind === "decided" && isBelowLater(each.slot));
}

/** The highest slot with an entry in `records`; 0 if there are none. */
export function highestSlot(records: readonly DurableRecord[]): number {
  return records.reduce(
    (highest, record) => ("entries" in record ? Math.max(highest, lastSlot(record)) : highest),
    0,
  );
}

/** The base after `record`, which follows it in the stream. */
export function fold(base: Base, record: Scalar): Base {
  switch (record.kind) {
    case "checkpoint": {
      // A partly received checkpoint is still needed only if it is newer than this one.
      const { chunk, ...rest } = base;
      const kept = chunk !== undefined && chunk.checkpoint.slot > record.checkpoint.slot ? { chunk } : {};
      return decide(
        { ...rest, ...kept, checkpoint: record },
        record.checkpoint.slot,
        record.checkpoint.chain,
      );
    }
    case "decided":
      return decide(base, record.slot, record.chain);
    default:
      return { ...base, [record.kind]: record };
  }
}

/** The base as records, in an order that `recover` accepts. */
export function recordsOf(base: Base): Scalar[] {
  const { identity, promised, checkpoint, trimmed, decided, chunk } = base;
  return [identity, promised, checkpoint, trimmed, decided, chunk].filter((record) => record !== undefined);
}

function decide(base: Base, slot: Slot, chain: number): Base {
  const before = base.decided;
  if (before !== undefined && slot < before.slot) return base;
  // A chain checksum of 0 means unknown. It must not replace a known checksum of the same slot.
  const isKnown = chain !== 0 || before === undefined || slot > before.slot;
  return { ...base, decided: { kind: "decided", slot, chain: isKnown ? chain : before.chain } };
}

function lastSlot(record: Extract<DurableRecord, { readonly entries: unknown }>): Slot {
  return (record.first + record.entries.length - 1) as Slot;
}

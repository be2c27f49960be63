/**
 * The slots of a replica, which are all above the trimmed index. A slot may be empty between others, because
 * accepts arrive in any order. Of an evicted entry, only the checksum and the size stay in memory (PX-24).
 *
 * Slots are kept in blocks of parallel arrays, because an object for each would cost more memory than the
 * slot. A replica that returns accepts entries far above those that it has, and the gap takes no memory.
 */

import type { Ballot } from "../ballot.ts";
import { invariant } from "../errors.ts";
import { isIntact } from "./checksum.ts";
import { type Entry, sizeOf } from "./entry.ts";
import { isOmitted } from "./omitted-command.ts";
import { NO_SLOT, type Slot, slotAfter } from "./slot.ts";

const BLOCK_SLOTS = 1024;
/** What an entry counts in addition to its command, so that small ones are evicted while they are young. */
const ENTRY_OVERHEAD_BYTES = 1024;

/** The slots from `first`, which is a multiple of `BLOCK_SLOTS`. The arrays grow as they are filled. */
interface Block {
  readonly first: number;
  /** A number is the checksum of an evicted entry, as a signed integer, which V8 does not box. */
  readonly entries: (Entry | number | undefined)[];
  readonly sizes: number[];
  readonly ballots: (Ballot | undefined)[];
  /** NaN if it is not known. With undefined, V8 would box each number. */
  readonly chains: number[];
}

function emptyBlock(first: number): Block {
  return { first, entries: [], sizes: [], ballots: [], chains: [] };
}

/** It has no slots, and is never written. */
const NO_BLOCK = emptyBlock(-BLOCK_SLOTS);

export class Log {
  /** By their first slot. */
  private readonly blocks = new Map<number, Block>();
  /** The block that was used last. */
  private recent = NO_BLOCK;
  private trimmedThrough: Slot;
  private lastSlot: Slot;
  /** The applied entries that are still in memory: those above `evicted` and up to `applied`. */
  private readonly cache: { evicted: Slot; applied: Slot; bytes: number };
  /** The last slot whose command was left on the disk at the start. */
  private omittedThrough = NO_SLOT;
  private readonly chainAtTrim = { slot: NO_SLOT, chain: 0 };

  constructor(trimmed: Slot) {
    this.trimmedThrough = trimmed;
    this.lastSlot = trimmed;
    this.cache = { evicted: trimmed, applied: trimmed, bytes: 0 };
  }

  /** The slots up to here are deleted. */
  get trimmed(): Slot {
    return this.trimmedThrough;
  }

  /** The highest slot that ever held an entry, at least the trimmed index. */
  get last(): Slot {
    return this.lastSlot;
  }

  /** The entries up to here are at most on the disk. At least the trimmed index. */
  get evicted(): Slot {
    return this.cache.evicted;
  }

  /** Undefined for an evicted entry too. */
  entryAt(at: Slot): Entry | undefined {
    return at > this.cache.evicted ? (this.heldAt(at) as Entry | undefined) : undefined;
  }

  /** Whether the slot has an entry, in memory or evicted. */
  has(at: Slot): boolean {
    return this.heldAt(at) !== undefined;
  }

  /** The first slot after `at` that has an entry; undefined if there is none. */
  filledAfter(at: Slot): Slot | undefined {
    if (this.has(slotAfter(at))) return slotAfter(at);
    let found: number | undefined;
    for (const { first, entries } of this.blocks.values()) {
      if (first + entries.length <= at || (found !== undefined && found < first)) continue;
      const index = entries.findIndex((held, i) => held !== undefined && first + i > at);
      if (index >= 0) found = first + index;
    }
    return found as Slot | undefined;
  }

  /** The size of the command in a slot above the trimmed index; 0 if there is none. */
  sizeAt(at: Slot): number {
    const block = this.blockOf(at);
    return block.sizes[at - block.first] ?? 0;
  }

  /** Whether the slot has another entry than this one, in memory or evicted. */
  differsFrom(at: Slot, entry: Entry): boolean {
    const held = this.heldAt(at);
    return (
      held !== undefined && (typeof held === "number" ? held : held.checksum | 0) !== (entry.checksum | 0)
    );
  }

  /** Whether an entry that was read from the disk is the one that was evicted from the slot. */
  wasEvicted(at: Slot, entry: Entry): boolean {
    return this.heldAt(at) === (entry.checksum | 0) && isIntact(entry, at);
  }

  ballotAt(at: Slot): Ballot | undefined {
    const block = this.blockOf(at);
    return block.ballots[at - block.first];
  }

  set(at: Slot, ballot: Ballot, entry: Entry): void {
    // The message is built only for a failure, because this runs for each entry.
    if (at <= this.cache.applied)
      invariant(
        false,
        "PX-9",
        `slot ${at} is at or below the trimmed or applied index ${this.cache.applied}`,
      );
    const { ballots, entries, first, sizes } = this.blockFor(at);
    const index = at - first;
    while (entries.length < index) {
      entries.push(undefined);
      sizes.push(0);
      ballots.push(undefined);
    }
    entries[index] = entry;
    sizes[index] = sizeOf(entry);
    ballots[index] = ballot;
    if (at > this.lastSlot) this.lastSlot = at;
    if (isOmitted(entry)) this.omittedThrough = at;
  }

  /** The chain checksum at `at`, if it is known here. */
  chainAt(at: Slot): number | undefined {
    if (at === NO_SLOT) return 0;
    if (at === this.chainAtTrim.slot) return this.chainAtTrim.chain;
    const block = this.blockOf(at);
    const chain = block.chains[at - block.first];
    return Number.isNaN(chain) ? undefined : chain;
  }

  setChain(at: Slot, chain: number): void {
    if (at <= this.trimmedThrough) {
      this.chainAtTrim.slot = at;
      this.chainAtTrim.chain = chain;
      return;
    }
    const { chains, first } = this.blockFor(at);
    while (chains.length < at - first) chains.push(Number.NaN);
    chains[at - first] = chain;
  }

  /** Evicts the oldest applied entries until the others take at most `bytesMax`, and have their commands. */
  evict(applied: Slot, bytesMax: number): void {
    const { cache } = this;
    while (cache.applied < applied) {
      cache.applied = slotAfter(cache.applied);
      cache.bytes += this.sizeAt(cache.applied) + ENTRY_OVERHEAD_BYTES;
    }
    while (cache.bytes > bytesMax || cache.evicted < Math.min(applied, this.omittedThrough))
      this.evictOldest();
  }

  private evictOldest(): void {
    const { cache } = this;
    const at = slotAfter(cache.evicted);
    const entry = this.entryAt(at);
    const block = this.blockOf(at);
    if (entry !== undefined) block.entries[at - block.first] = entry.checksum | 0;
    cache.bytes -= this.sizeAt(at) + ENTRY_OVERHEAD_BYTES;
    cache.evicted = at;
  }

  /** The entries from `first` to `last`, all of which must be present. */
  slice(first: Slot, last: Slot): Entry[] {
    const found: (Entry | undefined)[] = [];
    for (let at = first; at <= last; at = slotAfter(at)) found.push(this.entryAt(at));
    if (found.includes(undefined))
      invariant(false, "PX-7", `the log has a gap between slots ${first} and ${last}`);
    return found as Entry[];
  }

  /** Deletes the slots up to `through`. */
  trim(through: Slot): void {
    if (through <= this.trimmedThrough) return;
    const { cache } = this;
    while (cache.evicted < Math.min(through, cache.applied)) this.evictOldest();
    if (through > cache.applied) cache.evicted = cache.applied = through;
    const chain = this.chainAt(through);
    this.trimmedThrough = through;
    this.chainAtTrim.slot = chain === undefined ? NO_SLOT : through;
    this.chainAtTrim.chain = chain ?? 0;
    if (through > this.lastSlot) this.lastSlot = through;
    this.recent = NO_BLOCK;
    for (const { first, entries } of this.blocks.values()) {
      if (first + BLOCK_SLOTS <= through + 1) this.blocks.delete(first);
      else if (first <= through) entries.fill(undefined, 0, through + 1 - first);
    }
  }

  private heldAt(at: Slot): Entry | number | undefined {
    const block = this.blockOf(at);
    return block.entries[at - block.first];
  }

  /** `NO_BLOCK` if the slot is trimmed, or its block was never written. */
  private blockOf(at: Slot): Block {
    if (at <= this.trimmedThrough) return NO_BLOCK;
    const { first } = this.recent;
    if (at < first || at >= first + BLOCK_SLOTS) this.recent = this.blocks.get(firstOf(at)) ?? NO_BLOCK;
    return this.recent;
  }

  /** The block of a slot above the trimmed index, to write it. */
  private blockFor(at: Slot): Block {
    if (this.blockOf(at) === NO_BLOCK) {
      this.recent = emptyBlock(firstOf(at));
      this.blocks.set(this.recent.first, this.recent);
    }
    return this.recent;
  }
}

function firstOf(at: Slot): number {
  return at - (at % BLOCK_SLOTS);
}

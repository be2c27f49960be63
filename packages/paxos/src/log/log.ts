/**
 * The slots of a replica, which are all above the trimmed index. A slot may be empty between others, because
 * accepts arrive in any order. Of an evicted entry, only the checksum and the size stay in memory (PX-24).
 *
 * The log uses parallel arrays and an offset, because an object for each slot would cost more memory than the
 * slot.
 */

import type { Ballot } from "../ballot.ts";
import { invariant } from "../errors.ts";
import { isIntact } from "./checksum.ts";
import { type Entry, sizeOf } from "./entry.ts";
import { NO_SLOT, type Slot, slotAfter } from "./slot.ts";

/** How many entries are dropped from the front before the arrays are compacted. */
const COMPACT_AT = 4096;
/** What an entry counts in addition to its command, so that small ones are evicted while they are young. */
const ENTRY_OVERHEAD_BYTES = 1024;

export class Log {
  /** A number is the checksum of an evicted entry, as a signed integer, which V8 does not box. */
  private entries: (Entry | number | undefined)[] = [];
  private sizes: number[] = [];
  private ballots: (Ballot | undefined)[] = [];
  private chains: (number | undefined)[] = [];
  /** The slot at index 0 of the arrays. */
  private base = 1;
  private trimmedThrough: Slot;
  private lastSlot: Slot;
  /** The applied entries that are still in memory: those above `evicted` and up to `applied`. */
  private readonly cache: { evicted: Slot; applied: Slot; bytes: number };
  private readonly chainAtTrim = { slot: NO_SLOT, chain: 0 };

  constructor(trimmed: Slot) {
    this.trimmedThrough = trimmed;
    this.lastSlot = trimmed;
    this.base = trimmed + 1;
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
    return at > this.cache.evicted ? (this.entries[at - this.base] as Entry | undefined) : undefined;
  }

  /** Whether the slot has an entry, in memory or evicted. */
  has(at: Slot): boolean {
    return at > this.trimmedThrough && this.entries[at - this.base] !== undefined;
  }

  /** The size of the command in a slot above the trimmed index; 0 if there is none. */
  sizeAt(at: Slot): number {
    return this.sizes[at - this.base] ?? 0;
  }

  /** Whether an entry that was read from the disk is the one that was evicted from the slot. */
  wasEvicted(at: Slot, entry: Entry): boolean {
    const held = at > this.trimmedThrough ? this.entries[at - this.base] : undefined;
    return held === (entry.checksum | 0) && isIntact(entry, at);
  }

  ballotAt(at: Slot): Ballot | undefined {
    return at > this.trimmedThrough ? this.ballots[at - this.base] : undefined;
  }

  set(at: Slot, ballot: Ballot, entry: Entry): void {
    // The message is built only for a failure, because this runs for each entry.
    if (at <= this.cache.applied)
      invariant(
        false,
        "PX-9",
        `slot ${at} is at or below the trimmed or applied index ${this.cache.applied}`,
      );
    const index = at - this.base;
    while (this.entries.length < index) this.grow();
    this.entries[index] = entry;
    this.sizes[index] = sizeOf(entry);
    this.ballots[index] = ballot;
    if (at > this.lastSlot) this.lastSlot = at;
  }

  private grow(): void {
    this.entries.push(undefined);
    this.sizes.push(0);
    this.ballots.push(undefined);
  }

  /** The chain checksum at `at`, if it is known here. */
  chainAt(at: Slot): number | undefined {
    if (at === NO_SLOT) return 0;
    if (at === this.chainAtTrim.slot) return this.chainAtTrim.chain;
    return at > this.trimmedThrough ? this.chains[at - this.base] : undefined;
  }

  setChain(at: Slot, chain: number): void {
    if (at <= this.trimmedThrough) {
      this.chainAtTrim.slot = at;
      this.chainAtTrim.chain = chain;
      return;
    }
    const index = at - this.base;
    while (this.chains.length < index) this.chains.push(undefined);
    this.chains[index] = chain;
  }

  /** Evicts the oldest applied entries until the others take at most `bytesMax`. */
  evict(applied: Slot, bytesMax: number): void {
    const { cache } = this;
    while (cache.applied < applied) {
      cache.applied = slotAfter(cache.applied);
      cache.bytes += this.sizeAt(cache.applied) + ENTRY_OVERHEAD_BYTES;
    }
    while (cache.bytes > bytesMax) this.evictOldest();
  }

  private evictOldest(): void {
    const { cache } = this;
    const at = slotAfter(cache.evicted);
    const entry = this.entryAt(at);
    if (entry !== undefined) this.entries[at - this.base] = entry.checksum | 0;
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
    const drop = through + 1 - this.base;
    if (drop >= COMPACT_AT || drop >= this.entries.length) this.compact(drop);
    else this.release(drop);
  }

  private compact(drop: number): void {
    this.entries = this.entries.slice(drop);
    this.sizes = this.sizes.slice(drop);
    this.ballots = this.ballots.slice(drop);
    this.chains = this.chains.slice(drop);
    this.base += drop;
  }

  private release(drop: number): void {
    this.entries.fill(undefined, 0, drop);
    this.ballots.fill(undefined, 0, drop);
  }
}

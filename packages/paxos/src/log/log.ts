/**
 * The slots that a replica holds in memory, which are all above the trimmed index. A slot may be empty
 * between others, because accepts arrive in any order.
 *
 * The log uses parallel arrays and an offset, because an object for each slot would cost more memory than the
 * slot.
 */

import type { Ballot } from "../ballot.ts";
import { invariant } from "../errors.ts";
import type { Entry } from "./entry.ts";
import { PackedCommands } from "./packed-commands.ts";
import { NO_SLOT, type Slot, slotAfter } from "./slot.ts";

/** How many entries are dropped from the front before the arrays are compacted. */
const COMPACT_AT = 4096;
/** An entry is packed once this many later ones are applied. Until then the leader may still read it. */
const PACK_AFTER = 512;
/** V8 stores a smaller command without a buffer and would have to allocate one. */
const PACKED_BYTES_MIN = 65;

export class Log {
  /** A buffer is the command of an entry in `packed`. */
  private entries: (Entry | ArrayBuffer | undefined)[] = [];
  private readonly packed = new PackedCommands();
  private ballots: (Ballot | undefined)[] = [];
  private chains: (number | undefined)[] = [];
  /** The slot at index 0 of the arrays. */
  private base = 1;
  private trimmedThrough: Slot;
  private lastSlot: Slot;
  private readonly chainAtTrim = { slot: NO_SLOT, chain: 0 };

  constructor(trimmed: Slot) {
    this.trimmedThrough = trimmed;
    this.lastSlot = trimmed;
    this.base = trimmed + 1;
  }

  /** The slots up to here are deleted. */
  get trimmed(): Slot {
    return this.trimmedThrough;
  }

  /** The highest slot that ever held an entry, at least the trimmed index. */
  get last(): Slot {
    return this.lastSlot;
  }

  entryAt(at: Slot): Entry | undefined {
    const held = at > this.trimmedThrough ? this.entries[at - this.base] : undefined;
    return held instanceof ArrayBuffer ? this.packed.unpack(at, held) : held;
  }

  ballotAt(at: Slot): Ballot | undefined {
    return at > this.trimmedThrough ? this.ballots[at - this.base] : undefined;
  }

  set(at: Slot, ballot: Ballot, entry: Entry): void {
    // The message is built only for a failure, because this runs for each entry.
    if (at <= this.trimmedThrough)
      invariant(false, "PX-9", `slot ${at} is at or below the trimmed index ${this.trimmedThrough}`);
    const index = at - this.base;
    while (this.entries.length < index) this.grow();
    this.entries[index] = entry;
    this.ballots[index] = ballot;
    if (at > this.lastSlot) this.lastSlot = at;
  }

  private grow(): void {
    this.entries.push(undefined);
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

  /** Records that slot `at` is applied. */
  onApplied(at: Slot): void {
    const old = (at - PACK_AFTER) as Slot;
    const entry = this.entryAt(old);
    if (entry?.kind === "command" && entry.command.length >= PACKED_BYTES_MIN)
      this.entries[old - this.base] = this.packed.pack(old, entry);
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
    const chain = this.chainAt(through);
    this.trimmedThrough = through;
    this.chainAtTrim.slot = chain === undefined ? NO_SLOT : through;
    this.chainAtTrim.chain = chain ?? 0;
    if (through > this.lastSlot) this.lastSlot = through;
    this.packed.trim(through);
    const drop = through + 1 - this.base;
    if (drop >= COMPACT_AT || drop >= this.entries.length) this.compact(drop);
    else this.release(drop);
  }

  private compact(drop: number): void {
    this.entries = this.entries.slice(drop);
    this.ballots = this.ballots.slice(drop);
    this.chains = this.chains.slice(drop);
    this.base += drop;
  }

  private release(drop: number): void {
    this.entries.fill(undefined, 0, drop);
    this.ballots.fill(undefined, 0, drop);
  }
}

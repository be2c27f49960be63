/**
 * One member's view of the commit log. A position of the log is a slot of a ring, which holds the address of
 * an entry in its writer's entry space. One compare-and-swap of the slot appends the entry (TH-1).
 *
 * The horizon is the first position that the ring still holds. Slots and entry spaces below it are reused.
 * Before a writer moves the horizon, it copies the entries to the mailboxes of members that have not read
 * them (TH-6). Such a copy is a spill. The invariants are in docs/internals/spec/threads.md.
 */
import { type Mailbox, type Message, type Spill, weigh } from "./mailbox.ts";
import { Control, Field, OPENER, SEGMENTS, type SharedMemory, Status } from "./shared-memory.ts";

/** A slot has two halves: the lap of its entry, counted from 1, and the entry's index in `memory.entries`. */
const slot = new BigInt64Array(1);
const halves = new Int32Array(slot.buffer);
const LAP = 0;
const ADDRESS = 1;

/** Entries are padded to this size, so that a writer need not take back a cache line from their readers. */
const LINE_WORDS = 16;
/** With the word that holds the count. */
const paddedWords = (count: number): number => (count + LINE_WORDS) & -LINE_WORDS;

/** Takes the result of `Ring.prefetch`, whose loads V8 would otherwise remove. */
const prefetched = new Int32Array(1);

const SPILLED_ENTRIES_MAX = 4096;
/** Idle members are woken this often, so that they rarely need spilled entries. */
const NOTIFIED_ENTRIES_MAX = 1024;

export type ReadResult = "entry" | "end" | "missing";

export class Ring {
  /** The next position to read. All entries before it have been returned to the caller. */
  position = 0;
  /** The entry that `read` has copied last, and its writer. */
  readonly entry: Int32Array;
  writer = 0;
  readonly #memory: SharedMemory;
  readonly #mailbox: Mailbox;
  readonly #member: number;
  readonly #record: Int32Array;
  /** The halves of all slots. */
  readonly #halves: Int32Array;
  readonly #segmentEnds: Float64Array;
  readonly #isOpenerNeeded: boolean;
  readonly #slotCount: number;
  /** Both sizes are powers of two, so `read` needs no division. */
  readonly #lapsPerSlot: number;
  readonly #spaceBits: number;
  readonly #segmentWords: number;
  readonly #notifiedEntries: number;
  #segment: number;
  /** Where the next entry goes, and the end of its segment, as indexes of `memory.entries`. */
  #free = 0;
  #limit = 0;
  #stagedWords = 0;
  /** The address after the entry that was read last, where its writer will probably put the next. */
  #expectedAt = 0;
  /** A lower bound of the horizon. */
  #horizon = 0;
  #spill: Spill | undefined = undefined;
  #spillPosition = 0;
  #spillAt = 0;

  /** @param isOpenerNeeded whether the opener owns a storage, and so must never be evicted */
  constructor(memory: SharedMemory, mailbox: Mailbox, member: number, isOpenerNeeded: boolean) {
    this.#memory = memory;
    this.#mailbox = mailbox;
    this.#member = member;
    this.#record = memory.records[member]!;
    this.#segmentEnds = memory.segmentEnds[member]!;
    this.#halves = new Int32Array(memory.buffer, memory.slots.byteOffset, 2 * memory.slots.length);
    this.#isOpenerNeeded = isOpenerNeeded;
    this.#slotCount = memory.slots.length;
    this.#lapsPerSlot = 1 / this.#slotCount;
    this.#spaceBits = 31 - Math.clz32(memory.layout.logBytes / 4);
    this.#segmentWords = (1 << this.#spaceBits) / SEGMENTS;
    this.#notifiedEntries = Math.min(NOTIFIED_ENTRIES_MAX, this.#slotCount / SEGMENTS);
    // An earlier member with this number may have entries in the current segment. The first entry leaves it.
    this.#segment = Atomics.load(this.#record, Field.segment);
    this.entry = new Int32Array(Math.min(this.#segmentWords / 2, 16_384));
  }

  /** Copies the entry at `position` to `entry`. It stays the next one until `advance`. */
  read(): ReadResult {
    const { position } = this;
    const lap = this.#load(position);
    if (lap === this.#lapBefore(position)) return "end";
    if (lap === this.#lapBefore(position + this.#slotCount)) {
      const { entries } = this.#memory;
      const at = halves[ADDRESS]!;
      const count = entries[at]!;
      this.#copy(entries, at + 1, count);
      this.#expectedAt = at + paddedWords(count);
      this.writer = at >> this.#spaceBits;
      // TH-5: the copy is intact only if the horizon has not passed it meanwhile.
      if (this.#loadHorizon() <= position) return "entry";
    }
    return this.#readSpilled();
  }

  /** Loads the next slot and the entry that it probably names, so that their cache misses overlap. */
  prefetch(): void {
    prefetched[0] = this.#memory.entries[this.#expectedAt]! | this.#peekLap();
  }

  advance(): void {
    // It need not be atomic: a writer that sees an older position only sends a spill that is not needed.
    this.#record[Field.position] = ++this.position;
  }

  moveTo(position: number): void {
    this.position = position;
    Atomics.store(this.#record, Field.position, position);
  }

  /** Whether the slot of `position` is still free. */
  isAtEnd(): boolean {
    return this.mayBeAtEnd() && this.#load(this.position) === this.#lapBefore(this.position);
  }

  /** A plain read, which is much cheaper, but may miss a concurrent entry. A lap never decreases. */
  mayBeAtEnd(): boolean {
    return this.#peekLap() === this.#lapBefore(this.position);
  }

  /**
   * A position that the log has reached, and that follows all entries that existed at the time of the call.
   */
  findEnd(): number {
    // No entry is a whole lap beyond the horizon.
    let [low, high] = [this.position, this.#loadHorizon() + this.#slotCount];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.#load(middle) === this.#lapBefore(middle)) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** Copies an entry of at most `entry.length` words to this member's entry space. */
  stage(words: Int32Array, count: number): void {
    if (this.#free + count + 1 > this.#limit) this.#nextSegment();
    const { entries } = this.#memory;
    const at = this.#free;
    entries[at] = count;
    if (count > 64) entries.set(words.subarray(0, count), at + 1);
    else for (let i = 0; i < count; i++) entries[at + 1 + i] = words[i]!;
    this.#stagedWords = paddedWords(count);
  }

  /** Tries to append the staged entry at `position`. This is the commit point. */
  claim(): boolean {
    const { position } = this;
    const { slots, control } = this.#memory;
    const index = position & (this.#slotCount - 1);
    if (position - this.#slotCount >= this.#horizon) this.#raiseHorizon(position - this.#slotCount + 1);
    // TH-2: the swap expects the word of the previous lap, so a writer that was paused replaces no later
    // entry.
    const before = slots[index]!;
    slot[0] = before;
    if (halves[LAP] !== this.#lapBefore(position)) return false;
    this.#segmentEnds[this.#segment] = position + 1;
    halves[LAP]++;
    halves[ADDRESS] = this.#free;
    if (Atomics.compareExchange(slots, index, before, slot[0]) !== before) return false;
    this.#free += this.#stagedWords;
    this.advance();
    const isAwaited = Atomics.load(control, Control.armed) === 1;
    if (isAwaited || (position & (this.#notifiedEntries - 1)) === 0) this.#memory.notify();
    return true;
  }

  /** Sends a message to the other active members whose position is below `before`. */
  send(message: Message, bytes: number, before = Number.POSITIVE_INFINITY): void {
    for (const member of this.#membersBefore(before)) {
      const isEvicted = this.isOverBudget(member) && !(member === OPENER && this.#isOpenerNeeded);
      const record = this.#memory.records[member]!;
      if (isEvicted) Atomics.compareExchange(record, Field.status, Status.active, Status.evicted);
      else this.#mailbox.post(member, message, bytes);
    }
  }

  isOverBudget(member: number): boolean {
    const { records, layout } = this.#memory;
    return 1024 * Atomics.load(records[member]!, Field.backlog) > layout.maxLagBytes;
  }

  #membersBefore(position: number): number[] {
    return this.#memory.records.flatMap((record, member) => {
      const isActive = member !== this.#member && Atomics.load(record, Field.status) === Status.active;
      return isActive && this.#widen(Atomics.load(record, Field.position)) < position ? [member] : [];
    });
  }

  #peekLap(): number {
    return this.#halves[2 * (this.position & (this.#slotCount - 1)) + LAP]!;
  }

  /** Loads a slot into `halves`, and returns its lap. */
  #load(position: number): number {
    slot[0] = Atomics.load(this.#memory.slots, position & (this.#slotCount - 1));
    return halves[LAP]!;
  }

  #lapBefore(position: number): number {
    return (position * this.#lapsPerSlot) | 0;
  }

  /** The position near this member's own that has these low 32 bits. */
  #widen(low: number): number {
    return this.position + ((low - this.position) | 0);
  }

  #loadHorizon(): number {
    return this.#widen(Atomics.load(this.#memory.control, Control.horizon));
  }

  /** `count` may be garbage if the entry is being overwritten. */
  #copy(source: Int32Array, at: number, count: number): void {
    const { entry } = this;
    if (count > 64) entry.set(source.subarray(at, at + Math.min(count, entry.length)));
    else for (let i = 0; i < count; i++) entry[i] = source[at + i]!;
  }

  #readSpilled(): ReadResult {
    const { position } = this;
    if (this.#spill === undefined || position >= this.#spill.to) {
      this.#spill = this.#mailbox.spillWith(position);
      if (this.#spill === undefined) return "missing";
      this.#spillPosition = this.#spill.from;
      this.#spillAt = 0;
    }
    const { words } = this.#spill;
    for (; this.#spillPosition < position; this.#spillPosition++)
      this.#spillAt += 2 + words[this.#spillAt + 1]!;
    this.writer = words[this.#spillAt]!;
    this.#copy(words, this.#spillAt + 2, words[this.#spillAt + 1]!);
    return "entry";
  }

  #nextSegment(): void {
    const segment = (this.#segment + 1) % SEGMENTS;
    // An earlier member with this number may have died before its swap, at the position that is free now.
    this.#raiseHorizon(Math.min(this.#segmentEnds[segment]!, this.position));
    this.#segment = segment;
    Atomics.store(this.#record, Field.segment, segment);
    this.#free = (this.#member << this.#spaceBits) + segment * this.#segmentWords;
    this.#limit = this.#free + this.#segmentWords;
    this.#memory.notify();
  }

  /** @param needed at most `position` */
  #raiseHorizon(needed: number): void {
    const step = Math.min(SPILLED_ENTRIES_MAX, this.#slotCount / SEGMENTS);
    for (this.#horizon = this.#loadHorizon(); this.#horizon < needed; this.#horizon = this.#loadHorizon()) {
      const from = this.#horizon;
      const to = Math.min(from + step, this.position);
      if (this.#membersBefore(to).length > 0) {
        const words = this.#copyEntries(from, to);
        if (this.#loadHorizon() !== from) continue;
        this.send({ kind: "spill", from, to, words }, words.byteLength, to);
      }
      Atomics.compareExchange(this.#memory.control, Control.horizon, from, to);
    }
  }

  #copyEntries(from: number, to: number): Int32Array {
    const { entries } = this.#memory;
    const starts = Array.from({ length: to - from }, (_, i) => {
      this.#load(from + i);
      return halves[ADDRESS]!;
    });
    const counts = starts.map((at) => Math.max(0, Math.min(entries[at]!, this.entry.length)));
    const size = counts.reduce((sum, count) => sum + count + 2, 0);
    const words = new Int32Array(weigh(new SharedArrayBuffer(4 * size)));
    let next = 0;
    for (const [i, at] of starts.entries()) {
      words[next++] = at >> this.#spaceBits;
      words[next++] = counts[i]!;
      for (let word = 1; word <= counts[i]!; word++) words[next++] = entries[at + word]!;
    }
    return words;
  }
}

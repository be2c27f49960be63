/**
 * Reads the commands that recovery has left on the disk (PX-25). Only a few are in memory at a time, so a
 * replay needs little more memory than the state that it builds.
 */
import type { EffectOf } from "../effect.ts";
import { PaxosError } from "../errors.ts";
import type { AcceptorStorage, Recovered } from "../log/acceptor-storage.ts";
import { isIntact } from "../log/checksum.ts";
import type { CommandEntry, Entry } from "../log/entry.ts";
import { isOmitted } from "../log/omitted-command.ts";
import { type Slot, slotAfter } from "../log/slot.ts";
import { certainThrough } from "../startup.ts";

/** The event loop turns between two reads, so this also limits how long a replay blocks other work. */
const READ_BYTES = 2 ** 20;
const READ_ENTRIES = 1024;

export type EntrySource = Pick<AcceptorStorage, "readEntries">;

/** Reads the commands that the replica does not deliver at its start, because it may have to send them. */
export async function withUndeliveredCommands(
  storage: EntrySource,
  recovered: Recovered,
): Promise<Recovered> {
  const certain = certainThrough(recovered);
  const entries = [...recovered.entries];
  for (let from = 0; from < entries.length; from++) {
    const { entry, slot } = entries[from]!;
    if (slot <= certain || !isOmitted(entry)) continue;
    let count = 1;
    while (entries[from + count]?.slot === slot + count && isOmitted(entries[from + count]!.entry)) count++;
    const read = await storage.readEntries!(slot, slotAfter(slot, count - 1));
    for (let i = 0; i < Math.max(1, read.length); i++) {
      // If its write has become unreadable, the disk returns nothing or an earlier vote in the same slot.
      // That one must not be reported with this ballot (PX-14).
      const outline = entries[from + i]!;
      const isSame = read[i]?.checksum === outline.entry!.checksum;
      entries[from + i] = { ...outline, entry: isSame ? read[i] : undefined };
    }
  }
  return { ...recovered, entries };
}

/** The entries of an effect from the position `from` on. */
interface Part {
  readonly from: number;
  readonly entries: readonly Entry[];
}

/** Reads the omitted commands of one effect in order, and one part ahead of the application. */
export class StoredCommands {
  private readonly storage: EntrySource;
  private readonly effect: EffectOf<"decided">;
  private current: Part = { from: 0, entries: [] };
  private ahead: Promise<Part> | undefined = undefined;

  constructor(storage: EntrySource, effect: EffectOf<"decided">) {
    this.storage = storage;
    this.effect = effect;
  }

  /** The omitted entry at a position of the effect; undefined if it needs `advance`. */
  at(position: number): CommandEntry | undefined {
    return this.current.entries[position - this.current.from] as CommandEntry | undefined;
  }

  /**
   * Drops the current part, and reads the one that begins with the next omitted entry.
   *
   * @throws PaxosError `KHONSU_STORAGE_FAILED`, `KHONSU_STORAGE_CORRUPT`
   */
  async advance(): Promise<void> {
    this.current = await (this.ahead ?? this.readAfter(this.current));
    this.ahead = this.readAfter(this.current);
    // The failure is reported if its turn comes.
    this.ahead.catch(() => {});
  }

  private async readAfter(previous: Part): Promise<Part> {
    const { entries: outlines, first } = this.effect;
    let from = previous.from + previous.entries.length;
    while (from < outlines.length && !isOmitted(outlines[from])) from++;
    let end = from;
    for (let at = from, bytes = 0; at < from + READ_ENTRIES && bytes < READ_BYTES; at++) {
      const outline = outlines[at];
      if (!isOmitted(outline)) continue;
      bytes += outline.omittedBytes;
      end = at + 1;
    }
    const entries = end === from ? [] : await this.read(slotAfter(first, from), slotAfter(first, end - 1));
    for (let at = from; at < end; at++) {
      const [outline, entry, slot] = [outlines[at], entries[at - from], slotAfter(first, at)];
      if (!isOmitted(outline) || (entry?.checksum === outline.checksum && isIntact(entry, slot))) continue;
      const message = `Cannot replay the entry of slot ${slot}: it has changed on the disk since the start`;
      throw new PaxosError("KHONSU_STORAGE_CORRUPT", message);
    }
    return { from, entries };
  }

  private async read(first: Slot, last: Slot): Promise<readonly Entry[]> {
    try {
      return await this.storage.readEntries!(first, last);
    } catch (error) {
      throw new PaxosError("KHONSU_STORAGE_FAILED", `Cannot replay the log: ${String(error)}`, error);
    }
  }
}

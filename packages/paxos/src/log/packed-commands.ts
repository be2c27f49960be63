/**
 * Holds old command entries without their objects. A log keeps hundreds of thousands of them for lagging
 * replicas and seldom reads one. The garbage collector would copy and visit five objects for each.
 */
import type { CommandEntry } from "./entry.ts";
import type { Slot } from "./slot.ts";

const BLOCK_SLOTS = 1024;
/** Client, sequence and checksum. */
const NUMBERS = 3;

export class PackedCommands {
  private readonly blocks = new Map<number, Float64Array>();

  /** @returns the argument for `unpack`, or the entry itself if its command shares a buffer with others */
  pack(at: Slot, entry: CommandEntry): ArrayBuffer | CommandEntry {
    const { buffer, length } = entry.command;
    if (!(buffer instanceof ArrayBuffer) || buffer.byteLength !== length) return entry;
    let block = this.blocks.get(blockOf(at));
    if (block === undefined) {
      block = new Float64Array(NUMBERS * BLOCK_SLOTS);
      this.blocks.set(blockOf(at), block);
    }
    const index = NUMBERS * (at % BLOCK_SLOTS);
    block[index] = entry.client;
    block[index + 1] = entry.sequence;
    block[index + 2] = entry.checksum;
    return buffer;
  }

  unpack(at: Slot, buffer: ArrayBuffer): CommandEntry {
    const block = this.blocks.get(blockOf(at))!;
    const index = NUMBERS * (at % BLOCK_SLOTS);
    const command = new Uint8Array(buffer);
    return {
      kind: "command",
      client: block[index]!,
      sequence: block[index + 1]!,
      command,
      checksum: block[index + 2]!,
    };
  }

  /** Discards the slots up to `through`. */
  trim(through: Slot): void {
    for (const block of this.blocks.keys()) if (block < blockOf(through + 1)) this.blocks.delete(block);
  }
}

function blockOf(slot: number): number {
  return Math.floor(slot / BLOCK_SLOTS);
}

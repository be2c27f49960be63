/** An application that records the names of its commands in order. */
import type { LogApplication } from "@khonsu/cluster";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export class Recorder implements LogApplication {
  commands: string[] = [];
  restored = 0;

  /** @returns the number of the command, starting at 1 */
  apply(_index: number, command: Uint8Array): number {
    return this.commands.push(nameOf(command));
  }

  save(): Iterable<Uint8Array> {
    return [encoder.encode(JSON.stringify(this.commands))];
  }

  restore(checkpointData: Uint8Array): void {
    this.restored++;
    this.commands = JSON.parse(decoder.decode(checkpointData));
  }
}

export const command = (name: string): Uint8Array => encoder.encode(name);

/** A command of `bytes` that begins with its name and a colon. */
export function largeCommand(name: string, bytes: number): Uint8Array {
  const large = new Uint8Array(bytes).fill(46);
  large.set(encoder.encode(`${name}:`));
  return large;
}

function nameOf(command: Uint8Array): string {
  if (command.length < 100) return decoder.decode(command);
  const filling = command.subarray(20);
  const isWhole = Buffer.alloc(filling.length, 46).equals(filling);
  return `${decoder.decode(command.subarray(0, command.indexOf(58)))}, ${command.length} bytes, ${isWhole ? "whole" : "torn"}`;
}

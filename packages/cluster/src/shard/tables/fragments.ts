/**
 * The leading bytes of a chunk that is too large for one piece of a key migration (TX-42). The target shard
 * collects them until the piece with the rest of the chunk arrives. Checkpoints hold them.
 */
import { joinParts } from "@khonsu/core/internal";
import type { MigrationCommand, ReceivedVersion } from "../command.ts";

type Receive = Extract<MigrationCommand, { kind: "receive" }>;

export class Fragments {
  #parts: readonly Uint8Array[];

  constructor(parts: readonly Uint8Array[] = []) {
    this.#parts = parts;
  }

  get parts(): readonly Uint8Array[] {
    return this.#parts;
  }

  /** Whether the piece starts a chunk, or follows exactly the bytes that have arrived. */
  isContinuedBy({ afterBytes }: Receive): boolean {
    return afterBytes === undefined || afterBytes === lengthOf(this.#parts);
  }

  /** Accepts a piece for which `isContinuedBy` is true, and returns its versions with complete chunks. */
  take({ afterBytes, fragment, versions }: Receive): readonly ReceivedVersion[] {
    const parts = afterBytes === undefined ? [] : this.#parts;
    this.#parts = fragment === undefined ? [] : [...parts, fragment];
    const [first, ...others] = versions;
    if (parts.length === 0 || first?.chunks === undefined) return versions;
    const chunks = first.chunks.map((chunk, i) => (i === 0 ? joinParts([...parts, chunk]) : chunk));
    return [{ ...first, chunks }, ...others];
  }

  clear(): void {
    this.#parts = [];
  }
}

function lengthOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}

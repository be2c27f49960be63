/**
 * Bytes that are kept in little memory. A shard keeps the chunk of each recent commit, and much of such a
 * chunk is the table's schema, at the same position as in the chunk before.
 */
import { byteString, copyByteString } from "@khonsu/core/internal";

/** A longer chunk is mostly rows, and may be a view of a log entry. */
const LENGTH_MAX = 8192;
/** What differs is kept in the heap. */
const REST_MAX = 1024;
const SHARED_MIN = 64;
/** The start and the end of the run take two characters each, so that the string has one byte a character. */
const HEADER_LENGTH = 4;
const NO_BYTES = new Uint8Array(0);
/** The bytes of the difference that is being made. */
const kept = new Uint8Array(HEADER_LENGTH + REST_MAX);
const header = new DataView(kept.buffer);

/** It is extended instead of referred to, because one more object would cost as much as it saves. */
export class SharedBytes {
  protected readonly length: number;
  /**
   * The buffer that has the bytes, since a typed array would take more memory than this whole object. Or a
   * template: the bytes themselves, or those that they differ from.
   */
  #shared: ArrayBufferLike | Uint8Array;
  /** The offset in the buffer, or a result of `differenceFrom`. Undefined if the bytes are the template. */
  #own: number | string | undefined;

  /**
   * @param isRepetitive whether similar bytes are likely to precede and to follow these. They are then
   * copied.
   * @param previous the bytes that precede them
   * @param mayBeTemplate false if too little of them repeats
   */
  constructor(bytes: Uint8Array, isRepetitive: boolean, previous?: SharedBytes, mayBeTemplate = true) {
    this.length = bytes.length;
    const template = isRepetitive && previous !== undefined ? previous.#shared : undefined;
    const difference =
      template instanceof Uint8Array ? differenceFrom(template, bytes, mayBeTemplate) : undefined;
    if (difference !== undefined) this.#shared = template!;
    else this.#shared = isRepetitive ? new Uint8Array(bytes) : bytes.buffer;
    this.#own = isRepetitive ? difference : bytes.byteOffset;
  }

  protected get bytes(): Uint8Array {
    const [shared, own] = [this.#shared, this.#own];
    if (!(shared instanceof Uint8Array)) return new Uint8Array(shared, own as number, this.length);
    return own === undefined ? shared : withDifference(shared, own as string);
  }

  /** Adds what `unpacked` needs to a list, which takes less memory than this object. They are repetitive. */
  packInto(list: PackedBytes): void {
    list.push(this.#shared as Uint8Array, this.#own as string | undefined);
  }

  /** `bytes` is empty afterwards, and `length` stays. */
  protected freeBytes(): void {
    [this.#shared, this.#own] = [NO_BYTES, undefined];
  }
}

/** Pairs of a template and of the difference from it. */
export type PackedBytes = (Uint8Array | string | undefined)[];

export function unpacked(list: PackedBytes, position: number): Uint8Array {
  const [template, difference] = list.slice(2 * position, 2 * position + 2) as [Uint8Array, string?];
  return difference === undefined ? template : withDifference(template, difference);
}

/**
 * The bytes without their longest run that `template` has at the same position. The result begins with
 * the start and the end of that run. Undefined if the run is too short.
 */
export function differenceFrom(
  template: Uint8Array,
  bytes: Uint8Array,
  mayBeTemplate = true,
): string | undefined {
  if (bytes.length > LENGTH_MAX || template.length > LENGTH_MAX) return undefined;
  const length = Math.min(bytes.length, template.length);
  let start = 0;
  let end = 0;
  for (let at = 0; length - at > end - start; at++) {
    const from = at;
    while (at < length && bytes[at] === template[at]) at++;
    if (at - from <= end - start) continue;
    start = from;
    end = at;
  }
  const rest = bytes.length - (end - start);
  if ((mayBeTemplate && end - start < Math.max(SHARED_MIN, rest / 2)) || rest > REST_MAX) return undefined;
  header.setUint16(0, start);
  header.setUint16(2, end);
  // For the few bytes of a usual change, making views would cost more than these loops.
  for (let i = 0; i < start; i++) kept[HEADER_LENGTH + i] = bytes[i]!;
  for (let i = start; i < rest; i++) kept[HEADER_LENGTH + i] = bytes[end - start + i]!;
  // Joining strings instead would keep their parts.
  return byteString(kept, 0, HEADER_LENGTH + rest);
}

/** The opposite of `differenceFrom`. */
export function withDifference(template: Uint8Array, difference: string): Uint8Array {
  const positionAt = (at: number) => (difference.charCodeAt(at) << 8) | difference.charCodeAt(at + 1);
  const [start, end] = [positionAt(0), positionAt(2)];
  const bytes = new Uint8Array(difference.length - HEADER_LENGTH + end - start);
  copyByteString(difference.slice(HEADER_LENGTH, HEADER_LENGTH + start), bytes, 0);
  bytes.set(template.subarray(start, end), start);
  copyByteString(difference.slice(HEADER_LENGTH + start), bytes, end);
  return bytes;
}

/**
 * The prefix of a message in an Arrow IPC stream: a continuation marker and the length of the metadata, 4
 * bytes each. A length of 0 ends the stream. Writers before Arrow 0.15 left out the marker.
 */

const CONTINUATION = 0xffff_ffff;

/** The size of a prefix with its marker, and so of the end-of-stream marker. @internal */
export const PREFIX_BYTES = 8;

/** The size of the prefix at `at`. Its last 4 bytes are the length. @internal */
export function prefixBytesAt(bytes: Uint8Array, at = 0): 4 | 8 {
  return wordAt(bytes, at) === CONTINUATION ? PREFIX_BYTES : 4;
}

/** Writes a prefix at `at`. Without `metadataBytes` it is the end-of-stream marker. */
export function writePrefix(bytes: Uint8Array, at: number, metadataBytes = 0): void {
  bytes.fill(0xff, at, at + 4);
  for (let i = 0; i < 4; i++) bytes[at + 4 + i] = metadataBytes >>> (8 * i);
}

export function isEndOfStream(bytes: Uint8Array, at: number): boolean {
  return wordAt(bytes, at) === CONTINUATION && wordAt(bytes, at + 4) === 0;
}

function wordAt(bytes: Uint8Array, at: number): number {
  return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
}

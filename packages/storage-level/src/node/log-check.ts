/// <reference path="./zlib.d.ts" />
/**
 * Detects damage in a LevelDB log file. LevelDB silently skips unreadable parts of its log. That may be a
 * torn end, the group that was being written when the process died. But it may also be a group that was
 * acknowledged long ago, and with it the rest of the block. Nothing is ever written after a torn end. So if a
 * record begins after unreadable bytes, the log is damaged (SF-8).
 *
 * The format (LevelDB, doc/log_format.md): a log has blocks of 32 KiB, and a block has fragments. A fragment
 * has a masked CRC-32C of its type and data, a length, and a type: a whole record, or the first, a middle or
 * the last part of one. Up to 6 bytes at the end of a block may be unused, and are zero.
 */
import { crc32c } from "node:zlib";

const BLOCK_BYTES = 32_768;
const HEADER_BYTES = 7;
const FULL = 1;
const FIRST = 2;
const LAST = 4;

/**
 * The offset of the first damage in the log `bytes`; undefined if the log is readable up to an end that may
 * be torn.
 */
export function damageInLog(bytes: Uint8Array): number | undefined {
  let inRecord = false;
  let at = 0;
  while (at < bytes.byteLength) {
    const room = BLOCK_BYTES - (at % BLOCK_BYTES);
    if (room < HEADER_BYTES) {
      at += room;
      continue;
    }
    const type = readableFragment(bytes, at);
    if (type === undefined) return recordBeginsAfter(bytes, at) ? at : undefined;
    const begins = type === FULL || type === FIRST;
    if (begins === inRecord) return at; // the previous record lacks its end, or this one its start
    inRecord = type === FIRST || (inRecord && type !== LAST);
    at += HEADER_BYTES + lengthAt(bytes, at);
  }
  return undefined;
}

/** The type of the fragment at `at`; undefined if it is truncated or its checksum does not match. */
function readableFragment(bytes: Uint8Array, at: number): number | undefined {
  const room = Math.min(BLOCK_BYTES - (at % BLOCK_BYTES), bytes.byteLength - at);
  if (room < HEADER_BYTES) return undefined;
  const length = lengthAt(bytes, at);
  const type = bytes[at + 6]!;
  if (type < FULL || type > LAST || HEADER_BYTES + length > room) return undefined;
  const checksum = crc32c(bytes.subarray(at + 6, at + HEADER_BYTES + length));
  return masked(checksum) === uint32At(bytes, at) ? type : undefined;
}

/** Whether a readable record begins anywhere after `at`. */
function recordBeginsAfter(bytes: Uint8Array, at: number): boolean {
  for (let candidate = at + 1; candidate + HEADER_BYTES <= bytes.byteLength; candidate++) {
    const type = bytes[candidate + 6];
    if ((type === FULL || type === FIRST) && readableFragment(bytes, candidate) !== undefined) return true;
  }
  return false;
}

/** LevelDB rotates and shifts its checksums, because a CRC over data that contains its own CRC is weak. */
function masked(checksum: number): number {
  const rotated = ((checksum >>> 15) | (checksum << 17)) >>> 0;
  return (rotated + 0xa282ead8) >>> 0;
}

function lengthAt(bytes: Uint8Array, at: number): number {
  return bytes[at + 4]! | (bytes[at + 5]! << 8);
}

function uint32At(bytes: Uint8Array, at: number): number {
  return new DataView(bytes.buffer, bytes.byteOffset + at, 4).getUint32(0, true);
}

/**
 * Short-lived copies that share buffers, like those of Node's `Buffer`. A buffer of its own costs a small
 * message more than its encoding, mostly when it is freed.
 */

const POOL_BYTES = 2 ** 15;
const POOLED_BYTES_MAX = 2 ** 11;
const ALIGNMENT = 8;

let pool = new Uint8Array(0);
let used = 0;

/** The copy is never overwritten. While it is in use, it keeps its neighbours in memory. */
export function pooledCopy(bytes: Uint8Array): Uint8Array {
  const { length } = bytes;
  if (length > POOLED_BYTES_MAX) return new Uint8Array(bytes);
  if (used + length > pool.length) [pool, used] = [new Uint8Array(POOL_BYTES), 0];
  const copy = pool.subarray(used, used + length);
  copy.set(bytes);
  used += Math.ceil(length / ALIGNMENT) * ALIGNMENT;
  return copy;
}

/** The same bytes for a holder that may keep them for long, without their neighbours. */
export function unpooled(bytes: Uint8Array): Uint8Array {
  return bytes.buffer.byteLength === POOL_BYTES ? new Uint8Array(bytes) : bytes;
}

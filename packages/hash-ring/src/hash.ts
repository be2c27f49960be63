/**
 * The hash function of the ring: XXH32, with different seeds for keys, virtual nodes and shards, so that
 * their hashes are independent even if their bytes are equal.
 *
 * Invariant HR-1: the result depends only on the bytes and the seed. Tests with golden vectors check that it
 * stays the same in all versions and on all platforms. `docs/internals/adr/0008-hash-function-for-tokens.md`
 * explains the choice of this function.
 */
import { xxHash32 } from "js-xxhash";

/** A position on the ring: an integer from 0 to 2^32 − 1. */
export type Token = number;

/** The number of tokens. */
export const TOKEN_COUNT = 2 ** 32;

/** The seeds. They must never change, because that would move data. */
export const HashSeed = { key: 0x6b_65_79, virtualNode: 0x6e_6f_64_65, shard: 0x73_68_72_64 } as const;

/** Hashes `bytes`. The bytes are not modified. */
export function hashBytes(bytes: Uint8Array, seed: number): Token {
  return xxHash32(bytes, seed) >>> 0;
}

/** Hashes a sequence of 32-bit unsigned integers, each as four bytes, least significant first. */
export function hashIntegers(integers: readonly number[], seed: number): Token {
  const bytes = new Uint8Array(integers.length * 4);
  // A `DataView` would move the bytes out of the heap, which takes much longer than hashing them.
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = integers[at >>> 2]! >>> (8 * (at & 3));
  return hashBytes(bytes, seed);
}

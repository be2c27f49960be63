import { expect, test } from "vitest";
import { pooledCopy, unpooled } from "./pooled-bytes.ts";

test("copies of any length share buffers, are aligned, and keep their bytes", () => {
  const source = Buffer.alloc(2100);
  const copies = Array.from(source, (_, length) => pooledCopy(source.fill(length).subarray(0, length)));
  const isIntact = (copy: Uint8Array, length: number) =>
    copy.byteOffset % 8 === 0 && Buffer.alloc(length, length).equals(copy);
  expect(copies.findIndex((copy, length) => !isIntact(copy, length))).toBe(-1);
  expect(new Set(copies.map(({ buffer }) => buffer)).size).toBeLessThan(150);
});

test("bytes leave their pool with a buffer of their own, and other bytes are not copied", () => {
  const kept = unpooled(pooledCopy(Uint8Array.of(1, 2, 3)));
  expect([[...kept], kept.buffer.byteLength]).toEqual([[1, 2, 3], 3]);
  const part = new Uint8Array(2 ** 20).subarray(8, 16);
  expect(unpooled(part)).toBe(part);
});

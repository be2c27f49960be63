import { expect, test } from "vitest";
import { byteString, copyByteString } from "./cell.ts";

test.each([64, 65, 1023, 1024, 20_000])(
  "a byte string of %i bytes keeps each of them, within a view",
  (length) => {
    for (const values of [128, 256]) {
      const source = Uint8Array.from({ length: length + 9 }, (_, i) => (7 * i) % values).subarray(3);
      const bytes = [...source.subarray(2, 2 + length)];
      const cell = byteString(source, 2, 2 + length);
      expect(cell).toBe(String.fromCharCode(...bytes));
      const target = new Uint8Array(new SharedArrayBuffer(length + 4));
      copyByteString(cell, target.subarray(1), 1);
      expect([...target].join()).toBe([0, 0, ...bytes, 0, 0].join());
    }
  },
);

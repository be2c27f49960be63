import { expect, test } from "vitest";
import { textOfBytes } from "./cell.ts";
import { type NativeText, nativeText, nativeTextOf } from "./native-text.ts";

test("Node's methods are used, but none that are missing or behave otherwise", () => {
  expect(nativeText).toBeDefined();
  const withoutMark = { ...nativeText, utf8Slice: () => "\xe9" } as NativeText;
  expect([undefined, {}, withoutMark].map(nativeTextOf)).toEqual([undefined, undefined, undefined]);
});

test("long text is decoded as by a TextDecoder, also if it is damaged", () => {
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  for (const start of [[0xef, 0xbb, 0xbf], [0xc3], [0xf0, 0x9f, 0x98], [0xed, 0xa0, 0x80], [0xff, 0]]) {
    const bytes = Uint8Array.from([9, ...start, ...new Uint8Array(40).fill(97), ...start]).subarray(1);
    expect(textOfBytes(bytes, 0, bytes.length)).toBe(decoder.decode(bytes));
  }
});

/**
 * Tests that messages are read correctly from bytes that arrive in chunks of any size, and that oversized
 * ones are rejected.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { MessageReader, prefixed } from "./message-reader.ts";

const MAX = 300;

/** The messages read when `bytes` arrive in chunks that end at `cuts`. */
function read(bytes: Uint8Array, cuts: readonly number[]): Uint8Array[] {
  const messages: Uint8Array[] = [];
  const reader = new MessageReader(MAX, (message) => messages.push(Uint8Array.from(message)));
  const ends = [...cuts.map((cut) => cut % (bytes.length + 1)), bytes.length].sort((a, b) => a - b);
  let at = 0;
  for (const end of ends) {
    reader.push(bytes.subarray(at, end));
    at = end;
  }
  return messages;
}

test("the same messages are read however the bytes are split", async () => {
  const messages = fc.array(fc.uint8Array({ maxLength: MAX }), { maxLength: 8 });
  await fc.assert(
    fc.property(messages, fc.array(fc.nat()), (sent, cuts) => {
      expect(read(Buffer.concat(sent.map(prefixed)), cuts)).toEqual(sent);
    }),
  );
});

test("an oversized message is rejected at its prefix, after the earlier messages are delivered", () => {
  const messages: number[] = [];
  const reader = new MessageReader(MAX, (message) => messages.push(message.length));
  const prefix = prefixed(new Uint8Array(MAX + 1)).subarray(0, 5);
  const push = () => reader.push(Buffer.concat([prefixed(new Uint8Array(MAX)), prefix]));
  expect(push).toThrow(expect.objectContaining({ code: "KHONSU_FRAME_TOO_LARGE" }));
  expect(messages).toEqual([MAX]);
});

test("a compressed message is rejected, since compression was not offered", () => {
  const reader = new MessageReader(MAX, () => {});
  const compressed = Uint8Array.of(1, 0, 0, 0, 0);
  expect(() => reader.push(compressed)).toThrow(expect.objectContaining({ code: "KHONSU_FRAME_MALFORMED" }));
});

test("a stopped reader delivers nothing more, even from the same chunk", () => {
  let count = 0;
  const reader = new MessageReader(MAX, () => {
    count++;
    reader.stop();
  });
  const two = Buffer.concat([prefixed(Uint8Array.of(1)), prefixed(Uint8Array.of(2))]);
  reader.push(two);
  reader.push(two);
  expect(count).toBe(1);
});

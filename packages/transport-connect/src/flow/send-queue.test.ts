/** Tests how the queue combines items into messages, and that it waits while the stream is full. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { SendQueue } from "./send-queue.ts";

/**
 * A queue of numbers whose size is their value, on a stream that accepts `room` messages before it signals
 * backpressure.
 */
function open(frameBytes: number, keep?: (item: number) => number) {
  const turns: (() => void)[] = [];
  const messages: number[][] = [];
  const stream = {
    room: Number.POSITIVE_INFINITY,
    write(message: Uint8Array) {
      messages.push([...message]);
      return --this.room > 0;
    },
  };
  const queue = new SendQueue<number>({
    frameBytes,
    scheduler: { schedule: (run) => turns.push(run), hasLeft() {} },
    write: (items) => stream.write(Uint8Array.from(items)),
    keep,
  });
  const endTurn = () => {
    for (const run of turns.splice(0)) run();
  };
  return { queue, messages, stream, endTurn, turns };
}

test("items added in one turn are sent at its end, in order, in as few bounded messages as possible", async () => {
  const property = fc.property(
    fc.array(fc.array(fc.integer({ min: 1, max: 20 }), { maxLength: 20 }), { maxLength: 5 }),
    (batches) => {
      const { queue, messages, endTurn } = open(30);
      for (const batch of batches) {
        const before = messages.length;
        for (const item of batch) queue.put(item, item);
        expect(messages).toHaveLength(before);
        endTurn();
        const sent = messages.slice(before);
        expect(sent.flat()).toEqual(batch);
        const weights = sent.map((message) => message.reduce((sum, item) => sum + item, 0));
        for (const [i, message] of sent.entries()) {
          if (message.length > 1) expect(weights[i]).toBeLessThanOrEqual(30);
          if (i > 0) expect(weights[i - 1]! + message[0]!).toBeGreaterThan(30);
        }
        expect(queue.isEmpty).toBe(true);
        expect(queue.bytes).toBe(0);
      }
    },
  );
  await fc.assert(property);
});

test("nothing is sent under backpressure, and queued bytes are counted", () => {
  const { queue, messages, stream, endTurn, turns } = open(10);
  stream.room = 1;
  for (const item of [9, 8, 7]) queue.put(item, item);
  endTurn();
  expect(messages).toEqual([[9]]);
  queue.put(6, 6);
  expect(turns).toEqual([]);
  expect(queue.bytes).toBe(21);
  stream.room = 2;
  queue.resume();
  endTurn();
  expect(messages).toEqual([[9], [8], [7]]);
  stream.room = 2;
  queue.resume();
  endTurn();
  expect(messages.at(-1)).toEqual([6]);
});

test("ending the queue discards queued items and stops sending", () => {
  const { queue, messages, endTurn } = open(10);
  queue.put(1, 1);
  queue.end();
  queue.put(2, 2);
  endTurn();
  expect(messages).toEqual([]);
  expect(queue.bytes).toBe(0);
});

test("an item that waits for a full stream is replaced by the form to keep, once", () => {
  const { queue, messages, stream, endTurn } = open(1, (item) => item + 100);
  stream.room = 1;
  for (const item of [1, 2, 3]) queue.put(item, 1);
  endTurn();
  queue.put(4, 1);
  queue.resume();
  queue.put(5, 1);
  endTurn();
  stream.room = Number.POSITIVE_INFINITY;
  queue.resume();
  queue.put(6, 1);
  endTurn();
  expect(messages.flat()).toEqual([1, 102, 103, 104, 105, 6]);
});

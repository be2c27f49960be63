/** Tests how the queue combines items into frames, and how it ends. */
import { expect, test } from "vitest";
import { PullQueue } from "./pull-queue.ts";

const open = () => new PullQueue<number>({ frameBytes: 10, endOfTurn: () => Promise.resolve() });

async function framesOf(queue: PullQueue<number>): Promise<(readonly number[])[]> {
  const frames: (readonly number[])[] = [];
  for await (const frame of queue.frames()) frames.push(frame);
  return frames;
}

test("items added together are sent together, up to the frame size", async () => {
  const queue = open();
  const frames = framesOf(queue);
  for (const item of [1, 2, 3, 4]) queue.put(item, 4);
  queue.put(5, 100);
  queue.put(6, 1);
  queue.end();
  // An item that is too large for any frame gets its own, so that no frame exceeds the receiver's limit.
  expect(await frames).toEqual([[1, 2], [3, 4], [5], [6]]);
  expect(queue.bytes).toBe(0);
});

test("an error ends the queue immediately and discards queued items", async () => {
  const queue = open();
  queue.put(1, 4);
  queue.end(new Error("over"));
  queue.put(2, 4);
  expect(queue.bytes).toBe(0);
  await expect(framesOf(queue)).rejects.toThrow("over");
});

test("the queue ends when its reader stops: it discards queued items and accepts no more", async () => {
  const queue = open();
  for (const item of [1, 2, 3]) queue.put(item, 8);
  const reader = queue.frames();
  expect((await reader.next()).value).toEqual([1]);
  expect(queue.bytes).toBe(16);
  await reader.return();
  queue.put(4, 8);
  expect(queue.bytes).toBe(0);
});

/** Tests when in the event loop the queued items of a stream are sent. */
import { expect, test } from "vitest";
import { NodeFlushScheduler } from "./flush-scheduler.ts";

const endOfTurn = () => new Promise<void>((resolve) => setImmediate(resolve));

/** The events, in order, up to the end of the turn in which `begin` ran. */
async function turn(begin: (log: (what: string) => void) => void): Promise<string[]> {
  const happened: string[] = [];
  await endOfTurn();
  process.nextTick(() => begin((what) => happened.push(what)));
  await endOfTurn();
  await endOfTurn();
  return happened;
}

test("a message is sent after the current event's microtasks, before end-of-turn work", async () => {
  const flushScheduler = new NodeFlushScheduler();
  const happened = await turn((log) => {
    setImmediate(() => log("disk"));
    flushScheduler.schedule(() => log("left"));
    void Promise.resolve()
      .then(() => log("one"))
      .then(() => log("two"))
      .then(() => log("three"));
  });
  expect(happened).toEqual(["one", "two", "three", "left", "disk"]);
});

test("further items in the same turn are sent together at its end", async () => {
  const flushScheduler = new NodeFlushScheduler();
  const twoTimers = (log: (what: string) => void) => {
    flushScheduler.schedule(() => log("first"));
    process.nextTick(() => flushScheduler.schedule(() => log("second")));
    process.nextTick(() => process.nextTick(() => log("more")));
  };
  expect(await turn(twoTimers)).toEqual(["more", "first", "second"]);
  expect(await turn(twoTimers)).toEqual(["more", "first", "second"]);
});

test("while messages are full, the next one is sent at the end of the turn", async () => {
  const flushScheduler = new NodeFlushScheduler();
  const order = (log: (what: string) => void) => {
    setImmediate(() => log("disk"));
    flushScheduler.schedule(() => log("left"));
  };
  flushScheduler.hasLeft(3);
  expect(await turn(order)).toEqual(["disk", "left"]);
  flushScheduler.hasLeft(2);
  expect(await turn(order)).toEqual(["left", "disk"]);
});

import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import { WriteThrottle } from "./write-throttle.ts";

const isMoving = (key: string) => key === "moves";

/** A throttle whose allowance is used up, with three commits of 1,000 bytes waiting. */
function braking() {
  const runtime = new ManualRuntime();
  const throttle = new WriteThrottle(runtime);
  throttle.copied(0, isMoving);
  expect(throttle.admit([{ key: "moves" }], 2 ** 20)).toBeUndefined();
  const admitted: number[] = [];
  for (const n of [1, 2, 3]) void throttle.admit([{ key: "moves" }], 1000)!.then(() => admitted.push(n));
  return { admitted, throttle, runtime };
}

test("commits of migrating keys get two thirds of the copy rate, in order, and other commits do not wait", async () => {
  const { admitted, throttle, runtime } = braking();
  expect(throttle.admit([{ key: "stays" }], 2 ** 30)).toBeUndefined();
  throttle.copied(3000, isMoving);
  await runtime.pass(100);
  expect([admitted, throttle.isCopierLagging]).toEqual([[1, 2], true]);
});

test("no small commit waits for a stalled copier", async () => {
  const { admitted, throttle, runtime } = braking();
  await runtime.pass(200);
  expect(admitted).toEqual([1, 2, 3]);
  for (const _ of admitted) expect(throttle.admit([{ key: "moves" }], 2 ** 20)).toBeUndefined();
});

test("no commit waits longer than a second for a slow copier", async () => {
  const { admitted, throttle, runtime } = braking();
  for (let step = 0; step <= 10; step++) {
    expect(admitted).toEqual([]);
    throttle.copied(0, isMoving);
    await runtime.pass(100);
  }
  expect(admitted).toEqual([1, 2, 3]);
});

test("large writes delay each other beyond a stall, for a limited time, and delay no small commit", async () => {
  const runtime = new ManualRuntime();
  const throttle = new WriteThrottle(runtime);
  throttle.copied(0, isMoving);
  expect(throttle.admit([{ key: "stays" }], 100, 2 ** 30)).toBeUndefined();
  expect(throttle.admitUpload()).toBeUndefined();
  expect(throttle.admit([{ key: "moves" }], 100, 2 ** 21)).toBeUndefined();
  expect(throttle.admit([{ key: "moves" }], 100)).toBeUndefined();
  const admitted: string[] = [];
  void throttle.admitUpload()!.then(() => admitted.push("piece"));
  void throttle.admit([{ key: "moves" }], 2 ** 21)!.then(() => admitted.push("commit"));
  await runtime.pass(900);
  expect(admitted).toEqual([]);
  await runtime.pass(3000);
  expect(admitted).toEqual(["commit"]);
  await runtime.pass(100);
  expect(admitted).toEqual(["commit", "piece"]);
  const [first, second] = [throttle.admitUpload(), throttle.admitUpload()];
  throttle.copied(2 ** 22, isMoving);
  expect(throttle.isCopierLagging).toBe(true);
  throttle.copied(2 ** 22, isMoving);
  await Promise.all([first, second]);
  expect(throttle.isCopierLagging).toBe(false);
});

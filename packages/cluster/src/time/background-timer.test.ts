import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import { BackgroundTimer } from "./background-timer.ts";

test("short pauses are exact, and long ones end together", async () => {
  const runtime = new ManualRuntime();
  const times: number[] = [];
  await runtime.pass(30);
  for (const pause of [70, 520, 610])
    new BackgroundTimer(runtime).set(pause, () => times.push(runtime.now()));
  await runtime.pass(1000);
  expect(times).toEqual([100, 750, 750]);
});

test("only the last task runs, and none after the timer is closed", async () => {
  const runtime = new ManualRuntime();
  const timer = new BackgroundTimer(runtime);
  const ran: string[] = [];
  timer.set(10, () => ran.push("replaced"));
  timer.set(20, () => ran.push("last"));
  await runtime.pass(20);
  expect(timer.isSet).toBe(false);
  timer.set(10, () => ran.push("before the close"));
  timer.close();
  timer.set(10, () => ran.push("after it"));
  await runtime.pass(20);
  expect(ran).toEqual(["last"]);
});

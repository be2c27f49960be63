/** Tests that each request on a link completes exactly once (WIRE-9). */
import type { Runtime } from "@khonsu/core";
import { expect, test } from "vitest";
import { TransportError } from "../errors.ts";
import { PendingRequests } from "./pending-requests.ts";

/** A manually advanced clock. */
class ManualClock implements Pick<Runtime, "now" | "schedule"> {
  at = 0;
  readonly timers = new Set<{ readonly at: number; readonly callback: () => void }>();

  readonly now = () => this.at;

  readonly schedule = (milliseconds: number, callback: () => void) => {
    const timer = { at: this.at + milliseconds, callback };
    this.timers.add(timer);
    return () => {
      this.timers.delete(timer);
    };
  };

  advance(to: number): void {
    for (;;) {
      const due = [...this.timers].filter(({ at }) => at <= to).sort((a, b) => a.at - b.at)[0];
      if (due === undefined) break;
      this.timers.delete(due);
      this.at = Math.max(this.at, due.at);
      due.callback();
    }
    this.at = to;
  }
}

function calling() {
  const clock = new ManualClock();
  const pending = new PendingRequests({ remote: "Node 2", runtime: clock });
  const told: string[] = [];
  const call = (name: string, timeoutMs: number) => {
    const { response, number } = pending.open(timeoutMs);
    response.then(
      (body) => told.push(`${name} ${body.length} at ${clock.at}`),
      ({ code }: TransportError) => told.push(`${name} ${code} at ${clock.at}`),
    );
    return number;
  };
  return { clock, pending, call, told, turn: () => new Promise((resolve) => setImmediate(resolve)) };
}

test("WIRE-9: each request has its own timeout, in any order, using one timer", async () => {
  const { call, clock, told, turn } = calling();
  call("slow", 100);
  call("quick", 10);
  call("middling", 50);
  expect(clock.timers.size).toBe(1);
  for (const at of [9, 10, 60, 120]) {
    clock.advance(at);
    await turn();
  }
  expect(told.map((each) => each.replace(/ at .*/, ""))).toEqual(
    ["quick", "middling", "slow"].map((name) => `${name} KHONSU_PEER_TIMEOUT`),
  );
  expect(told[0]).toContain("at 10");
  expect(clock.timers.size).toBe(0);
});

test("WIRE-9: a request completes once, and a late or duplicate response is ignored", async () => {
  const { call, pending, clock, told, turn } = calling();
  const number = call("one", 10);
  pending.resolve(number, new Uint8Array(3));
  pending.resolve(number, new Uint8Array(4));
  pending.reject(number, new TransportError("KHONSU_PEER_FAILED", "too late"));
  clock.advance(20);
  await turn();
  expect(told).toEqual(["one 3 at 20"]);
  expect(pending.size).toBe(0);
});

test("WIRE-9: all requests fail when the link ends, no timer remains, and later requests get their own timeouts", async () => {
  const { call, pending, clock, told, turn } = calling();
  call("a", 10);
  call("b", 20);
  pending.rejectAll(new TransportError("KHONSU_PEER_UNREACHABLE", "gone"));
  await turn();
  expect(told).toEqual(["a KHONSU_PEER_UNREACHABLE at 0", "b KHONSU_PEER_UNREACHABLE at 0"]);
  expect(clock.timers.size).toBe(0);
  call("c", 5);
  clock.advance(5);
  await turn();
  expect(told[2]).toBe("c KHONSU_PEER_TIMEOUT at 5");
});

/** The subscriptions of a connection that has fallen silent give way to those of the same caller. */
import { expect, test } from "vitest";
import { CallerLimits } from "../../src/app/caller-limits.ts";
import { SubscriptionLimits } from "../../src/app/subscription-limits.ts";

test("only a silent connection of the same caller gives way, and only at the limit", () => {
  let nowMs = 0;
  const now = () => nowMs;
  const limits = new SubscriptionLimits(
    new CallerLimits({ openCalls: 1, subscriptions: 3, callsPerSecond: 100 }, now),
    now,
  );
  const ended: string[] = [];
  const subscribe = (name: string, account: string, count: number) => {
    const giveWay = () => {
      ended.push(name);
      share[Symbol.dispose]();
    };
    const share = limits.take(account, count, { heardAt: nowMs, giveWay });
  };
  subscribe("other", "bob", 3);
  subscribe("lost", "ann", 2);
  nowMs = 6000;
  expect(() => subscribe("early", "ann", 2)).toThrow("3 subscriptions");
  nowMs = 8000;
  subscribe("small", "ann", 1);
  expect(ended).toEqual([]);
  subscribe("new", "ann", 2);
  expect(() => subscribe("more", "ann", 1)).toThrow("3 subscriptions");
  expect(ended).toEqual(["lost"]);
});

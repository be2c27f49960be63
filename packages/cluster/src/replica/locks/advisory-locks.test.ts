/** Tests which transactions get an advisory lock, in which order, and when a lock is released. */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { ManualRuntime } from "../../../test/manual-runtime.ts";
import type { AdvisoryLockRequest } from "../../ports/advisory-lock-request.ts";
import { type AdvisoryLockLimits, AdvisoryLocks } from "./advisory-locks.ts";

const LIMITS: AdvisoryLockLimits = { leaseMs: 50, waitMs: 200, overtakenMs: 100, requestsMax: 8 };

const wanting = (
  token: number,
  written: readonly string[],
  { since = token, read = [] as readonly string[] } = {},
): AdvisoryLockRequest => ({ token, since: since as CommitTimestamp, written, read });

/** Advisory locks, and the result of each request: "granted", "denied", or none yet. */
function setUp(limits: Partial<AdvisoryLockLimits> = {}) {
  const runtime = new ManualRuntime();
  const advisoryLocks = new AdvisoryLocks(runtime, { ...LIMITS, ...limits });
  const answers = new Map<number, "granted" | "denied">();
  const take = (request: AdvisoryLockRequest): void => {
    answers.delete(request.token);
    void advisoryLocks
      .take(request)
      .then((isGranted) => answers.set(request.token, isGranted ? "granted" : "denied"));
  };
  return { runtime, advisoryLocks, answers, take, settled: () => runtime.pass(0) };
}

const granted = (responses: ReadonlyMap<number, string>): number[] =>
  [...responses].filter(([, response]) => response === "granted").map(([token]) => token);

describe("an advisory lock", () => {
  test("is granted immediately without contention", async () => {
    const { answers, take, settled } = setUp();
    take(wanting(1, ["a"]));
    take(wanting(2, ["b"]));
    await settled();
    expect(granted(answers)).toEqual([1, 2]);
  });

  test("is exclusive on a written key, and passes to the next waiter on release", async () => {
    const { answers, take, advisoryLocks, settled } = setUp();
    take(wanting(1, ["a"]));
    take(wanting(2, [], { read: ["a"] }));
    take(wanting(3, ["a"]));
    await settled();
    expect(granted(answers)).toEqual([1]);
    advisoryLocks.end(1);
    await settled();
    expect(granted(answers)).toEqual([1, 2]);
    advisoryLocks.end(2);
    await settled();
    expect(granted(answers)).toEqual([1, 2, 3]);
  });

  test("is shared among readers", async () => {
    const { answers, take, settled } = setUp();
    take(wanting(1, [], { read: ["a"] }));
    take(wanting(2, [], { read: ["a", "b"] }));
    await settled();
    expect(granted(answers)).toEqual([1, 2]);
  });

  test("goes to the oldest transaction, regardless of arrival order", async () => {
    const { answers, take, advisoryLocks, settled } = setUp();
    take(wanting(1, ["a"]));
    take(wanting(2, ["a"], { since: 20 }));
    take(wanting(3, ["a"], { since: 10 }));
    advisoryLocks.end(1);
    await settled();
    expect(granted(answers)).toEqual([1, 3]);
  });

  test("of a silent holder expires with its lease", async () => {
    const { answers, runtime, take, advisoryLocks } = setUp();
    take(wanting(1, ["a"]));
    take(wanting(2, ["a"]));
    await runtime.pass(LIMITS.leaseMs - 1);
    expect(granted(answers)).toEqual([1]);
    await runtime.pass(2);
    expect(granted(answers)).toEqual([1, 2]);
    expect(advisoryLocks.counters).toEqual({ granted: 2, expired: 1, denied: 0 });
  });

  test("is renewed when its holder repeats the request, even if an older transaction waits", async () => {
    const { answers, runtime, take, advisoryLocks } = setUp();
    take(wanting(2, ["a"]));
    take(wanting(1, ["a"]));
    for (let renewal = 0; renewal < 3; renewal++) {
      await runtime.pass(LIMITS.leaseMs - 1);
      take(wanting(2, ["a"]));
    }
    await runtime.pass(LIMITS.leaseMs - 1);
    expect([granted(answers), advisoryLocks.counters]).toEqual([[2], { granted: 1, expired: 0, denied: 0 }]);
  });

  test("that is requested again replaces the earlier one, which is released", async () => {
    const { answers, take, settled } = setUp();
    take(wanting(1, ["a"]));
    take(wanting(2, ["a"]));
    take(wanting(1, ["b"]));
    await settled();
    expect(granted(answers).sort()).toEqual([1, 2]);
  });
});

describe("a transaction that waits", () => {
  test("can be overtaken while others hold some of its keys, but only for a limited time", async () => {
    const { answers, runtime, take, advisoryLocks } = setUp({ leaseMs: 1000 });
    take(wanting(1, ["a"]));
    take(wanting(2, ["a", "b"]));
    take(wanting(3, ["b"]));
    await runtime.pass(LIMITS.overtakenMs);
    expect(granted(answers)).toEqual([1, 3]);
    take(wanting(4, ["b"]));
    advisoryLocks.end(3);
    await runtime.pass(0);
    expect(granted(answers)).toEqual([1, 3]);
    advisoryLocks.end(1);
    await runtime.pass(0);
    expect(granted(answers)).toEqual([1, 3, 2]);
  });

  test("is eventually denied the lock", async () => {
    const { answers, runtime, take, advisoryLocks } = setUp({ leaseMs: 1000 });
    take(wanting(1, ["a"]));
    take(wanting(2, ["a"]));
    await runtime.pass(LIMITS.waitMs);
    expect(answers.get(2)).toBe("denied");
    expect([advisoryLocks.waiting, advisoryLocks.held]).toEqual([0, 1]);
  });

  test("is denied immediately if the queue is full", async () => {
    const { answers, take, settled } = setUp({ requestsMax: 2 });
    for (const token of [1, 2, 3]) take(wanting(token, ["a"]));
    await settled();
    expect(answers.get(3)).toBe("denied");
  });

  test("and gives up leaves the queue", async () => {
    const { answers, take, advisoryLocks, settled } = setUp();
    for (const token of [1, 2, 3]) take(wanting(token, ["a"]));
    advisoryLocks.end(2);
    advisoryLocks.end(1);
    await settled();
    expect([...answers]).toEqual([
      [1, "granted"],
      [2, "denied"],
      [3, "granted"],
    ]);
  });
});

// TX-33: the guarantees at the top of advisory-locks.ts hold for any order of events.
test("advisory locks are mutually exclusive and bounded, and every request gets a timely response", async () => {
  const key = fc.constantFrom("a", "b", "c", "d");
  const some = fc.uniqueArray(key, { maxLength: 3 });
  const token = fc.integer({ min: 1, max: 12 });
  const event = fc.oneof(
    fc.record({ kind: fc.constant("take" as const), token, since: fc.nat(20), written: some, read: some }),
    fc.record({ kind: fc.constant("end" as const), token }),
    fc.record({ kind: fc.constant("pass" as const), milliseconds: fc.nat(80) }),
  );
  await fc.assert(
    fc.property(fc.array(event, { maxLength: 60 }), async (events) => {
      const { runtime, advisoryLocks } = setUp();
      const holding = new Map<number, { readonly request: AdvisoryLockRequest; readonly until: number }>();
      let [asked, answered] = [0, 0];
      const onResponse = (request: AdvisoryLockRequest, at: number) => (isGranted: boolean) => {
        answered++;
        expect(runtime.now() - at).toBeLessThanOrEqual(LIMITS.waitMs + 1);
        if (!isGranted) return;
        for (const [other, held] of holding)
          if (other !== request.token && held.until > runtime.now())
            expect(excludes(held.request, request), `${other} and ${request.token}`).toBe(false);
        holding.set(request.token, { request, until: runtime.now() + LIMITS.leaseMs });
      };
      for (const each of events) {
        if (each.kind === "pass") await runtime.pass(each.milliseconds);
        else holding.delete(each.token);
        if (each.kind === "end") advisoryLocks.end(each.token);
        if (each.kind === "take") {
          const request = { ...each, since: each.since as CommitTimestamp };
          asked++;
          void advisoryLocks.take(request).then(onResponse(request, runtime.now()));
        }
        await runtime.pass(0);
        expect(advisoryLocks.waiting + advisoryLocks.held).toBeLessThanOrEqual(LIMITS.requestsMax);
      }
      await runtime.pass(LIMITS.waitMs + LIMITS.leaseMs + 1);
      expect([answered, advisoryLocks.waiting, advisoryLocks.held]).toEqual([asked, 0, 0]);
    }),
  );
});

function excludes(a: AdvisoryLockRequest, b: AdvisoryLockRequest): boolean {
  const touches = (one: AdvisoryLockRequest, other: AdvisoryLockRequest) =>
    one.written.some((key) => other.written.includes(key) || other.read.includes(key));
  return touches(a, b) || touches(b, a);
}

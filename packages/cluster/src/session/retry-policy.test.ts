/** Tests the choice between backoff, advisory lock, claim and certified snapshot (TX-21, TX-33, TX-56). */
import { expect, test } from "vitest";
import { afterFailure, afterWait, type FailedAttempt, NO_FAILURES, nextAttempt } from "./retry-policy.ts";

const WRITER: FailedAttempt = {
  loss: "conflict",
  begunAt: 0,
  endedAt: 0,
  runMs: 100,
  hasWrites: true,
  isSerializable: true,
};
const READER: FailedAttempt = { ...WRITER, loss: "invalid", hasWrites: false };
const OUTAGE: FailedAttempt = { ...WRITER, loss: undefined };
const CLAIMED: FailedAttempt = { ...WRITER, claim: { holdMs: 700, usedMs: 100, wasReleasedEarly: false } };

const times = (count: number, attempt: FailedAttempt) => Array.from({ length: count }, () => attempt);
const historyOf = (attempts: readonly FailedAttempt[]) => attempts.reduce(afterFailure, NO_FAILURES);
const after = (attempts: readonly FailedAttempt[], now = 1000) => nextAttempt(historyOf(attempts), now);

test("a first attempt starts at once, and one after an outage only backs off", () => {
  expect(after([])).toEqual({ kind: "backoff", backoffRound: 0 });
  expect(after(times(3, OUTAGE), 60_000)).toEqual({ kind: "backoff", backoffRound: 3 });
  expect(after([WRITER, WRITER, OUTAGE]).kind).toBe("backoff");
});

test("a refused transaction takes an advisory lock, and backs off only from its fifth retry", () => {
  expect([1, 4, 5, 6].map((count) => after(times(count, WRITER), 999))).toEqual(
    [0, 0, 1, 2].map((backoffRound) => ({ kind: "advisoryLock", backoffRound })),
  );
});

test("a writer claims after two losses and a second, for twice its attempt and half a second", () => {
  expect([after([WRITER]).kind, after([WRITER, WRITER], 999).kind]).toEqual(["advisoryLock", "advisoryLock"]);
  expect(after([WRITER, WRITER])).toEqual({ kind: "claim", scope: "rows", holdMs: 700, backoffRound: 0 });
  expect(after(times(2, { ...WRITER, loss: "busy" })).kind).toBe("claim");
});

test("claims widen after two and after five conflicts despite them, but not after locks", () => {
  const plans = [1, 2, 4, 5].map((count) => after([WRITER, ...times(count, CLAIMED)]));
  expect(plans).toMatchObject(["rows", "tables", "tables", "prefix"].map((scope) => ({ scope })));
  expect(after([WRITER, ...times(5, { ...CLAIMED, loss: "busy" })])).toMatchObject({ scope: "rows" });
});

test("only an attempt that reaches certification shortens the claim", () => {
  expect(after([WRITER, { ...WRITER, loss: "invalid", runMs: 10 }])).toMatchObject({ holdMs: 700 });
  expect(after([WRITER, { ...WRITER, runMs: 10 }])).toMatchObject({ holdMs: 520 });
});

test.each([
  ["has outlasted two claims", times(2, { ...CLAIMED, runMs: 700 })],
  [
    "has had a minute of claims",
    [WRITER, ...times(2, { ...OUTAGE, claim: { holdMs: 30_000, usedMs: 30_000, wasReleasedEarly: false } })],
  ],
  ["takes longer than any claim", [{ ...WRITER, runMs: 29_501 }]],
])("a writer that %s requests none", (_, attempts) => {
  expect(after([...attempts, { ...WRITER, runMs: attempts.at(-1)!.runMs }]).kind).toBe("advisoryLock");
});

test("a serializable reader backs off, and gets a certified snapshot after a second", () => {
  expect(after([READER], 999)).toEqual({ kind: "backoff", backoffRound: 1 });
  expect(after([READER])).toMatchObject({ kind: "certifiedSnapshot", scope: "reads" });
  expect(after([{ ...READER, isSerializable: false }]).kind).toBe("backoff");
});

test("a read-only transaction gets a certified snapshot for its second attempt, but not after an outage", () => {
  expect(after([{ ...READER, isReadOnly: true }], 0)).toMatchObject({
    kind: "certifiedSnapshot",
    scope: "reads",
  });
  expect(after([{ ...OUTAGE, isReadOnly: true }], 0).kind).toBe("backoff");
});

test("a certified snapshot is widened once, and otherwise repeated after ten failures", () => {
  const granted: FailedAttempt = { ...READER, certification: "granted" };
  expect(after([READER, granted])).toMatchObject({ kind: "certifiedSnapshot", scope: "everything" });
  for (const start of [
    [READER, granted, granted],
    [READER, { ...READER, certification: "denied" } as const],
  ]) {
    const kinds = [8, 9].map((count) => after([...start, ...times(count, READER)]).kind);
    expect(kinds).toEqual(["backoff", "certifiedSnapshot"]);
  }
});

test("a body that writes and fails validation counts as a writer only after a certified snapshot", () => {
  const invalid: FailedAttempt = { ...WRITER, loss: "invalid" };
  expect(after([invalid, invalid]).kind).toBe("certifiedSnapshot");
  expect(after([invalid, { ...invalid, certification: "granted" }, invalid]).kind).toBe("claim");
});

test("a claim that was released before the loss neither widens the next one nor counts as outlasted", () => {
  const claim = { holdMs: 700, usedMs: 100, wasReleasedEarly: true };
  for (const runMs of [100, 700]) {
    const released: FailedAttempt = { ...WRITER, loss: "invalid", runMs, claim };
    expect(after([WRITER, ...times(5, released)])).toMatchObject({ kind: "claim", scope: "rows" });
  }
});

test("a wait for a change ends the starvation", () => {
  for (const attempt of [READER, WRITER])
    expect(nextAttempt(afterWait(historyOf([attempt, attempt])), 5000).kind).toBe("backoff");
});

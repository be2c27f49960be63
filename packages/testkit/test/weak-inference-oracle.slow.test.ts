// Tests the checker where it cannot determine the whole version order (registers, deletes). It must never
// report an anomaly in a history that has a serial order by brute force. The test also counts how many bad
// histories it finds, so that a change that weakens it is noticed.

import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { checkTransactions, type Model } from "../src/checkers/index.ts";
import type { Key, MicroOp, Observed, Operation, Value } from "../src/history/operation.ts";
import { type Before, hasSerialOrder, noOrder, realTime } from "./oracles/serial-order.ts";

type Step = "r" | "write" | "delete" | "scan" | "update";

interface Planned {
  readonly invoke: number;
  readonly length: number;
  readonly staleness: number;
  readonly steps: readonly (readonly [Step, Key])[];
}

/** Transactions that read from one of the last states and write to the newest. */
function weakHistory(plan: readonly Planned[], kind: "list" | "register"): Operation[] {
  const states = [new Map<Key, Observed>()];
  let value = 0;
  return plan.map(({ invoke, length, staleness, steps }, process) => {
    const own = new Map(states[Math.max(0, states.length - 1 - staleness)]!);
    const written = new Map(states.at(-1)!);
    const add = (state: Map<Key, Observed>, key: Key, element: Value): void => {
      state.set(
        key,
        kind === "register" ? element : [...((state.get(key) as Value[] | undefined) ?? []), element],
      );
    };
    const ops = steps.flatMap(([step, key]): MicroOp[] => {
      const read: MicroOp = ["r", key, own.get(key) ?? null];
      if (step === "r") return [read];
      if (step === "scan") return [["scan", {}, [...own].map(([at, held]) => [at, held] as const)]];
      if (step === "delete") {
        own.delete(key);
        written.delete(key);
        return [["delete", key]];
      }
      value++;
      add(own, key, value);
      add(written, key, value);
      const write: MicroOp = [kind === "register" ? "w" : "append", key, value];
      return step === "update" ? [read, write] : [write];
    });
    states.push(written);
    return { process, invoke, complete: invoke + length, outcome: "ok", ops };
  });
}

const plans = (steps: readonly Step[]): fc.Arbitrary<Planned[]> =>
  fc.array(
    fc.record({
      invoke: fc.nat(12),
      length: fc.nat(6),
      staleness: fc.constantFrom(0, 0, 1, 2),
      steps: fc.array(fc.tuple(fc.constantFrom(...steps), fc.constantFrom<Key>("x", "y")), {
        minLength: 1,
        maxLength: 3,
      }),
    }),
    { minLength: 2, maxLength: 6 },
  );

/**
 * The share of the histories without a serial order that the checker finds. It must not report a history that
 * has one.
 */
async function shareFound(
  kind: "list" | "register",
  steps: readonly Step[],
  model: Model,
  before: Before,
): Promise<number> {
  const seen = { impossible: 0, found: 0, possible: 0 };
  await fc.assert(
    fc.property(plans(steps), (plan) => {
      const history = weakHistory(plan, kind);
      const result = checkTransactions(history, { model });
      if (hasSerialOrder(history, before)) {
        seen.possible++;
        expect(result.anomalies.filter((anomaly) => anomaly.isProscribed)).toEqual([]);
      } else {
        seen.impossible++;
        if (!result.valid) seen.found++;
      }
    }),
    { numRuns: howMany(600, 4000) },
  );
  expect(Math.min(seen.possible, seen.impossible)).toBeGreaterThan(20);
  return seen.found / seen.impossible;
}

describe("histories whose version order is known in part", () => {
  it("registers that are read before they are written: nearly all faults are found", async () => {
    expect(await shareFound("register", ["r", "update"], "serializable", noOrder)).toBeGreaterThan(0.95);
    expect(await shareFound("register", ["r", "update"], "strict-serializable", realTime)).toBeGreaterThan(
      0.95,
    );
  });

  it("registers with blind writes: most faults are found", async () => {
    expect(await shareFound("register", ["r", "write", "update"], "serializable", noOrder)).toBeGreaterThan(
      0.6,
    );
    expect(
      await shareFound("register", ["r", "write", "update"], "strict-serializable", realTime),
    ).toBeGreaterThan(0.6);
  });

  it("registers with deletes and scans: some faults are found", async () => {
    expect(
      await shareFound("register", ["r", "write", "delete", "scan"], "strict-serializable", realTime),
    ).toBeGreaterThan(0.3);
  });

  it("lists with scans: all faults are found", async () => {
    expect(await shareFound("list", ["r", "write", "scan"], "serializable", noOrder)).toBe(1);
    expect(await shareFound("list", ["r", "write", "scan"], "strict-serializable", realTime)).toBe(1);
  });

  it("lists with deletes: some faults are found", async () => {
    expect(
      await shareFound("list", ["r", "write", "delete", "scan"], "strict-serializable", realTime),
    ).toBeGreaterThan(0.3);
  });
});

import { expect, test } from "vitest";
import { Budget } from "./budget.ts";

const overloaded = (message: string) => expect.objectContaining({ code: "KHONSU_OVERLOADED", message });

test("a budget refuses what exceeds it, unless nothing is in use", () => {
  const budget = new Budget(10, (used) => `${used} in use`);
  budget.take(25);
  expect(() => budget.take()).toThrow(overloaded("25 in use"));
  budget.release(25);
  budget.take(4);
  expect(() => budget.take(7)).toThrow(overloaded("4 in use"));
  budget.take(6);
  expect(budget.used).toBe(10);
});

test("a lease is released once", () => {
  const budget = new Budget(2, String);
  const [release] = [budget.lease(), budget.lease()];
  release();
  release();
  expect(budget.used).toBe(1);
});

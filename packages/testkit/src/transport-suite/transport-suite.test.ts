/** Tests the suite itself: a simple correct transport passes, and transports with one fault each fail. */
import { describe, expect, test } from "vitest";
import { transportSuite } from "./index.ts";
import { FAULTS, type Fault, MemoryNetwork } from "./memory-network.ts";

describe("a network in memory", () => transportSuite({ test, factory: () => new MemoryNetwork() }));

/** A case that takes longer than this has failed. Successful ones take a few milliseconds. */
const TIMEOUT_MS = 2000;

/** The first case of the suite that fails or hangs with this fault. */
async function firstFailure(fault: Fault): Promise<string | undefined> {
  const cases: { name: string; body: () => Promise<void> }[] = [];
  transportSuite({
    test: (name, body) => cases.push({ name, body }),
    factory: () => new MemoryNetwork(fault),
  });
  for (const { name, body } of cases) {
    const passed = body().then(
      () => true,
      () => false,
    );
    const hangs = new Promise<boolean>((resolve) => setTimeout(resolve, TIMEOUT_MS, false));
    if (!(await Promise.race([passed, hangs]))) return name;
  }
  return undefined;
}

// The cases run concurrently, because some hang until the time limit.
test.concurrent.each(FAULTS)("a network that %s fails the suite", async (fault) => {
  expect(await firstFailure(fault)).toBeDefined();
});

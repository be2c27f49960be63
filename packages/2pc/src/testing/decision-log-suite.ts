/**
 * Tests a `DecisionLog` with any test runner. The caller passes the runner's `test` function, and a factory
 * that creates the storage medium for each case, such as a file.
 */
import assert from "node:assert/strict";
import type { DecisionLog } from "../decision-log.ts";

/** A record is any JSON object. The log returns it unchanged. */
export type SuiteRecord = { readonly [name: string]: unknown };

/** The medium of one case. It starts empty and keeps its records when the log is closed and reopened. */
export interface SuiteMedium {
  open(): Promise<DecisionLog<SuiteRecord>>;
  /**
   * Simulates a power failure: discards data that is not durable and makes open logs unusable. Only with
   * `supports.crash`.
   */
  crash?(): Promise<void>;
  /** Removes the last `bytes` of the medium, as a torn write does. Only with `supports.tear`. */
  tear?(bytes: number): Promise<void>;
  /** Makes the next write fail. Only with `supports.failWrite`. */
  failNextWrite?(): void;
  /** Removes the medium. */
  dispose(): Promise<void>;
}

export interface DecisionLogSuiteOptions {
  /** For example `test` of vitest or of `node:test`. */
  readonly test: (name: string, run: () => Promise<void>) => unknown;
  /** A new, empty medium. */
  readonly factory: () => Promise<SuiteMedium>;
  /** The faults that the medium can simulate. Other faults are not tested. Default: none. */
  readonly supports?: { readonly crash?: boolean; readonly tear?: boolean; readonly failWrite?: boolean };
}

type Case = readonly [name: string, run: (medium: SuiteMedium) => Promise<void>];

const record = (number: number): SuiteRecord => ({
  number,
  text: "ключ \n\u0000",
  nested: { list: [1, null, true] },
});
const records = (...numbers: number[]): SuiteRecord[] => numbers.map(record);

const ALWAYS: readonly Case[] = [
  [
    "a new log is empty",
    async (medium) => {
      const log = await medium.open();
      assert.deepEqual(await log.read(), []);
      await log.close();
    },
  ],
  [
    "records are read back unchanged, in append order",
    async (medium) => {
      const log = await medium.open();
      await log.append(records(1, 2));
      await log.append([]);
      await log.append(records(3));
      assert.deepEqual(await log.read(), records(1, 2, 3));
      await log.close();
    },
  ],
  [
    "records survive reopening, and later appends follow them",
    async (medium) => {
      const first = await medium.open();
      await first.append(records(1, 2));
      await first.close();
      const second = await medium.open();
      await second.append(records(3));
      assert.deepEqual(await second.read(), records(1, 2, 3));
      await second.close();
    },
  ],
  [
    "replace substitutes all records, and later appends follow the replacement",
    async (medium) => {
      const first = await medium.open();
      await first.append(records(1, 2, 3));
      await first.replace(records(9));
      await first.append(records(10));
      await first.close();
      const second = await medium.open();
      assert.deepEqual(await second.read(), records(9, 10));
      await second.close();
    },
  ],
  [
    "a second close does nothing, and a closed log rejects calls",
    async (medium) => {
      const log = await medium.open();
      await log.close();
      await log.close();
      await assert.rejects(log.append(records(1)));
      await assert.rejects(log.read());
      await assert.rejects(log.replace([]));
    },
  ],
];

const WITH_CRASH: readonly Case[] = [
  [
    "appended and replaced records survive a crash",
    async (medium) => {
      const first = await medium.open();
      await first.append(records(1));
      await first.append(records(2));
      await medium.crash?.();
      const second = await medium.open();
      assert.deepEqual(await second.read(), records(1, 2));
      await second.replace(records(5));
      await medium.crash?.();
      const third = await medium.open();
      assert.deepEqual(await third.read(), records(5));
      await third.close();
    },
  ],
];

const WITH_TEAR: readonly Case[] = [
  [
    "a torn last record is truncated, and later appends take its place",
    async (medium) => {
      const first = await medium.open();
      await first.append(records(1, 2));
      await first.close();
      await medium.tear?.(3);
      const second = await medium.open();
      assert.deepEqual(await second.read(), records(1));
      await second.append(records(3));
      await second.close();
      const third = await medium.open();
      assert.deepEqual(await third.read(), records(1, 3));
      await third.close();
    },
  ],
];

const WITH_FAILED_WRITE: readonly Case[] = [
  [
    "a failed append rejects, blocks later appends and keeps earlier records",
    async (medium) => {
      const first = await medium.open();
      await first.append(records(1));
      medium.failNextWrite?.();
      await assert.rejects(first.append(records(2)));
      await assert.rejects(first.append(records(3)));
      await first.close();
      const second = await medium.open();
      const kept = await second.read();
      assert.deepEqual(kept.slice(0, 1), records(1));
      // Record 2 may have reached the medium although its append failed. Record 3 must not have.
      assert.ok(kept.length <= 2, "a rejected record is not stored");
      await second.close();
    },
  ],
];

/** Declares one test for each case, named `decision log: …`. */
export function decisionLogSuite({ test, factory, supports = {} }: DecisionLogSuiteOptions): void {
  const cases = [
    ...ALWAYS,
    ...(supports.crash ? WITH_CRASH : []),
    ...(supports.tear ? WITH_TEAR : []),
    ...(supports.failWrite ? WITH_FAILED_WRITE : []),
  ];
  for (const [name, run] of cases) {
    test(`decision log: ${name}`, async () => {
      const medium = await factory();
      try {
        await run(medium);
      } finally {
        await medium.dispose();
      }
    });
  }
}

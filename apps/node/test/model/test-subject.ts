/** Declares the model test of one kind of store. `KHONSU_SEED` sets the first seed. */
import { test } from "vitest";
import { runKeys } from "./keys/run-keys.ts";
import { KEYS, type KeyKind, type ProgramOptions } from "./program.ts";
import { runRules } from "./rules/run-rules.ts";
import { runProgram } from "./run-program.ts";
import type { Subject } from "./subjects.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED ?? 1);
const KEY_KINDS = Object.keys(KEYS) as KeyKind[];

interface Size extends Omit<ProgramOptions, "keyKind"> {
  /** The number of programs. The first three cover each kind of key, many rows and each Arrow type. */
  readonly seeds: number;
}

export function testSubject(name: string, open: (seed: number) => Promise<Subject>, size: Size): void {
  const seeds = Array.from({ length: size.seeds }, (_, at) => FIRST_SEED + at);
  const agrees = (isPartitioned: boolean) => async (seed: number) => {
    const subject = await open(seed);
    const keyKind = KEY_KINDS[seed % KEY_KINDS.length]!;
    try {
      await runProgram(subject, seed, {
        ...size,
        keyKind,
        isPartitioned,
        hasManyRows: seed % 4 === 2,
        hasEveryType: seed % 4 === 3,
      });
    } finally {
      await subject.close();
    }
  };
  const hasRules = (isPartitioned: boolean) => async (seed: number) => {
    const subject = await open(seed);
    await runRules(subject, { seed, length: 2 * size.length, isPartitioned }).finally(() => subject.close());
  };
  test.each(seeds)(`${name} agrees with SQLite, seed %i`, agrees(false));
  test.each(seeds)(`${name} agrees with SQLite, with partitions, seed %i`, agrees(true));
  test.each(seeds)(`${name} has the rules of SQLite, seed %i`, hasRules(false));
  test.each(seeds)(`${name} has the rules of SQLite, with partitions, seed %i`, hasRules(true));
  test.each(seeds)(`${name} loses no row to a generated key, seed %i`, async (seed) => {
    const subject = await open(seed);
    await runKeys(subject, { seed, length: Math.ceil(size.length / 4) }).finally(() => subject.close());
  });
}

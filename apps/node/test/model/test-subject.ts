/** Declares the model test of one kind of store. `KHONSU_SEED` sets the first seed. */
import { test } from "vitest";
import { runProgram } from "./run-program.ts";
import type { Subject } from "./subjects.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED ?? 1);

interface Size {
  /** The number of programs. */
  readonly seeds: number;
  /** The number of actions in a program, without its schema changes. */
  readonly length: number;
  readonly schemaChanges: number;
}

export function testSubject(name: string, open: (seed: number) => Promise<Subject>, size: Size): void {
  const seeds = Array.from({ length: size.seeds }, (_, at) => FIRST_SEED + at);
  test.each(seeds)(`${name} agrees with SQLite, seed %i`, async (seed) => {
    const subject = await open(seed);
    try {
      await runProgram(subject, seed, size.length, size.schemaChanges);
    } finally {
      await subject.close();
    }
  });
}

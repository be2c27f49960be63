/** The runs of a statement: one, or one for each row of a batch of parameters. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { type Flow, wait } from "@khonsu/core/tables";
import { aborted } from "../engine/engine.ts";
import type { Arguments, Compiler } from "./compiler.ts";
import { type Input, NO_CELLS } from "./step-reader.ts";

export interface Runs {
  readonly count: number;
  argumentsAt(run: number): Arguments;
  readonly signal: AbortSignal | undefined;
}

/** The runs from one up to another, before their first step. */
export function inputsOf(compiler: Compiler, runs: Runs, from: number, to: number): Input[] {
  const inputs: Input[] = [];
  for (let run = from; run < to && run < runs.count; run++)
    inputs.push({ row: NO_CELLS, constants: compiler.bind(runs.argumentsAt(run)) });
  return inputs;
}

/** Lets other work run between two slices of many runs. */
export function* pause({ signal }: Runs): Flow<void> {
  yield* wait(nextTurn());
  if (signal?.aborted) throw aborted(signal);
}

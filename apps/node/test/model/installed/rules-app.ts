/** The app that runs the transactions of the model test of rules. It is loaded from the installed project. */
import { app } from "@khonsu/app";
import { z } from "zod";
import { type KeyStep, runKeyStep } from "../keys/steps.ts";
import { KEYS, runSteps, type Step, TYPES } from "../rules/steps.ts";

export function makeApp(version: number) {
  const { mutation, query, define } = app({
    tables: { [KEYS.leaves]: TYPES.leaves, [KEYS.children]: TYPES.children, [KEYS.parents]: TYPES.parents },
  });
  return define({
    version: query({ access: "public", run: () => version }),
    write: mutation({
      access: "public",
      route: "t/calls",
      args: z.custom<KeyStep>(),
      run: ({ tx }, step) => runKeyStep(tx, step),
    }),
    run: mutation({
      access: "public",
      route: "t/calls",
      args: z.custom<readonly Step[]>(),
      run: ({ tx }, steps) => runSteps(tx, steps),
    }),
  });
}

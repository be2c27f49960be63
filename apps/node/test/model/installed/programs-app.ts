/** The app that runs the transactions of the model's programs. It is loaded from the installed project. */
import { AppError, app } from "@khonsu/app";
import { z } from "zod";
import { Steps } from "../run-step.ts";
import { ABORTED, type Expectation } from "../sqlite-model.ts";
import { type Columns, TableValues } from "../table-values.ts";
import { olderBatch } from "./older-arrow.ts";

export interface Call {
  readonly columns: Columns;
  readonly expected: Expectation;
  readonly isAborted: boolean;
}

export function makeApp(version: number) {
  const { mutation, query, define } = app({ tables: {} });
  let steps: Steps | undefined;
  return define({
    version: query({ access: "public", run: () => version }),
    run: mutation({
      access: "public",
      route: "t/calls",
      args: z.custom<Call>(),
      async run({ tx }, { columns, expected, isAborted }) {
        steps ??= new Steps({ convert: olderBatch }, new TableValues(columns));
        await steps.transaction(tx, expected, isAborted).catch((error) => {
          throw error === ABORTED ? new AppError(ABORTED) : error;
        });
      },
    }),
  });
}

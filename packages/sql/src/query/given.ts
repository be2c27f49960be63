/** The values that a caller gives for the parameters of a statement, in the forms that its routes take. */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { Runs } from "../direct/runs.ts";
import { type Parameters, parameterRow, valuesOf } from "../parameters.ts";
import { checkPatternValues } from "../planner/like-patterns.ts";
import { argumentAt, argumentOf } from "../values/argument.ts";
import type { Plan } from "./plan.ts";

export interface Given {
  /** For the engine. @throws SqlError if the values do not suit the plan */
  batch(plan: Plan): RecordBatch | undefined;
  /** For the planner's routes. Undefined if only the engine can tell what happens. @throws as `batch` */
  runs(plan: Plan): Runs | undefined;
}

function checked({ patterns }: Plan, values: RecordBatch | undefined): RecordBatch | undefined {
  if (patterns !== undefined && values !== undefined) checkPatternValues(patterns, values);
  return values;
}

/** The statement runs once for each row. */
export class GivenBatch implements Given {
  readonly #batch: RecordBatch | undefined;
  readonly #signal: AbortSignal | undefined;

  constructor(batch: RecordBatch | undefined, signal: AbortSignal | undefined) {
    this.#batch = batch;
    this.#signal = signal;
  }

  batch(plan: Plan): RecordBatch | undefined {
    return checked(plan, this.#batch);
  }

  runs({ parameters, route: { literals } }: Plan): Runs | undefined {
    const [columns, count] = [this.#batch?.data.children ?? [], this.#batch?.numRows ?? 1];
    if (columns.length !== parameters.fields.length || count === 0) return undefined;
    const now = Date.now();
    const argumentsAt = (run: number) => ({
      parameters: columns.map((data) => argumentAt(data, run)),
      literals,
      now,
    });
    return { count, argumentsAt, signal: this.#signal };
  }
}

export class GivenValues implements Given {
  readonly #values: Parameters | undefined;

  constructor(values: Parameters | undefined) {
    this.#values = values;
  }

  batch(plan: Plan): RecordBatch | undefined {
    return checked(plan, parameterRow(plan, this.#values));
  }

  runs(plan: Plan): Runs | undefined {
    const { inferred } = plan.route;
    const parameters = valuesOf(plan.parameters.fields, this.#values).map((value, i) =>
      argumentOf(value, inferred[i]),
    );
    if (parameters.includes(undefined)) return new GivenBatch(this.batch(plan), undefined).runs(plan);
    const given = { parameters, literals: plan.route.literals, now: Date.now() };
    return { count: 1, argumentsAt: () => given, signal: undefined };
  }
}

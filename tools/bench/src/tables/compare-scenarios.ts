/** Compares scenarios by CPU time, which includes the threads of the garbage collector. */
import { Child } from "../child.ts";
import { type CompareOptions, compare, type Prepared } from "../compare.ts";
import type { MeasuredRow } from "../report/row.ts";
import type { ScenarioRequest, ScenarioResponse, ScenarioSpec } from "./scenario-process.ts";

type ScenarioChild = Child<ScenarioRequest, ScenarioResponse>;

export interface ScenarioCase {
  readonly name: string;
  /** The operations of each subject in a round. */
  readonly operations: number;
  readonly subjects: readonly { readonly name: string; readonly spec: ScenarioSpec }[];
}

export interface Compared {
  readonly rows: readonly MeasuredRow[];
  /** The memory of each subject after its rounds, for the suite `scaling`. */
  readonly bytes: readonly number[];
}

/** The compiler needs several rounds to settle. */
const WARM_UP_ROUNDS = 4;

function preparedOf(child: ScenarioChild): Prepared {
  let milliseconds = 0;
  return {
    run: async (operations) => {
      milliseconds += (await child.call({ kind: "run", operations })).amount;
    },
    now: () => milliseconds,
  };
}

/** The processes load and check at the same time, but are measured in turn. */
export async function compareScenarios(
  { name, operations, subjects }: ScenarioCase,
  options: CompareOptions,
): Promise<Compared> {
  const children = subjects.map((): ScenarioChild => new Child("tables/scenario-process.ts"));
  const callAll = (requestOf: (index: number) => ScenarioRequest) =>
    Promise.all(children.map(async (child, i) => (await child.call(requestOf(i))).amount));
  try {
    await callAll((i) => ({ kind: "open", spec: subjects[i]!.spec }));
    const alternating = subjects.map((subject, i) => ({
      name: subject.name,
      prepare: () => preparedOf(children[i]!),
    }));
    const warmUp = WARM_UP_ROUNDS * operations;
    const rows = await compare(
      [{ name, operations, warmUp, slice: operations, subjects: alternating }],
      options,
    );
    const bytes = options.suite === "scaling" ? await callAll(() => ({ kind: "measure memory" })) : [];
    await callAll(() => ({ kind: "check" }));
    return { rows, bytes };
  } catch (cause) {
    throw new Error(`${name}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause });
  } finally {
    await Promise.all(children.map((child) => child.end({ kind: "close" })));
  }
}

/** The plans of recent statements, so that a statement which is not prepared is planned only once. */
import type { Engine } from "../engine/engine.ts";
import { keyOf } from "../tables/names.ts";
import type { Snapshot } from "../tables/table-value.ts";
import { currentShape } from "./inputs.ts";
import { type Plan, planStatement } from "./plan.ts";

const PLANS_MAX = 256;
const TEXT_MAX = 10_000;

export class PlanCache {
  readonly #engine: Engine;
  /** In the order of their last use. */
  readonly #plans = new Map<string, Plan>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** @throws as `planStatement` */
  async get(snapshot: Snapshot, text: string, signal: AbortSignal | undefined): Promise<Plan> {
    const known = this.#plans.get(text);
    const isValid = known !== undefined && (await holdsFor(snapshot, known));
    const plan = isValid ? known : await planStatement(this.#engine, snapshot, text, signal);
    this.#plans.delete(text);
    // A name that was found in another case may stand for another key next time.
    const isStable =
      plan.definition === undefined && plan.tables.every((table) => table.ref.key === keyOf(table));
    if (isStable && text.length <= TEXT_MAX) this.#plans.set(text, plan);
    if (this.#plans.size > PLANS_MAX) this.#plans.delete(this.#plans.keys().next().value!);
    return plan;
  }
}

async function holdsFor(snapshot: Snapshot, { tables }: Plan): Promise<boolean> {
  for (const table of tables) if ((await currentShape(snapshot, table)) === undefined) return false;
  return true;
}

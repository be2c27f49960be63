/** The plans of recent statements, so that a statement which is not prepared is planned only once. */
import type { Engine } from "../engine/engine.ts";
import { counterpartOf, keyOf } from "../tables/names.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import { readShape } from "../tables/table-shape.ts";
import { withoutLiterals } from "../text/constants.ts";
import { tokensOf } from "../text/tokens.ts";
import { currentShape } from "./inputs.ts";
import { type Plan, planStatement, withLiterals } from "./plan.ts";
import type { PlannedTable } from "./planned-table.ts";

const PLANS_MAX = 256;
const TEXT_MAX = 10_000;

export class PlanCache {
  readonly #engine: Engine;
  /**
   * In the order of their last use. A direct statement, one that runs without the engine, is kept under its
   * text without the literals, so that `id = 1` and `id = 2` share a plan.
   */
  readonly #plans = new Map<string, Plan>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /**
   * @param onKnown is called before a cached plan is compared with the tables
   * @throws as `planStatement`
   */
  async get(
    snapshot: Snapshot,
    text: string,
    signal: AbortSignal | undefined,
    onKnown?: (plan: Plan) => void,
  ): Promise<Plan> {
    // `withoutLiterals` marks literals with NUL, so a text with NUL could match another statement's entry.
    const isShort = text.length <= TEXT_MAX && !text.includes("\0");
    const tokens = isShort && !this.#plans.has(text) ? tokensOf(text) : undefined;
    const form = tokens && withoutLiterals(text, tokens);
    const similar = form === undefined ? undefined : this.#plans.get(form);
    const known = similar
      ? withLiterals(similar, text, tokens!)
      : isShort
        ? this.#plans.get(text)
        : undefined;
    if (known !== undefined) onKnown?.(known);
    const isValid = known !== undefined && (await holdsFor(snapshot, known));
    const plan = isValid ? known : await planStatement(this.#engine, snapshot, text, signal);
    const name = plan.direct === undefined ? text : (form ?? text);
    this.#plans.delete(name);
    // A table name that matched only case-insensitively may resolve to another key next time.
    const isExact = (table: PlannedTable) =>
      table.ref.key !== undefined && [keyOf(table), counterpartOf(keyOf(table))].includes(table.ref.key);
    const isStable = plan.definition === undefined && plan.tables.every(isExact);
    if (isStable && isShort) this.#plans.set(name, plan);
    if (this.#plans.size > PLANS_MAX) this.#plans.delete(this.#plans.keys().next().value!);
    return plan;
  }
}

async function holdsFor(snapshot: Snapshot, { tables }: Plan): Promise<boolean> {
  for (const table of tables) {
    const key = keyOf(table);
    if (key !== table.ref.key && (await readShape(snapshot, { key })) !== undefined) return false;
    if ((await currentShape(snapshot, table)) === undefined) return false;
  }
  return true;
}

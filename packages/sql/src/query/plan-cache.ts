/** The plans of recent statements, by their text. A plan holds while the definitions of its tables do. */
import { type Flow, wait } from "@khonsu/core/tables";
import type { Engine } from "../engine/engine.ts";
import { counterpartOf, keyOf } from "../tables/names.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import { formOf } from "../text/literals.ts";
import { tokensOf } from "../text/tokens.ts";
import type { Given } from "./given.ts";
import { type OpenPlan, openPlan } from "./open-plan.ts";
import { type Plan, planStatement, withLiterals } from "./plan.ts";
import type { PlannedTable } from "./planned-table.ts";

const ENTRIES_MAX = 1024;
const TEXT_MAX = 10_000;

export interface PlanRequest {
  readonly text: string;
  /** An earlier plan for the text. */
  readonly known: Plan | undefined;
  /** Whether that plan is the statement's own. Its inputs then show a change of a table without metadata. */
  readonly isPrepared: boolean;
  /** Undefined if the statement is only prepared. */
  readonly given: Given | undefined;
  readonly signal: AbortSignal | undefined;
}

export interface RunRequest extends PlanRequest {
  readonly given: Given;
}

export class PlanCache {
  readonly #engine: () => Promise<Engine>;
  /**
   * In the order of their last use. A statement that runs without the engine is also kept under its text
   * without the literals, so that `id = 1` and `id = 2` share a plan.
   */
  readonly #plans = new Map<string, Plan>();

  constructor(engine: () => Promise<Engine>) {
    this.#engine = engine;
  }

  /** A plan that may be outdated. */
  find(text: string): Plan | undefined {
    const known = this.#plans.get(text);
    if (known?.given === text) return this.#keep(text, known);
    if (!isShort(text)) return undefined;
    const tokens = tokensOf(text);
    const form = formOf(text, tokens);
    const similar = form && this.#plans.get(form.text);
    const literals = similar?.route.readLiterals?.(form!.literals);
    if (literals === undefined) return undefined;
    const plan = withLiterals(this.#keep(form!.text, similar!), text, literals);
    // A text without parameters is unlikely to come again.
    return plan.parameters.fields.length > 0 ? this.#keep(text, plan) : plan;
  }

  /** The plan for the tables as the transaction sees them. @throws as `planStatement` */
  *open(snapshot: Snapshot, request: PlanRequest): Flow<OpenPlan> {
    const { known, given, isPrepared } = request;
    const opened = known && (yield* openPlan(snapshot, known, given, !isPrepared));
    if (opened?.tables !== undefined) return opened;
    return yield* openPlan(snapshot, yield* wait(this.#plan(snapshot, request)), given, false);
  }

  async #plan(snapshot: Snapshot, { text, signal }: PlanRequest): Promise<Plan> {
    this.#plans.delete(text);
    const plan = await planStatement(await this.#engine(), snapshot, text, signal);
    // A table name that matched only case-insensitively may resolve to another key next time.
    const isExact = (table: PlannedTable) =>
      table.ref.key !== undefined && [keyOf(table), counterpartOf(keyOf(table))].includes(table.ref.key);
    if (plan.definition !== undefined || !plan.tables.every(isExact) || !isShort(text)) return plan;
    // Positions in a text that was rewritten depend on its literals.
    const form = plan.route.readLiterals && plan.text === text ? formOf(text, tokensOf(text)) : undefined;
    if (form !== undefined) this.#keep(form.text, plan);
    return this.#keep(text, plan);
  }

  #keep(name: string, plan: Plan): Plan {
    const plans = this.#plans;
    plans.delete(name);
    plans.set(name, plan);
    if (plans.size > ENTRIES_MAX) plans.delete(plans.keys().next().value!);
    return plan;
  }
}

/** `formOf` marks literals with NUL, so a text with NUL could match another statement's entry. */
function isShort(text: string): boolean {
  return text.length <= TEXT_MAX && !text.includes("\0");
}

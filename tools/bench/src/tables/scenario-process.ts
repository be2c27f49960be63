/** Runs one scenario, so that it shares neither its heap nor its compiled code with another. */
import { replyToParent } from "../child.ts";
import { usedBytes } from "../used-bytes.ts";
import { openScalingScenario, type ScalingSpec } from "./dimensions.ts";
import { openRowScenario, type RowSpec } from "./row-workloads.ts";
import type { Scenario } from "./scenario.ts";

export type ScenarioSpec = RowSpec | ScalingSpec;

export type ScenarioRequest =
  | { readonly kind: "open"; readonly spec: ScenarioSpec }
  | { readonly kind: "run"; readonly operations: number }
  | { readonly kind: "measure memory" | "check" | "close" };

export interface ScenarioResponse {
  readonly kind: "done";
  /** The CPU milliseconds of a run, or the bytes that the scenario holds. */
  readonly amount: number;
}

let scenario: Scenario;
let emptyBytes = 0;

async function respond(request: ScenarioRequest): Promise<number> {
  if (request.kind === "run") {
    const before = process.cpuUsage();
    await scenario.run(request.operations);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1000;
  }
  if (request.kind === "measure memory") return (await usedBytes()) - emptyBytes;
  if (request.kind === "check") await scenario.check();
  if (request.kind === "open") {
    const { spec } = request;
    if (spec.suite === "scaling") emptyBytes = await usedBytes();
    scenario = await (spec.suite === "rows" ? openRowScenario(spec) : openScalingScenario(spec));
  }
  return 0;
}

replyToParent<ScenarioRequest, ScenarioResponse>(async (request) => ({
  kind: "done",
  amount: await respond(request),
}));

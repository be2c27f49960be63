/** What all calls of a running app share: its options with their defaults, its clocks and its supervisor. */
import { type Runtime, systemRuntime } from "@khonsu/core";
import { CallError } from "../errors.ts";
import { type NextTurn, nextTurnOf } from "../next-turn.ts";
import type { AppEvent, AppLimits, StartAppOptions } from "../options.ts";
import { type WorkClock, workClockOf } from "./batch-time.ts";
import { StuckCalls } from "./stuck-calls.ts";
import type { Supervisor } from "./supervisor.ts";
import { Validations } from "./validations.ts";

export interface Environment {
  readonly limits: AppLimits;
  readonly runtime: Runtime;
  readonly wallClock: () => number;
  readonly onEvent: (event: AppEvent) => void;
  readonly nextTurn: NextTurn;
  readonly workClock: WorkClock;
  /** Defined in a node that owns its process. */
  readonly supervisor: Supervisor | undefined;
  /** Defined together with the supervisor. */
  readonly validations: Validations | undefined;
  readonly stuck: StuckCalls;
}

const MIB = 2 ** 20;
const DEFAULT_LIMITS: AppLimits = {
  timeoutMs: 10_000,
  openCallsMax: 10_000,
  openBytesMax: 64 * MIB,
  resultBytesMax: MIB,
  batchCallsMax: 1024,
  batchBytesMax: MIB,
  batchMs: 20,
  stallMs: 250,
  holdMs: 1000,
  slowMs: 100,
  retentionMs: 120_000,
  jobsMax: 64,
  actionsMax: 64,
};

/** @throws CallError `KHONSU_INVALID_OPTION` */
export function environmentOf(options: StartAppOptions, supervisor?: Supervisor): Environment {
  const { runtime = systemRuntime, wallClock = Date.now, onEvent = printError } = options;
  if (![undefined, "automatic", "manual"].includes(options.jobs))
    throw new CallError("KHONSU_INVALID_OPTION", `jobs must be automatic or manual: ${options.jobs}`);
  const limits = { ...DEFAULT_LIMITS, ...options.limits };
  for (const [name, value] of Object.entries(limits)) {
    if (name in DEFAULT_LIMITS && Number.isSafeInteger(value) && value > 0) continue;
    throw new CallError(
      "KHONSU_INVALID_OPTION",
      `${name} is not a limit with a positive whole number: ${value}`,
    );
  }
  const nextTurn = supervisor?.nextTurn ?? nextTurnOf(runtime);
  const stuck = new StuckCalls(runtime);
  const validations = supervisor && new Validations(supervisor, stuck);
  const workClock = workClockOf(runtime);
  return { limits, runtime, wallClock, onEvent, nextTurn, workClock, supervisor, validations, stuck };
}

function printError(event: AppEvent): void {
  if ("error" in event) console.error(event);
}

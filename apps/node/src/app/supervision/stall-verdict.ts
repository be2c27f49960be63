/** AP-28: decides what to do about a thread that has stalled, from the place at which it was paused. */
import type { Origin } from "./origins.ts";

export interface Stall {
  /** The origins of the frames, innermost first. */
  readonly origins: readonly Origin[];
  /** What the running code is known to belong to. */
  readonly owner: "function" | "module" | undefined;
  /** Whether a promise job runs, rather than a timer or another callback itself. */
  readonly isInJob: boolean;
  readonly isDeploying: boolean;
}

export type Verdict =
  /** The app's code can be ended here. */
  | "terminate"
  /** The app has called the store, whose operation must not be cut short. */
  | "stepOut"
  /** The thread is between two promise jobs, where a loop of `await`s is nearly always found. */
  | "stepInto"
  /** A job of the store is running for the app, whose own job will follow. */
  | "retry"
  /** The app's code is stuck where ending it would abort the process, or leave the node's work half done. */
  | "exit"
  /** Every replica applies the same large entry, so all would exit, and again at each restart. */
  | "wait";

export function verdictOn({ origins, owner, isInJob, isDeploying }: Stall): Verdict {
  const frames = origins.filter((origin) => origin !== "builtin");
  if (isDeploying && owner !== "function") return "wait";
  if (frames.length === 0) return isInJob ? "stepInto" : "wait";
  if (!frames.includes("app") && owner !== "function" && (owner === undefined || frames[0] === "node"))
    return "wait";
  // The store may call a package, such as the app's copy of a row type.
  const inner = frames.slice(0, frames.includes("node") ? frames.indexOf("node") : frames.length);
  if (!inner.includes("app") && frames.slice(inner.length).some((origin) => origin !== "node"))
    return "stepOut";
  if (frames[0] === "node") return "retry";
  // The node begins a function's code in a turn of its own. A job that it has no part in is the app's own.
  return isInJob && (owner === "function" || frames.at(-1) !== "node") ? "terminate" : "exit";
}

/**
 * Runs commands of the command line sequentially in one process, so that a test need not load all modules for
 * each of them. In `test:long` each command has its own process.
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { isLong } from "@khonsu/properties/how-many";
import type { Order, Report } from "./khonsu-host.ts";
import { khonsuEnvironment, type Outcome, runKhonsuWith, type Surroundings } from "./run-khonsu.ts";

interface Host {
  readonly process: ChildProcess;
  /** Rejects once the process has ended. */
  readonly ended: Promise<never>;
}

let host: Host | undefined;
let last: Promise<unknown> = Promise.resolve();

export function quickKhonsu(surroundings: Surroundings, ...args: string[]): Promise<Outcome> {
  if (isLong) return runKhonsuWith(surroundings, ...args);
  const outcome = last.then(() => ask(surroundings, args));
  last = outcome.catch(() => {});
  return outcome;
}

async function ask({ env, input = "" }: Surroundings, args: readonly string[]): Promise<Outcome> {
  host ??= startHost();
  const order: Order = {
    args,
    env: { ...khonsuEnvironment(), ...env },
    input: Buffer.from(input).toString("base64"),
  };
  const waiting = new AbortController();
  const answered = once(host.process, "message", { signal: waiting.signal });
  host.process.send(order);
  try {
    const [{ outcome, isLast }] = (await Promise.race([answered, host.ended])) as [Report];
    if (isLast) host = undefined;
    return outcome;
  } finally {
    answered.catch(() => {});
    waiting.abort();
  }
}

function startHost(): Host {
  const child = fork(new URL("khonsu-host.ts", import.meta.url), { execArgv: [] });
  // The child ends with this process, which does not wait for it.
  child.unref();
  child.channel?.unref();
  const ended = once(child, "exit").then(() => {
    if (host?.process === child) host = undefined;
    throw new Error("The process that runs the commands has ended");
  });
  ended.catch(() => {});
  return { process: child, ended };
}

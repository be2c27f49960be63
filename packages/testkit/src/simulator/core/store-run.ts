// What the simulations of the embedded store share: its runtime, and the wait for its clients.

import type { Runtime } from "@khonsu/core";
import { SimulationFailure } from "../failure.ts";
import type { Prng } from "../prng.ts";
import type { Scheduler } from "../scheduler.ts";

const LIMIT_US = 600_000_000;

export function runtimeOf(scheduler: Scheduler, random: Prng): Runtime {
  const draws = random.split("runtime");
  return {
    now: () => scheduler.nowUs / 1000,
    random: () => draws.fraction(),
    schedule: (milliseconds, action) => {
      const timer = scheduler.after(milliseconds * 1000, action);
      return () => timer.cancel();
    },
  };
}

/** Advances the time until all clients have ended. @throws the error of the first one that fails */
export async function runClients(scheduler: Scheduler, clients: readonly Promise<unknown>[]): Promise<void> {
  let ended: { readonly error?: unknown } | undefined;
  Promise.all(clients).then(
    () => {
      ended = {};
    },
    (error) => {
      ended = { error };
    },
  );
  await scheduler.runUntilAsync(LIMIT_US, () => ended !== undefined);
  if (ended === undefined) throw new SimulationFailure("liveness", "clients-end", "A client waits for ever");
  if (ended.error !== undefined) throw ended.error;
}

/** Whether the store stopped during the transaction. Then nothing of it was committed. */
export function isStop(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "KHONSU_STORAGE_FAILED";
}

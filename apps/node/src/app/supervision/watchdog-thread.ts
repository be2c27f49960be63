/**
 * AP-28: the thread that notices when the main thread has stalled. It pauses that one through a session of
 * the inspector, which opens no port, lets it judge its own stack, and carries out the verdict.
 */
import { Session } from "node:inspector/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { workerData } from "node:worker_threads";
import { MainThread } from "./main-thread.ts";
import type { Frame } from "./origins.ts";
import type { Verdict } from "./stall-verdict.ts";
import { HEARTBEAT, IS_DEBUGGED, type WatchdogData } from "./watchdog-protocol.ts";

const { intervalMs, limitMs, shared } = workerData as WatchdogData;
/**
 * The thread may be paused in innocent code just after a stall, such as a long garbage collection. So it
 * first gets this many milliseconds to run, and a verdict counts only if it is given twice.
 */
const CONFIRMATION_MS = 250;
/** The time between two looks at a thread that is left alone, in milliseconds. */
const WAIT_MS = 1000;

/** Pauses the thread, and steps it to where there is a verdict. */
async function settledVerdict(
  main: MainThread,
  judge: (frames: Frame[]) => Promise<Verdict | undefined>,
): Promise<Verdict | undefined> {
  let verdict = await judge(await main.pause("pause"));
  while (verdict === "stepInto" || verdict === "stepOut") verdict = await judge(await main.pause(verdict));
  return verdict;
}

/** Returns once the main thread runs again. */
async function interrupt(heartbeat: number): Promise<void> {
  const main = new MainThread(new Session(), intervalMs);
  const isStalled = () => Atomics.load(shared, HEARTBEAT) === heartbeat;
  const noticedAt = performance.now();
  try {
    await main.connect();
    for (let previous: Verdict | undefined; isStalled();) {
      const verdict = await settledVerdict(main, async (frames) => {
        const milliseconds = limitMs + performance.now() - noticedAt;
        // The thread stands still here, so nothing changes between the verdict and its effect.
        return isStalled() ? main.call("judge", frames, milliseconds, previous) : undefined;
      });
      const isConfirmed = verdict === previous;
      // Node waits for the end of all sessions before it exits.
      if (verdict === "exit" && isConfirmed) return void main.call("exit").catch(() => {});
      await main.resume(verdict === "terminate" && isConfirmed);
      if (verdict === "terminate" && isConfirmed) return;
      const pauseMs = verdict === "retry" ? 1 : isConfirmed ? WAIT_MS : CONFIRMATION_MS;
      for (let waitedMs = 0; waitedMs < pauseMs && isStalled(); waitedMs += intervalMs)
        await sleep(Math.min(intervalMs, pauseMs - waitedMs));
      if (verdict !== "retry") previous = verdict;
    }
  } finally {
    main.disconnect();
  }
}

// Messages of the inspector do not keep the thread's event loop alive.
setInterval(() => {}, 2 ** 30);
// Intervals are counted rather than measured, since this thread stands still too while the process is
// stopped.
for (let heartbeat = -1, stalledMs = 0; ; await sleep(intervalMs)) {
  const present = Atomics.load(shared, HEARTBEAT);
  stalledMs = present === heartbeat && Atomics.load(shared, IS_DEBUGGED) === 0 ? stalledMs + intervalMs : 0;
  heartbeat = present;
  if (stalledMs < limitMs) continue;
  await interrupt(heartbeat);
  stalledMs = 0;
}

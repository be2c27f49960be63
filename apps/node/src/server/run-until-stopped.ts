/**
 * Runs a node as a process. The first SIGTERM or SIGINT stops the node gracefully, a second one ends the
 * process immediately.
 */
import { flushCompileCache } from "node:module";
import type { RunningNode } from "../node/running-node.ts";

/**
 * Calls `onServing` once the node serves. Ends the process when the node has stopped.
 * @throws the reason why the node cannot serve
 */
export async function runUntilStopped(node: RunningNode, onServing: () => void): Promise<never> {
  const signals = stopOnSignals(node);
  try {
    await Promise.race([node.ready(), signals.stopped]);
  } catch (error) {
    if (!signals.isStopping) {
      await node.stop({ force: true });
      throw error;
    }
  }
  if (!signals.isStopping) {
    onServing();
    // Node would write the compile cache only at the end of the process. A process that is killed would then
    // start slowly the next time.
    flushCompileCache();
  }
  await signals.stopped;
  // Remaining timers would keep the process alive for some seconds.
  process.exit();
}

/** `stopped` resolves once the node has stopped after a signal. */
function stopOnSignals(node: RunningNode): { readonly isStopping: boolean; readonly stopped: Promise<void> } {
  const { promise: stopped, resolve, reject } = Promise.withResolvers<void>();
  const signals = { isStopping: false, stopped };
  const onSignal = (signal: NodeJS.Signals): void => {
    // The process ends as in a crash. Everything that was acknowledged is on disk.
    if (signals.isStopping) process.exit(signal === "SIGINT" ? 130 : 143);
    signals.isStopping = true;
    node.stop().then(resolve, reject);
  };
  process.on("SIGTERM", onSignal);
  process.on("SIGINT", onSignal);
  return signals;
}

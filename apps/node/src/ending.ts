/**
 * Cleans up when a command is interrupted: it restores the terminal, removes partial files, and prints how to
 * continue. The exit status is the one that shells use, such as 130 after Ctrl-C.
 */
import { constants } from "node:os";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
const restores = new Set<() => void>();

/**
 * Runs `restore` when the process ends, for any reason. Later registrations run first, so a child process is
 * killed before its directory is removed.
 * @returns a function that runs it immediately instead
 */
export function atEnd(restore: () => void): () => void {
  if (restores.size === 0) process.on("exit", restoreAll);
  restores.add(restore);
  return () => {
    if (restores.delete(restore)) restore();
    if (restores.size === 0) process.off("exit", restoreAll);
  };
}

/**
 * Ends the process gracefully when it receives a signal.
 * @param advice tells the user how to continue
 */
export function endAtSignals(advice?: () => string): Disposable {
  const end = (signal: (typeof SIGNALS)[number]): never => {
    restoreAll();
    if (advice !== undefined) process.stderr.write(`khonsu: interrupted. ${advice()}\n`);
    process.exit(128 + constants.signals[signal]);
  };
  for (const signal of SIGNALS) process.on(signal, end);
  return {
    [Symbol.dispose]: () => {
      for (const signal of SIGNALS) process.off(signal, end);
    },
  };
}

function restoreAll(): void {
  for (const restore of [...restores].reverse()) restore();
  restores.clear();
}

/** Shows the steps of a build during an installation. */
import { closeSync, openSync, writeSync } from "node:fs";

const REPEAT_MS = 10_000;
const TERMINAL = process.platform === "win32" ? "\\\\.\\CONOUT$" : "/dev/tty";

/** Runs `work`, and prints its name at the start and every ten seconds. */
export async function step(name: string, work: () => Promise<unknown>): Promise<void> {
  const begun = performance.now();
  const seconds = () => Math.round((performance.now() - begun) / 1000);
  show(`khonsu: ${name}`);
  const timer = setInterval(() => show(`khonsu: ${name}, ${seconds()} s`), REPEAT_MS);
  await work().finally(() => clearInterval(timer));
}

/** npm hides the output of a dependency's build, so the line goes to the terminal if there is one. */
function show(line: string): void {
  const isQuiet = ["silent", "error"].includes(process.env.npm_config_loglevel ?? "");
  if (isQuiet) return;
  try {
    const terminal = openSync(TERMINAL, "w");
    // The carriage return overwrites npm's spinner.
    writeSync(terminal, `\r${line}\n`);
    closeSync(terminal);
  } catch {
    process.stderr.write(`${line}\n`);
  }
}

/**
 * Runs the command line as a separate process, as users do, and returns its two outputs and its exit status.
 */

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";

export interface Outcome {
  readonly status: number;
  readonly stdout: string;
  readonly stderr: string;
}

const MAIN = fileURLToPath(new URL("../bin/khonsu.mjs", import.meta.url));

export function runKhonsu(...args: string[]): Promise<Outcome> {
  return runKhonsuWith({}, ...args);
}

export interface Surroundings {
  readonly env?: NodeJS.ProcessEnv;
  /** The content of standard input. Default: nothing. */
  readonly input?: string | Uint8Array;
}

export function runKhonsuWith({ env = {}, input }: Surroundings, ...args: string[]): Promise<Outcome> {
  return new Promise((resolve) => {
    const options = { env: { ...khonsuEnvironment(), ...env }, maxBuffer: 2 ** 28 };
    const child = execFile(process.execPath, [MAIN, ...args], options, (error, stdout, stderr) => {
      const status = typeof error?.code === "number" ? error.code : error === null ? 0 : -1;
      resolve({ status, stdout, stderr });
    });
    child.stdin!.end(input);
  });
}

/**
 * Runs a command until it prints `line` on standard error, then asks it to end.
 * @returns its exit status
 */
export async function endKhonsuAt(line: RegExp, env: NodeJS.ProcessEnv, ...args: string[]): Promise<number> {
  const stdio = ["ignore", "ignore", "pipe"] as const;
  const child = spawn(process.execPath, [MAIN, ...args], {
    env: { ...process.env, ...env },
    stdio: [...stdio],
  });
  const closed = once(child, "close");
  for await (const each of createInterface({ input: child.stderr! }))
    if (line.test(each)) child.kill("SIGTERM");
  const [status] = await closed;
  return status;
}

/** Runs a command whose standard output has no reader any more, as behind `head`. */
export async function runKhonsuUnread(...args: string[]): Promise<Omit<Outcome, "stdout">> {
  const child = spawn(process.execPath, [MAIN, ...args], { env: khonsuEnvironment() });
  child.stdout.destroy();
  const [stderr, [status]] = await Promise.all([text(child.stderr), once(child, "close")]);
  return { status, stderr };
}

/** The path of a file beside the tests. */
export function testPath(name: string): string {
  return fileURLToPath(new URL(name, import.meta.url));
}

/** An environment without colours that hides the nodes that this machine's user runs. */
export function khonsuEnvironment(): NodeJS.ProcessEnv {
  const { FORCE_COLOR: _, ...env } = process.env;
  // The timeout is long, for a busy machine. The home folder does not exist, so tests do not find the user's
  // own nodes.
  return { ...env, NO_COLOR: "1", KHONSU_TIMEOUT: "120", KHONSU_HOME: testPath("no-home") };
}

/** A server as a child process, which can be killed and started again. It ends with this process. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { atEnd } from "../ending.ts";

/** How many lines of output are kept for error messages. */
const LOG_LINES_MAX = 100;

export class ServerProcess {
  /** The program and its arguments, for the next start. */
  command: readonly string[];
  readonly #log: string[] = [];
  #child: ChildProcess | undefined;

  constructor(command: readonly string[]) {
    this.command = command;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null;
  }

  /** The last lines of its output. */
  get log(): string {
    return this.#log.join("\n");
  }

  /**
   * Starts the process. Resolves once it runs, or, with `readyText`, once it has printed that or has ended.
   * @returns whether it is running
   * @throws Error if the program does not exist
   */
  async start(readyText?: string): Promise<boolean> {
    if (this.isRunning) throw new Error(`Invariant: ${this.command.join(" ")} is not running yet`);
    const [program, ...args] = this.command;
    const env = { ...process.env, NO_COLOR: "1" };
    const child = spawn(program!, args, { stdio: ["ignore", "pipe", "pipe"], env });
    this.#child = child;
    const kill = atEnd(() => child.kill("SIGKILL"));
    child.once("close", kill);
    return new Promise((resolve, reject) => {
      child.once("error", reject).once("close", () => resolve(false));
      if (readyText === undefined) child.once("spawn", () => resolve(true));
      for (const input of [child.stdout, child.stderr]) {
        createInterface({ input }).on("line", (line) => {
          if (this.#log.push(line) > LOG_LINES_MAX) this.#log.shift();
          if (input === child.stdout && readyText !== undefined && line.includes(readyText)) resolve(true);
        });
      }
    });
  }

  /** Sends a signal, such as SIGSTOP to pause the process. */
  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  /**
   * Sends a signal, and waits for the end of the process if it is running.
   * @returns the exit status; null if a signal ended the process
   */
  async end(signal: "SIGKILL" | "SIGTERM"): Promise<number | null> {
    const child = this.#child;
    if (child === undefined || !this.isRunning) return child?.exitCode ?? null;
    const exited = once(child, "exit");
    child.kill(signal);
    return (await exited)[0];
  }
}

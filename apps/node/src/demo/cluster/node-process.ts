/**
 * A node of the demo: `khonsu serve` as a process, which can be killed and started again on the same
 * directory. It ends with the demo.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { CommandError } from "../../failure.ts";
import type { NodeStatus } from "../../node/node-status.ts";

const MAIN = fileURLToPath(new URL("../../../bin/khonsu.mjs", import.meta.url));
/** How many lines of the log are kept, to be shown if the node exits unexpectedly. */
const LOG_LINES_MAX = 40;
const STATUS_MS = 5000;

export class NodeProcess {
  readonly node: number;
  /** The node's address, as host:port. */
  readonly address: string;
  readonly #config: string;
  readonly #log: string[] = [];
  #child: ChildProcess | undefined;

  /** @param config the path of the node's configuration file */
  constructor(node: number, address: string, config: string) {
    this.node = node;
    this.address = address;
    this.#config = config;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get log(): string {
    return this.#log.join("\n");
  }

  /**
   * Starts the process. Resolves once it serves.
   * @throws CommandError if it ends before that
   */
  async start(): Promise<void> {
    const child = spawn(process.execPath, [MAIN, "serve", "--config", this.#config], {
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...process.env, NO_COLOR: "1" },
    });
    this.#child = child;
    // The process is killed before the directory is removed, since it would create the directory again.
    process.prependListener("exit", this.#killAtOnce);
    createInterface({ input: child.stderr! }).on("line", (line) => {
      this.#log.push(line);
      if (this.#log.length > LOG_LINES_MAX) this.#log.shift();
    });
    if (await saysThatItServes(child)) return;
    throw new CommandError(`Node ${this.node} of the demo ended before it served:\n${this.log}`);
  }

  /** Kills the process with SIGKILL, which it cannot handle. Resolves once it has ended. */
  async kill(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    process.off("exit", this.#killAtOnce);
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const exited = once(child, "exit");
    child.kill("SIGKILL");
    await exited;
  }

  /** The node's status; undefined while it does not respond. */
  async status(): Promise<NodeStatus | undefined> {
    try {
      const signal = AbortSignal.timeout(STATUS_MS);
      const response = await fetch(`http://${this.address}/status.json`, { signal });
      return response.ok ? ((await response.json()) as NodeStatus) : undefined;
    } catch {
      return undefined;
    }
  }

  readonly #killAtOnce = (): void => void this.#child?.kill("SIGKILL");
}

/** Whether the process reports that it serves. False if it ends before that. */
async function saysThatItServes(child: ChildProcess): Promise<boolean> {
  const lines = createInterface({ input: child.stdout! });
  const says = new Promise<boolean>((resolve) => {
    lines.on("line", (line) => line.includes(" serves at ") && resolve(true));
  });
  return Promise.race([says, once(child, "exit").then(() => false)]);
}

/**
 * A node as a separate process: `khonsu serve`, which can be killed, paused and started again on the same
 * directory.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { rm } from "node:fs/promises";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import type { ProtocolRange } from "@khonsu/transport-connect";
import { builtProgram } from "../../../../tools/one-package/src/built-program.ts";
import type { NodeStatus } from "../../src/node/node-status.ts";

const MAIN = fileURLToPath(new URL("../../bin/khonsu.mjs", import.meta.url));
/** How many lines of the log are kept for error messages. */
const LOG_LINES_MAX = 200;

export class NodeProcess {
  readonly node: number;
  readonly address: string;
  /** The path of its configuration file. */
  readonly config: string;
  /** The program and its first arguments. */
  #program: readonly string[] = [MAIN, "serve"];
  readonly #data: string;
  readonly #log: string[] = [];
  #child: ChildProcess | undefined;

  /**
   * @param config the path of the configuration file
   * @param data the path of the data directory
   */
  constructor(node: number, address: string, config: string, data: string) {
    this.node = node;
    this.address = address;
    this.config = config;
    this.#data = data;
  }

  /** Sets the peer protocol versions that the node supports after its next start. */
  async speak({ min, max }: ProtocolRange): Promise<void> {
    const program = await builtProgram("apps/node", "test/processes/serve-speaking.ts");
    this.#program = [program, `--speaks=${min}-${max}`];
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  get log(): string {
    return this.#log.join("\n");
  }

  /**
   * Starts the process. `serves` resolves once the node reports that it serves, and rejects if the process
   * ends before.
   */
  start(): { readonly serves: Promise<void> } {
    if (this.#child !== undefined) throw new Error(`node ${this.node} runs already`);
    const child = spawn(process.execPath, [...this.#program, "--config", this.config], {
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...process.env, NO_COLOR: "1" },
    });
    this.#child = child;
    const lines = createInterface({ input: child.stderr! });
    lines.on("line", (line) => {
      this.#log.push(line);
      if (this.#log.length > LOG_LINES_MAX) this.#log.shift();
    });
    const serves = this.#untilServing(child);
    // A test that kills the process first does not wait for `serves`. The rejection must not end the test
    // then.
    serves.catch(() => {});
    return { serves };
  }

  async #untilServing(child: ChildProcess): Promise<void> {
    const isServing = (async () => {
      for await (const line of createInterface({ input: child.stdout! })) {
        if (line.includes(" serves at ")) return true;
      }
      return false;
    })();
    const ended = once(child, "exit").then(() => false);
    if (!(await Promise.race([isServing, ended]))) {
      throw new Error(`node ${this.node} ended before it served:\n${this.log}`);
    }
  }

  /**
   * Sends a signal and waits for the end of the process.
   * @returns the exit status; null if the signal ended the process
   */
  async end(signal: "SIGKILL" | "SIGTERM"): Promise<number | null> {
    const child = this.#child;
    if (child === undefined) return null;
    this.#child = undefined;
    if (child.exitCode !== null || child.signalCode !== null) return child.exitCode;
    const exited = once(child, "exit");
    child.kill(signal);
    const [status] = await exited;
    return status;
  }

  /** Deletes the node's data, as if it lost its disk. The node must not run. */
  wipe(): Promise<void> {
    if (this.isRunning) throw new Error(`node ${this.node} runs`);
    return rm(this.#data, { recursive: true });
  }

  /** Pauses the process with SIGSTOP or continues it with SIGCONT. */
  pause(isPaused: boolean): void {
    this.#child?.kill(isPaused ? "SIGSTOP" : "SIGCONT");
  }

  async status(): Promise<NodeStatus> {
    const response = await fetch(`http://${this.address}/status.json`, { signal: AbortSignal.timeout(5000) });
    return (await response.json()) as NodeStatus;
  }
}

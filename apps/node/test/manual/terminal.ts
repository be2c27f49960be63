/** A user's shell in a new project that has Khonsu installed, with a home directory of its own. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { expect } from "vitest";
import { atEnd } from "../../src/ending.ts";
import { freePorts } from "../../src/launcher/free-ports.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { khonsuEnvironment, testPath } from "../run-khonsu.ts";

/** The manual's addresses and system paths may be in use on this machine. They must all be replaced. */
const NOT_OURS = /:5005\d\b|:2379\b|--host 10\.|\/var\/lib\/|https:\/\/\S+\/jwks/;

export class Terminal implements AsyncDisposable {
  readonly env: NodeJS.ProcessEnv;
  readonly #directory = new TemporaryDirectory("khonsu-manual-");
  readonly #replacements = new Map<string, string>();
  readonly #nodes = new AsyncDisposableStack();
  /** The addresses of the nodes that were started, in order, and the functions that stop them. */
  readonly started: { readonly address: string; readonly stop: () => Promise<unknown> }[] = [];

  constructor() {
    const [modules, installed] = [this.path("node_modules"), testPath("../node_modules")];
    mkdirSync(join(modules, ".bin"), { recursive: true });
    for (const name of readdirSync(installed))
      if (!name.startsWith(".")) symlinkSync(join(installed, name), join(modules, name));
    const khonsu = `#!/bin/sh\nexec node "${testPath("../bin/khonsu.mjs")}" "$@"\n`;
    writeFileSync(join(modules, ".bin/khonsu"), khonsu, { mode: 0o755 });
    const inherited = Object.entries(khonsuEnvironment()).filter(([name]) => !/^(npm|khonsu)_/i.test(name));
    this.env = {
      ...Object.fromEntries(inherited),
      PATH: [join(modules, ".bin"), dirname(process.execPath), process.env.PATH].join(delimiter),
      KHONSU_HOME: this.path("home"),
      KHONSU_TIMEOUT: "120",
      npm_config_offline: "true",
    };
  }

  path(name: string): string {
    return join(this.#directory.path, name);
  }

  write(name: string, text: string): void {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    writeFileSync(this.path(name), this.#replaced(text));
  }

  /** Replaces a placeholder or an address of the manual in all later commands and files. */
  replace(text: string, by: string): void {
    this.#replacements.set(text, by);
  }

  /** Replaces addresses of the manual by free ones on loopback, and returns their ports. */
  async reserve(...addresses: readonly string[]): Promise<number[]> {
    const ports = await freePorts(addresses.length);
    for (const [index, address] of addresses.entries()) this.replace(address, `127.0.0.1:${ports[index]}`);
    return ports;
  }

  /**
   * @returns both outputs
   * @throws Error if a command of the script fails
   */
  async run(script: string): Promise<string> {
    const args = ["-e", "-o", "pipefail", "-c", `exec 2>&1\n${this.#replaced(script)}`];
    const running = promisify(execFile)("bash", args, { cwd: this.path("."), env: this.env });
    running.child.stdin!.end();
    const { stdout } = await running.catch((error) => {
      throw new Error(`${script}\nfailed with ${error.code}: ${error.stdout}`);
    });
    return stdout;
  }

  /** Waits until all nodes are ready, as the manual tells its reader to. */
  async untilWell(): Promise<void> {
    const status = () => this.run("khonsu status").catch(String);
    await expect.poll(status, { timeout: 60_000, interval: 200 }).toMatch(/^[^\n]*all well/);
  }

  /** Starts a node as in another terminal, and waits until it serves. `start` gets a free port. */
  async start(command: string): Promise<void> {
    const port = command.includes("khonsu start") ? { KHONSU_LISTEN_PORT: `${await freePorts(1)}` } : {};
    const options = { cwd: this.path("."), env: { ...this.env, ...port }, detached: true };
    const child = spawn("bash", ["-c", this.#replaced(command)], options);
    const closed = once(child, "close");
    let [output, isOpen] = ["", true];
    child.once("exit", () => (isOpen = false));
    // Like Ctrl-C, the signal goes to the whole group, which may include npx.
    const end = (signal: NodeJS.Signals) => {
      if (isOpen) process.kill(-child.pid!, signal);
      return closed;
    };
    const kill = atEnd(() => end("SIGKILL"));
    this.#nodes.defer(async () => {
      kill();
      await closed;
    });
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
    const address = () => /^khonsu: node .* serves at (\S+)/m.exec(output)?.[1];
    await expect.poll(() => !isOpen || address() !== undefined, { timeout: 60_000 }).toBe(true);
    expect(address(), `${command}\n${output}`).toBeDefined();
    this.started.push({ address: address()!, stop: () => end("SIGINT") });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#nodes.disposeAsync();
    this.#directory[Symbol.dispose]();
  }

  #replaced(text: string): string {
    let result = text;
    for (const [from, to] of this.#replacements) result = result.replaceAll(from, to);
    const ours = [...this.#replacements.values()].reduce((rest, to) => rest.replaceAll(to, ""), result);
    expect(ours).not.toMatch(NOT_OURS);
    return result;
  }
}

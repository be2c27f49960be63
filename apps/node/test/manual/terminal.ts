/** A user's shell in a new folder, with a home directory of its own. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { expect } from "vitest";
import { atEnd } from "../../src/ending.ts";
import { freePorts } from "../../src/launcher/free-ports.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { khonsuEnvironment, testPath } from "../run-khonsu.ts";

/** The manual's addresses and system paths may be in use on this machine. They must all be replaced. */
const NOT_OURS = /:5005\d\b|--port 5005\d\b|:8000\b|:2379\b|--host 10\.|\/var\/lib\/|https:\/\/\S+\/jwks/;
const NODE_SERVES = /^khonsu: node .* serves at (\S+)/m;

export interface Server {
  /** What it has printed so far, on both outputs. */
  output(): string;
  /** Sends the signal of a key, by default that of Ctrl-C, and waits until its processes have ended. */
  stop(signal?: "SIGINT" | "SIGQUIT"): Promise<unknown>;
}

export interface StartedNode extends Server {
  readonly address: string;
}

export class Terminal implements AsyncDisposable {
  readonly env: NodeJS.ProcessEnv;
  readonly #directory = new TemporaryDirectory("khonsu-manual-");
  readonly #replacements = new Map<string, string>();
  readonly #servers = new AsyncDisposableStack();
  /** The nodes that were started, in order. */
  readonly started: StartedNode[] = [];

  /** In a project whose packages and command are those of this checkout. It needs no registry. */
  static withCheckout(): Terminal {
    const terminal = new Terminal(dirname(process.execPath));
    const [modules, installed] = [terminal.path("node_modules"), testPath("../node_modules")];
    mkdirSync(join(modules, ".bin"), { recursive: true });
    for (const name of readdirSync(installed))
      if (!name.startsWith(".")) symlinkSync(join(installed, name), join(modules, name));
    const khonsu = `#!/bin/sh\nexec node "${testPath("../bin/khonsu.mjs")}" "$@"\n`;
    writeFileSync(join(modules, ".bin/khonsu"), khonsu, { mode: 0o755 });
    terminal.env.PATH = [join(modules, ".bin"), terminal.env.PATH].join(delimiter);
    terminal.env.npm_config_offline = "true";
    return terminal;
  }

  /** @param node the directory of the `node` that the commands use */
  static inEmptyFolder(node: string): Terminal {
    const terminal = new Terminal(node);
    // The user's settings name the registry.
    terminal.env.npm_config_userconfig = join(homedir(), ".npmrc");
    terminal.env.HOME = terminal.path("home");
    terminal.env.XDG_CACHE_HOME = terminal.path("home/.cache");
    return terminal;
  }

  private constructor(node: string) {
    const inherited = Object.entries(khonsuEnvironment()).filter(([name]) => !/^(npm|khonsu)_/i.test(name));
    this.env = {
      ...Object.fromEntries(inherited),
      PATH: [node, process.env.PATH].join(delimiter),
      KHONSU_HOME: this.path("home"),
      KHONSU_TIMEOUT: "120",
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
  async start(command: string): Promise<StartedNode> {
    const port = command.includes("khonsu start") ? { KHONSU_LISTEN_PORT: `${await freePorts(1)}` } : {};
    const server = await this.serve(command, NODE_SERVES, port);
    const node = { ...server, address: NODE_SERVES.exec(server.output())![1]! };
    this.started.push(node);
    return node;
  }

  /** Starts a command as in another terminal, and waits until its output matches `ready`. */
  async serve(command: string, ready: RegExp, env: NodeJS.ProcessEnv = {}): Promise<Server> {
    const options = { cwd: this.path("."), env: { ...this.env, ...env }, detached: true };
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
    this.#servers.defer(async () => {
      kill();
      await closed;
    });
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
    await expect.poll(() => !isOpen || ready.test(output), { timeout: 60_000 }).toBe(true);
    expect(output, command).toMatch(ready);
    return { output: () => output, stop: (signal = "SIGINT") => end(signal) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#servers.disposeAsync();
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

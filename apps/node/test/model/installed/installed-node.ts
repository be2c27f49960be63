/** A node that the installed command runs, with an app whose imports the installed project resolves. */
import { cpSync, mkdtempSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type AppType, CallError, type ConnectedApp, connectApp } from "@khonsu/app/client";
import { installedProject } from "@khonsu/properties/installed-project";
import { expect, onTestFinished, vi } from "vitest";
import { freePorts } from "../../../src/launcher/free-ports.ts";
import { ServerProcess } from "../../../src/launcher/server-process.ts";

const PATIENCE_MS = 120_000;
const LIMITS = [`app.timeoutMs=${PATIENCE_MS}`, "app.callsPerSecond=100000"];
const TWO_SHARDS = ["placement.shards=2", "placement.delimiter=/"];

export class InstalledNode<A extends AppType> {
  readonly address: string;
  readonly api: ConnectedApp<A>;
  readonly #module: string;
  readonly #entry: string;
  readonly #placement: readonly string[];
  readonly #process: ServerProcess;
  #version = 0;

  /** @param module a file of this folder, whose `makeApp` returns an app with the query `version` */
  static async start<A extends AppType>(module: string, placement = TWO_SHARDS): Promise<InstalledNode<A>> {
    const node = new InstalledNode<A>(module, (await freePorts(1))[0]!, placement);
    onTestFinished(async () => {
      node.api.close();
      await node.#process.end("SIGKILL");
    });
    await node.restart();
    return node;
  }

  private constructor(module: string, port: number, placement: readonly string[]) {
    const folder = mkdtempSync(join(installedProject(), "model-"));
    cpSync(join(import.meta.dirname, ".."), folder, { recursive: true });
    vi.stubEnv("KHONSU_HOME", join(folder, "home"));
    onTestFinished(() => void vi.unstubAllEnvs());
    this.address = `127.0.0.1:${port}`;
    this.api = connectApp<A>({ addresses: [this.address], timeoutMs: PATIENCE_MS });
    this.#module = module;
    this.#entry = join(folder, "app.ts");
    this.#placement = placement;
    this.#process = this.#processAt(port);
  }

  /** Starts a further node of its cluster, with the current version of the app. */
  async addPeer(): Promise<void> {
    const peer = this.#processAt((await freePorts(1))[0]!, "--join", this.address);
    onTestFinished(async () => void (await peer.end("SIGKILL")));
    expect(await peer.start(" serves at "), peer.log).toBe(true);
  }

  /** The new version has row types of its own, which the node has not seen. */
  async reload(): Promise<void> {
    this.#saveNextVersion();
    this.#process.signal("SIGUSR2");
    const { version } = this.api as unknown as { version(): Promise<number> };
    await expect.poll(() => version(), { timeout: PATIENCE_MS }).toBe(this.#version);
  }

  async restart(): Promise<void> {
    await this.#process.end("SIGKILL");
    this.#saveNextVersion();
    expect(await this.#process.start(" serves at "), this.#process.log).toBe(true);
    // The build finds the module of a thread only if it is listed.
    expect(this.#process.log).not.toContain("Cannot find module");
  }

  /** What a function has thrown, from the log, or else the error itself. */
  async causeOf(error: unknown): Promise<unknown> {
    if (!(error instanceof CallError && error.code === "KHONSU_FUNCTION_FAILED")) return error;
    const logged = () => {
      const { id } = error.data as { id: string };
      return JSON.parse(this.#process.log.split("\n").find((line) => line.includes(`"id":"${id}"`))!).err;
    };
    const { message, code, stack } = await vi.waitFor(logged, { interval: 2, timeout: PATIENCE_MS });
    return Object.assign(new Error(`${code}: ${message}`), { code, stack });
  }

  #processAt(port: number, ...more: string[]): ServerProcess {
    const command = join(installedProject(), "node_modules/.bin/khonsu");
    return new ServerProcess([
      ...[process.execPath, command, "start", "--app", this.#entry, ...more],
      ...["--data", join(dirname(this.#entry), `data-${port}`), "--port", `${port}`],
      ...[...this.#placement, ...LIMITS].flatMap((setting) => ["--set", setting]),
    ]);
  }

  #saveNextVersion(): void {
    const lines = [`import { makeApp } from "./installed/${this.#module}";`];
    writeFileSync(this.#entry, [...lines, `export default makeApp(${++this.#version});`].join("\n"));
  }
}

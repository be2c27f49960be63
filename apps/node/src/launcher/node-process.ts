/**
 * `khonsu serve` as a child process on the loopback interface, with its own file of settings and directory.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { CommandError } from "../failure.ts";
import type { NodeConfigInput } from "../node/config/schema.ts";
import type { NodeStatus } from "../node/node-status.ts";
import { ServerProcess } from "./server-process.ts";

const MAIN = fileURLToPath(new URL("../../bin/khonsu.mjs", import.meta.url));
const STATUS_MS = 5000;

export type NodeSettings = Omit<NodeConfigInput, "node" | "data">;

export function loopbackAddress(port: number): string {
  return `127.0.0.1:${port}`;
}

export class NodeProcess extends ServerProcess {
  readonly node: number;
  /** The node's address, as host:port. */
  readonly address: string;
  /** The path of its configuration file. */
  readonly config: string;
  /** The path of its data directory. */
  readonly data: string;

  private constructor(node: number, port: number, data: string) {
    const config = `${data}.json`;
    super([process.execPath, MAIN, "serve", "--config", config]);
    this.node = node;
    this.address = loopbackAddress(port);
    this.config = config;
    this.data = data;
  }

  /** Writes the node's configuration into the directory. It does not start the node. */
  static async configure(
    directory: string,
    node: number,
    port: number,
    settings: NodeSettings,
  ): Promise<NodeProcess> {
    const made = new NodeProcess(node, port, join(directory, `node-${node}`));
    const config: NodeConfigInput = {
      log: { level: "warn" },
      ...settings,
      node,
      data: made.data,
      listen: { port },
    };
    await writeFile(made.config, JSON.stringify(config, undefined, 2), { mode: 0o600 });
    return made;
  }

  /**
   * Starts the node. Resolves once it serves, which needs a majority of its cluster.
   * @throws CommandError if it ends before that
   */
  async serve(): Promise<void> {
    if (await this.start(" serves at ")) return;
    throw new CommandError(`Node ${this.node} ended before it served:\n${this.log}`);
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
}

/**
 * Members of a real etcd, as processes on the loopback interface with free ports and temporary folders. They
 * can be killed, paused and restarted.
 */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EtcdClient, type EtcdTls } from "../../src/index.ts";

/** Whether tests against a real etcd can run here. */
export const hasEtcd = spawnSync("etcd", ["--version"]).status === 0;

if (!hasEtcd) {
  console.warn(
    "etcd is not installed: the tests against it are skipped. On Debian: apt-get install etcd-server",
  );
}

/** Kills etcd when standard input closes, which also happens when the test process dies. */
const GUARDED = 'etcd "$@" 2>/dev/null & cat >/dev/null; kill -9 $!; wait $! 2>/dev/null; exit 0';

/** A member's flags, in addition to the common ones. */
type Flags = Readonly<Record<string, string>>;

export class EtcdProcesses {
  /** The client addresses, by member. */
  readonly endpoints: readonly string[];
  readonly #folder: string;
  readonly #flags: readonly Flags[];
  readonly #running: (ChildProcess | undefined)[];

  private constructor(folder: string, endpoints: readonly string[], flags: readonly Flags[]) {
    this.#folder = folder;
    this.endpoints = endpoints;
    this.#flags = flags;
    this.#running = flags.map(() => undefined);
  }

  /** Starts a new etcd, and waits until it responds. */
  static async start(members = 3, further: Flags = {}): Promise<EtcdProcesses> {
    const folder = await mkdtemp(join(tmpdir(), "etcd-"));
    const ports = await freePorts(2 * members);
    const protocol = "cert-file" in further ? "https" : "http";
    const client = (member: number) => `${protocol}://127.0.0.1:${ports[member]}`;
    const peer = (member: number) => `http://127.0.0.1:${ports[members + member]}`;
    const all = Array.from({ length: members }, (_, member) => member);
    const flags = all.map((member) => ({
      name: `m${member}`,
      "data-dir": join(folder, `m${member}`),
      "listen-client-urls": client(member),
      "advertise-client-urls": client(member),
      "listen-peer-urls": peer(member),
      "initial-advertise-peer-urls": peer(member),
      "initial-cluster": all.map((each) => `m${each}=${peer(each)}`).join(","),
      "initial-cluster-token": folder,
      "heartbeat-interval": "50",
      "election-timeout": "500",
      "log-level": "fatal",
      logger: "zap",
      ...further,
    }));
    const endpoints = all.map((member) => `127.0.0.1:${ports[member]}`);
    const started = new EtcdProcesses(folder, endpoints, flags);
    for (const member of all) started.startMember(member);
    return started;
  }

  startMember(member: number): void {
    const flags = Object.entries(this.#flags[member]!).map(([flag, value]) => `--${flag}=${value}`);
    this.#running[member] = spawn("sh", ["-c", GUARDED, "etcd", ...flags], {
      stdio: ["pipe", "ignore", "inherit"],
    });
  }

  /** Kills a member with SIGKILL. Its data is kept. */
  async kill(member: number): Promise<void> {
    const running = this.#running[member];
    this.#running[member] = undefined;
    if (running === undefined || running.exitCode !== null) return;
    const ended = once(running, "exit");
    running.stdin!.end();
    await ended;
  }

  /**
   * Calls the JSON API of the first member, for operations that the package does not implement.
   *
   * @param path for example `/v3/auth/enable`
   */
  async call(path: string, body: object): Promise<Readonly<Record<string, unknown>>> {
    const url = `http://${this.endpoints[0]}${path}`;
    const response = await fetch(url, { method: "POST", body: JSON.stringify(body) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${text}`);
    return JSON.parse(text);
  }

  /** Waits until the members serve writes. */
  async ready(tls?: EtcdTls): Promise<this> {
    const client = new EtcdClient({ endpoints: this.endpoints, tls });
    try {
      for (let attempt = 0; ; attempt++) {
        try {
          await client.grantLease(1);
          return this;
        } catch (error) {
          if (attempt === 300) throw error;
          await new Promise((resolve) => setTimeout(resolve, 50));
        }
      }
    } finally {
      client.close();
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#running.map((_, member) => this.kill(member)));
    await rm(this.#folder, { recursive: true, force: true });
  }
}

/** Distinct ports that no process listens on. */
async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer());
  const ports: number[] = [];
  for (const server of servers) {
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    ports.push((server.address() as { port: number }).port);
  }
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  return ports;
}

/** A PostgreSQL server in a temporary directory, with its default durability, and its clients on loopback. */
import { execFile } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { chown, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { freePorts } from "../../../../apps/node/src/launcher/free-ports.ts";
import { ServerProcess } from "../../../../apps/node/src/launcher/server-process.ts";
import { until } from "../cluster/test-cluster.ts";
import { Unavailable } from "../compare.ts";

const VERSIONS = "/usr/lib/postgresql";
/** PostgreSQL refuses to run as root. */
const NOBODY = 65534;
const IS_ROOT = process.getuid?.() === 0;
const AS_OWNER = IS_ROOT ? ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups"] : [];

export interface PostgresOptions {
  /** Each has the form `name=value`. */
  readonly settings?: readonly string[];
  readonly minVersion?: number;
}

export interface PgbenchRun {
  /** A client picks each script with a probability in proportion to its weight. */
  readonly scripts: readonly { readonly text: string; readonly weight: number }[];
  /** A whole number. */
  readonly seconds: number;
  readonly clients: number;
  /** Further options of pgbench. */
  readonly options: readonly string[];
  /** Settings of the clients' connections, each in the form `name=value`. */
  readonly settings?: readonly string[];
}

export interface PgbenchResult {
  /** The transactions that have succeeded. */
  readonly count: number;
  /** Without the time for connecting. */
  readonly seconds: number;
  /** Those of them that pgbench has logged. `script` is a position in `scripts`. */
  readonly logged: readonly { readonly script: number; readonly microseconds: number }[];
}

interface ProgramOptions {
  readonly prefix?: readonly string[];
  readonly input?: string;
  readonly settings?: readonly string[];
}

export class PostgresServer implements AsyncDisposable {
  readonly name: string;
  readonly #programs: string;
  readonly #directory: string;
  readonly #connection: readonly string[];
  readonly #server: ServerProcess;

  private constructor(version: string, directory: string, port: number, settings: readonly string[]) {
    this.name = `PostgreSQL ${version}`;
    this.#programs = join(VERSIONS, version, "bin");
    this.#directory = directory;
    this.#connection = ["--host=127.0.0.1", `--port=${port}`, "--username=bench", "postgres"];
    const listen = ["-h", "127.0.0.1", "-p", String(port), "-k", "", "-N", "300"];
    const server = [join(this.#programs, "postgres"), "-D", join(directory, "data"), ...listen];
    this.#server = new ServerProcess([...AS_OWNER, ...server, ...settings.map((each) => `--${each}`)]);
  }

  /** @throws Unavailable */
  static async open({ settings = [], minVersion = 0 }: PostgresOptions = {}): Promise<PostgresServer> {
    const version = (existsSync(VERSIONS) ? readdirSync(VERSIONS) : [])
      .filter((each) =>
        ["postgres", "pgbench"].every((name) => existsSync(join(VERSIONS, each, "bin", name))),
      )
      .sort((a, b) => Number(b) - Number(a))[0];
    if (version === undefined) throw new Unavailable("install it with `apt-get install postgresql`");
    if (Number(version) < minVersion) throw new Unavailable(`install version ${minVersion} or newer`);
    const directory = await mkdtemp(join(tmpdir(), "bench-postgres-"));
    const server = new PostgresServer(version, directory, (await freePorts(1))[0]!, settings);
    try {
      if (IS_ROOT) await chown(directory, NOBODY, NOBODY);
      const cluster = ["--no-sync", "--auth=trust", "--username=bench", "--no-locale", "data"];
      await server.#run("initdb", cluster, { prefix: AS_OWNER });
      await server.start();
    } catch (error) {
      await server[Symbol.asyncDispose]();
      throw error;
    }
    return server;
  }

  /** Resolves once the server accepts queries. */
  async start(): Promise<void> {
    await this.#server.start();
    await until(() => {
      if (!this.#server.isRunning) throw new Error(`PostgreSQL has ended:\n${this.#server.log}`);
      return this.psql("select").catch(() => undefined);
    });
  }

  async stop(): Promise<void> {
    await this.#server.end("SIGTERM");
  }

  /** Runs each statement of `input` in a transaction of its own, and returns the rows of all results. */
  async psql(input: string): Promise<string[][]> {
    const options = ["--no-psqlrc", "--quiet", "--no-align", "--tuples-only", "--set=ON_ERROR_STOP=1"];
    const output = await this.#run("psql", [...options, ...this.#connection], { input });
    return linesOf(output).map((line) => line.split("|"));
  }

  /** The clients use prepared statements. */
  async pgbench({ scripts, seconds, clients, options, settings = [] }: PgbenchRun): Promise<PgbenchResult> {
    const directory = await mkdtemp(join(this.#directory, "run-"));
    const fileOf = (script: number) => join(directory, `script-${script}.sql`);
    await Promise.all(scripts.map(({ text }, script) => writeFile(fileOf(script), text)));
    const args = [
      ...["--no-vacuum", "--protocol=prepared", `--time=${seconds}`, ...options],
      ...scripts.map(({ weight }, script) => `--file=${fileOf(script)}@${weight}`),
      ...[`--client=${clients}`, `--jobs=${Math.min(clients, availableParallelism())}`],
      ...["--log", `--log-prefix=${join(directory, "log")}`, ...this.#connection],
    ];
    const output = await this.#run("pgbench", args, { settings });
    const count = Number(/actually processed: (\d+)/.exec(output)![1]);
    // On a busy machine, connecting may take all the time.
    if (count === 0) return { count, seconds, logged: [] };
    const rate = Number(/tps = ([\d.]+)/.exec(output)![1]);
    const logs = readdirSync(directory).filter((name) => name.startsWith("log"));
    const text = (await Promise.all(logs.map((name) => readFile(join(directory, name), "utf8")))).join("");
    const logged = linesOf(text).flatMap((line) => {
      const [, , time, script] = line.split(" ");
      return time === "failed" ? [] : { script: Number(script), microseconds: Number(time) };
    });
    return { count, seconds: count / rate, logged };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #run(
    name: string,
    args: readonly string[],
    { prefix = [], input, settings = [] }: ProgramOptions,
  ): Promise<string> {
    const [program, ...rest] = [...prefix, join(this.#programs, name), ...args];
    const PGOPTIONS = settings.map((each) => `--${each}`).join(" ");
    // The user's variables could name another server, or other settings.
    const options = { cwd: this.#directory, env: { PATH: process.env.PATH, LC_ALL: "C", PGOPTIONS } };
    // An audit may read whole tables.
    const running = promisify(execFile)(program!, rest, { ...options, maxBuffer: Number.POSITIVE_INFINITY });
    // A program that fails stops reading, and its own error says more than the broken pipe.
    running.child.stdin!.on("error", () => {}).end(input);
    return (await running).stdout;
  }
}

function linesOf(text: string): string[] {
  return text.split("\n").filter((line) => line !== "");
}

/**
 * The same transfer as a PL/pgSQL function, on a PostgreSQL server in a temporary directory. The server has
 * its default durability, and pgbench calls the function with a prepared statement over loopback.
 */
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
import { ACCOUNTS, OPENING_BALANCE, type Transfers } from "./accounts.ts";

const VERSIONS = "/usr/lib/postgresql";
/** PostgreSQL refuses to run as root. */
const NOBODY = 65534;
const IS_ROOT = process.getuid?.() === 0;
const AS_OWNER = IS_ROOT ? ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups"] : [];

/** The rows are locked in the order of their ids, so no transfer deadlocks or is repeated. */
const SCHEMA = `
create table accounts (id integer primary key, balance integer not null check (balance >= 0));
insert into accounts select id, ${OPENING_BALANCE} from generate_series(0, ${ACCOUNTS - 1}) id;
create function transfer(source integer, target integer, amount integer) returns integer as $$
declare
  remaining integer;
begin
  if target < source then update accounts set balance = balance + amount where id = target; end if;
  update accounts set balance = balance - amount where id = source returning balance into strict remaining;
  if target > source then update accounts set balance = balance + amount where id = target; end if;
  return remaining;
end $$ language plpgsql;
analyze accounts;`;

function scriptOf(skew: number): string {
  const draw = skew === 0 ? `random(0, ${ACCOUNTS - 1})` : `random_zipfian(0, ${ACCOUNTS - 1}, ${skew})`;
  const target = `case when :other = :source then (:source + 1) % ${ACCOUNTS} else :other end`;
  const variables = [`source ${draw}`, `other ${draw}`, `target ${target}`];
  return `${variables.map((each) => `\\set ${each}\n`).join("")}select transfer(:source, :target, 1);\n`;
}

export class PostgresBank implements AsyncDisposable {
  readonly name: string;
  readonly #programs: string;
  readonly #directory: string;
  readonly #connection: readonly string[];
  readonly #server: ServerProcess;

  private constructor(version: string, directory: string, port: number) {
    this.name = `PostgreSQL ${version}`;
    this.#programs = join(VERSIONS, version, "bin");
    this.#directory = directory;
    this.#connection = ["--host=127.0.0.1", `--port=${port}`, "--username=bench", "postgres"];
    const listen = ["-h", "127.0.0.1", "-p", String(port), "-k", "", "-N", "300"];
    const server = [join(this.#programs, "postgres"), "-D", join(directory, "data"), ...listen];
    this.#server = new ServerProcess([...AS_OWNER, ...server]);
  }

  /** @throws Unavailable */
  static async open(): Promise<PostgresBank> {
    const version = (existsSync(VERSIONS) ? readdirSync(VERSIONS) : [])
      .filter((each) =>
        ["postgres", "pgbench"].every((name) => existsSync(join(VERSIONS, each, "bin", name))),
      )
      .sort((a, b) => Number(b) - Number(a))[0];
    if (version === undefined) throw new Unavailable("install it with `apt-get install postgresql`");
    const directory = await mkdtemp(join(tmpdir(), "bench-postgres-"));
    const bank = new PostgresBank(version, directory, (await freePorts(1))[0]!);
    try {
      await bank.#start();
    } catch (error) {
      await bank[Symbol.asyncDispose]();
      throw error;
    }
    return bank;
  }

  /** @param seconds a whole number */
  async transfer(seconds: number, clients: number, skew: number): Promise<Transfers> {
    const directory = await mkdtemp(join(this.#directory, "run-"));
    const script = join(directory, "transfer.sql");
    await writeFile(script, scriptOf(skew));
    const output = await this.#run("pgbench", [
      ...["--no-vacuum", "--protocol=prepared", `--file=${script}`, `--time=${seconds}`],
      ...[`--client=${clients}`, `--jobs=${Math.min(clients, availableParallelism())}`],
      ...["--log", `--log-prefix=${join(directory, "log")}`, "--sampling-rate=0.1"],
      ...this.#connection,
    ]);
    const count = Number(/actually processed: (\d+)/.exec(output)![1]);
    // On a busy machine, connecting may take all the time.
    if (count === 0) return { count, seconds, latencies: [] };
    const rate = Number(/tps = ([\d.]+)/.exec(output)![1]);
    const logs = readdirSync(directory).filter((name) => name.startsWith("log"));
    const lines = (await Promise.all(logs.map((name) => readFile(join(directory, name), "utf8")))).join("");
    const latencies = lines.split("\n").flatMap((line) => (line === "" ? [] : Number(line.split(" ")[2])));
    return { count, seconds: count / rate, latencies };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.end("SIGTERM");
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #start(): Promise<void> {
    if (IS_ROOT) await chown(this.#directory, NOBODY, NOBODY);
    const cluster = ["--no-sync", "--auth=trust", "--username=bench", "--no-locale", "data"];
    await this.#run("initdb", cluster, AS_OWNER);
    await this.#server.start();
    await until(() => {
      if (!this.#server.isRunning) throw new Error(`PostgreSQL has ended:\n${this.#server.log}`);
      return this.#run("psql", ["-X", "--command=select", ...this.#connection]).catch(() => undefined);
    });
    await this.#run("psql", ["-X", `--command=${SCHEMA}`, ...this.#connection]);
  }

  async #run(name: string, args: readonly string[], prefix: readonly string[] = []): Promise<string> {
    const [program, ...rest] = [...prefix, join(this.#programs, name), ...args];
    // The user's variables could name another server, or other settings.
    const options = { cwd: this.#directory, env: { PATH: process.env.PATH, LC_ALL: "C" } };
    return (await promisify(execFile)(program!, rest, options)).stdout;
  }
}

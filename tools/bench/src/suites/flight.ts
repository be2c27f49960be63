/**
 * The performance that a Python client gets from `@khonsu/flight`: rows of an Arrow Flight server, beside
 * pyarrow's own server with the same rows, and queries through ADBC, beside DuckDB with the same rows already
 * loaded. Each server has a process of its own. `PYTHON` names an interpreter that has the packages.
 */
import { type ChildProcessByStdio, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { fileURLToPath } from "node:url";
import { type BenchCase, compare, type Prepared, type Subject, Unavailable } from "../compare.ts";
import type { SuiteResult } from "../report/row.ts";
import { QUERIES } from "./sql.ts";
import type { SuiteOptions } from "./suite.ts";

const PEER = fileURLToPath(new URL("../peers/flight-peer.py", import.meta.url));
const SERVER = fileURLToPath(new URL("../peers/flight-server.ts", import.meta.url));

export async function flight({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const mebibytes = quick ? 256 : 1024;
  await using server = await Program.start(process.execPath, SERVER, String(mebibytes));
  const url = `grpc://127.0.0.1:${server.greeting}`;
  const cases = [fetching(url, mebibytes), ...querying(url, quick ? 10 : 50)];
  return { rows: await compare(cases, { suite: "flight", rounds: quick ? 3 : 5, progress }), details: [] };
}

/** An operation is a mebibyte. */
function fetching(url: string, mebibytes: number): BenchCase {
  const fetched = async (address: string, server?: Program): Promise<Prepared> => {
    const client = await python("get", address);
    return {
      run: async () => {
        const bytes = Number(await client.call());
        if (bytes < mebibytes * 2 ** 20)
          throw new Error(`received ${bytes} bytes instead of ${mebibytes} MiB`);
      },
      close: async () => {
        await client.close();
        await server?.close();
      },
    };
  };
  return {
    name: `MiB of a DoGet of ${mebibytes} MiB`,
    operations: mebibytes,
    warmUp: mebibytes,
    slice: mebibytes,
    subjects: [
      { name: "khonsu", prepare: () => fetched(url) },
      {
        name: "pyarrow's server",
        prepare: async () => {
          const server = await python("serve", url);
          return fetched(server.greeting, server);
        },
      },
    ],
  };
}

/** An operation is a query over a million rows, with its result as an Arrow table. */
function querying(url: string, operations: number): BenchCase[] {
  const subject = (name: string, kind: string, query: string): Subject => ({
    name,
    prepare: async () => {
      const client = await python(kind, url, query);
      return {
        run: async (count) => {
          for (let i = 0; i < count; i++) await client.call();
        },
        close: () => client.close(),
      };
    },
  });
  return QUERIES.map(([name, query]) => ({
    name: `query: ${name}`,
    operations,
    slice: 1,
    subjects: [subject("khonsu, by ADBC", "sql", query), subject("duckdb, loaded", "duckdb", query)],
  }));
}

async function python(...args: readonly string[]): Promise<Program> {
  const interpreter = process.env.PYTHON ?? "python3";
  try {
    return await Program.start(interpreter, PEER, ...args);
  } catch {
    const packages = "pyarrow duckdb adbc-driver-flightsql adbc-driver-manager";
    throw new Unavailable(
      `${interpreter} -m pip install ${packages}, or select another interpreter with PYTHON`,
    );
  }
}

/** A program that replies to each line with a line, and exits when its standard input closes. */
class Program implements AsyncDisposable {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #lines: AsyncIterator<string>;
  readonly #ended: Promise<unknown>;
  /** Its first line. */
  greeting = "";

  private constructor(command: string, args: readonly string[]) {
    this.#child = spawn(command, args, { stdio: ["pipe", "pipe", "inherit"] });
    // A program that does not start is detected by its missing first line.
    this.#child.on("error", () => {});
    this.#child.stdin.on("error", () => {});
    this.#ended = new Promise((resolve) => this.#child.on("close", resolve));
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  static async start(command: string, ...args: readonly string[]): Promise<Program> {
    const program = new Program(command, args);
    program.greeting = await program.#line();
    return program;
  }

  call(): Promise<string> {
    this.#child.stdin.write("\n");
    return this.#line();
  }

  /** Until it has exited, its CPU time would count as that of other processes. */
  async close(): Promise<void> {
    this.#child.stdin.end();
    await this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #line(): Promise<string> {
    const { done, value } = await this.#lines.next();
    if (done) throw new Error("The program has ended");
    return value;
  }
}

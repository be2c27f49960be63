/**
 * A process that has loaded the command line and runs commands sequentially. Each command has its own
 * arguments, environment and standard streams, and ends when nothing is left to do, as if it had its own
 * process. `quick-khonsu.ts` starts this process.
 */
import { Readable, Writable } from "node:stream";
import { pathToFileURL } from "node:url";
import { builtProgram } from "../../../tools/one-package/src/built-program.ts";
import type { Outcome } from "./run-khonsu.ts";

export interface Order {
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** The content of standard input, in base64. */
  readonly input: string;
}

export interface Report {
  readonly outcome: Outcome;
  /** Whether this process ends, and so takes no further order. */
  readonly isLast: boolean;
}

const MAIN = pathToFileURL(await builtProgram("apps/node", "src/main.ts")).href;
const channel = process.channel!;
const endHost = process.exit.bind(process);
let runs = 0;
/** Reports the result of the current command, then waits for the next one or ends. */
let tell = (_status: number, _isLast = false): void => {};

function run({ args, env, input }: Order): void {
  const [stdout, stderr] = [new Output(), new Output()];
  const stdin = Readable.from(input === "" ? [] : [Buffer.from(input, "base64")]);
  for (const [name, value] of Object.entries({ stdin, stdout, stderr }))
    Object.defineProperty(process, name, { configurable: true, value });
  process.argv = [process.execPath, "khonsu", ...args];
  process.env = { ...env };
  process.exitCode = undefined;
  tell = (status, isLast = false) => {
    tell = () => {};
    channel.ref();
    const outcome: Outcome = { status, stdout: stdout.text, stderr: stderr.text };
    process.send!({ outcome, isLast } satisfies Report, () => isLast && endHost());
  };
  // After this only the command keeps the process alive.
  channel.unref();
  runs++;
  // With a new address the module runs again. The modules that it imports are already loaded.
  import(`${MAIN}?run=${runs}`).catch((error: unknown) => {
    stderr.write(String(error));
    tell(1);
  });
}

class Output extends Writable {
  readonly #chunks: Uint8Array[] = [];

  override _write(chunk: Uint8Array, _encoding: BufferEncoding, done: () => void): void {
    this.#chunks.push(chunk);
    done();
  }

  get text(): string {
    return Buffer.concat(this.#chunks).toString("utf8");
  }
}

process.on("beforeExit", () => tell(Number(process.exitCode ?? 0)));
process.on("message", (order) => run(order as Order));
process.on("disconnect", () => endHost());
process.exit = (code) => {
  // This process ends together with the resources that the command left open. The next command gets a new
  // one.
  tell(Number(code ?? process.exitCode ?? 0), true);
  throw new Error("The command has ended");
};

/**
 * The parent's side of the engine's child process: requests, responses and cancellation. An idle engine does
 * not keep the parent alive.
 */
import { type ChildProcess, fork } from "node:child_process";
import { randomBytes } from "node:crypto";
import { availableParallelism } from "node:os";
import { extname } from "node:path";
import { fileURLToPath } from "node:url";
import { SqlError, type SqlErrorCode } from "../sql-error.ts";
import { refusalIn } from "../values/exact-numeric.ts";
import { macroRefusalIn } from "../values/macros.ts";
import { ColumnNotLoaded, NOT_LOADED } from "./column-not-loaded.ts";
import type { Fault, FromEngine, RequestKind, Requests, Responses, ToEngine } from "./protocol.ts";

/** The engine runs a query in each thread of Node's pool. */
const QUERIES_MAX = 64;
/** The process is killed if an interrupted query does not end within this time. */
const INTERRUPT_TIMEOUT_MS = 5000;

export interface EngineLimits {
  readonly memoryBytes: number;
  /** Default: the number of processors. */
  readonly threads?: number | undefined;
}

interface Waiting {
  readonly resolve: (response: never) => void;
  readonly reject: (error: Error) => void;
}

/** One process of the engine. */
export class Engine {
  /** The database with the cached tables. Its name is random, so that no statement can refer to it. */
  readonly catalog = `khonsu_${randomBytes(16).toString("hex")}`;
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, Waiting>();
  /** The results that have more rows. */
  readonly #results = new Set<number>();
  readonly #exited: Promise<unknown>;
  #count = 0;
  #ended: Error | undefined;

  private constructor() {
    const program = fileURLToPath(new URL(`./process/main${extname(import.meta.url)}`, import.meta.url));
    this.#child = fork(program, [], {
      serialization: "advanced",
      execArgv: [],
      env: { ...process.env, UV_THREADPOOL_SIZE: String(QUERIES_MAX) },
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    this.#child.on("message", (message: FromEngine) => this.#receive(message));
    this.#child.once("error", (error) => this.#end(error));
    this.#child.once("exit", (code, signal) =>
      this.#end(new Error(`it ended with ${signal ?? `status ${code}`}`)),
    );
    // A process that could not be started has an error, and no exit.
    this.#exited = new Promise((resolve) => this.#child.once("exit", resolve).once("error", resolve));
    this.#unref();
  }

  /** @throws SqlError `KHONSU_SQL_ENGINE_ABSENT`, `KHONSU_SQL_ENGINE_FAILED` */
  static async start({ memoryBytes, threads = availableParallelism() }: EngineLimits): Promise<Engine> {
    const engine = new Engine();
    try {
      await engine.call("open", { settings: { memoryBytes, threads }, catalog: engine.catalog });
      return engine;
    } catch (error) {
      await engine.close();
      throw error;
    }
  }

  get hasEnded(): boolean {
    return this.#ended !== undefined;
  }

  /** @throws SqlError */
  call<O extends RequestKind>(kind: O, request: Requests[O], signal?: AbortSignal): Promise<Responses[O]> {
    if (this.#ended !== undefined) return Promise.reject(failed(this.#ended));
    if (signal?.aborted) return Promise.reject(aborted(signal));
    const id = ++this.#count;
    if (kind === "end") this.#results.delete((request as Requests["end"]).result);
    const response = new Promise<Responses[O]>((resolve, reject) => {
      this.#waiting.set(id, { resolve: resolve as Waiting["resolve"], reject });
    });
    if (this.#waiting.size === 1) this.#ref();
    this.#send({ id, kind, request });
    return signal === undefined ? response : this.#cancellable(id, response, signal);
  }

  /** The number of requests so far; undefined while a request or a result is open. */
  get idleAt(): number | undefined {
    return this.#waiting.size + this.#results.size === 0 ? this.#count : undefined;
  }

  /** The process ends, with its statements, if its resident size exceeds this. */
  limitMemory(residentBytesMax: number): void {
    this.#send({ residentBytesMax });
  }

  /** Fails all requests at once, and resolves when the process has exited. */
  async close(): Promise<void> {
    this.#child.kill("SIGKILL");
    this.#end(new Error("it was closed"));
    this.#ref();
    await this.#exited;
  }

  async #cancellable<T>(id: number, response: Promise<T>, signal: AbortSignal): Promise<T> {
    let deadline: NodeJS.Timeout | undefined;
    const cancel = () => {
      this.#send({ cancel: id });
      deadline = setTimeout(() => this.close(), INTERRUPT_TIMEOUT_MS);
    };
    signal.addEventListener("abort", cancel, { once: true });
    try {
      return await response;
    } catch (error) {
      throw signal.aborted ? aborted(signal) : error;
    } finally {
      signal.removeEventListener("abort", cancel);
      clearTimeout(deadline);
    }
  }

  #send(message: ToEngine): void {
    this.#child.send(message, (error) => {
      if (error !== null) this.#end(error);
    });
  }

  #receive(message: FromEngine): void {
    // A late response must not release the reference that `close` holds.
    if (this.hasEnded) return;
    if ("full" in message) {
      const why = "The statements that run need more memory than they may use";
      this.#end(new SqlError("KHONSU_SQL_TOO_LARGE", why));
      return;
    }
    const waiting = this.#waiting.get(message.id);
    this.#waiting.delete(message.id);
    if (this.#waiting.size === 0) this.#unref();
    if ("fault" in message) {
      waiting?.reject(errorOf(message.fault));
      if (isFatal(message.fault)) void this.close();
    } else {
      const { result } = (message.response ?? {}) as { readonly result?: number };
      if (result !== undefined) this.#results.add(result);
      waiting?.resolve(message.response as never);
    }
  }

  #end(why: Error): void {
    this.#ended ??= why;
    for (const { reject } of this.#waiting.values()) reject(failed(this.#ended));
    this.#waiting.clear();
  }

  /** Keeps this process alive while it waits for a response, or for the engine to exit. */
  #ref(): void {
    this.#child.ref();
    this.#child.channel?.ref();
  }

  #unref(): void {
    this.#child.unref();
    this.#child.channel?.unref();
  }
}

function failed(cause: Error): SqlError {
  if (cause instanceof SqlError) return cause;
  return new SqlError(
    "KHONSU_SQL_ENGINE_FAILED",
    `The process of the SQL engine does not run: ${cause.message}`,
    {
      cause,
      retryable: true,
    },
  );
}

export function aborted(signal: Pick<AbortSignal, "reason">): SqlError {
  return new SqlError("KHONSU_ABORTED", "The statement was cancelled", { cause: signal.reason });
}

export function rowIdRefused(): SqlError {
  const remedy = "Stored rows have no such number: use the key, as in WHERE id IN (SELECT id … LIMIT 10).";
  return new SqlError("KHONSU_SQL_UNSUPPORTED", `The pseudo-column rowid is not supported. ${remedy}`);
}

/** The error code for each of the engine's error classes. All others mean an invalid statement. */
const CODES: Readonly<Record<string, SqlErrorCode>> = {
  "Out of Memory": "KHONSU_SQL_TOO_LARGE",
  "Not implemented": "KHONSU_SQL_UNSUPPORTED",
  Permission: "KHONSU_SQL_UNSUPPORTED",
  INTERRUPT: "KHONSU_ABORTED",
  Absent: "KHONSU_SQL_ENGINE_ABSENT",
  Unsupported: "KHONSU_SQL_UNSUPPORTED",
  Fault: "KHONSU_SQL_ENGINE_FAILED",
};

/** After such an error DuckDB refuses all statements, so the next one needs a new process. */
function isFatal({ type }: Fault): boolean {
  return type === "INTERNAL" || type === "FATAL";
}

/** Converts the engine's errors to those of this package. */
export function errorOf(fault: Fault): SqlError {
  const { type, message, position } = fault;
  // The other lines are a stack trace.
  if (isFatal(fault)) return new SqlError("KHONSU_SQL_ENGINE_FAILED", message.split("\n")[0]!);
  if (message.includes(NOT_LOADED)) return new ColumnNotLoaded();
  if (/^Referenced column "rowid" not found|does not have a column named "rowid"/i.test(message))
    return rowIdRefused();
  if (message.startsWith("memory exhausted") || message.startsWith("Max expression depth"))
    return new SqlError("KHONSU_SQL_TOO_LARGE", "The statement is nested too deeply", { position });
  // The other lines suggest settings of the engine, which users cannot change.
  const isMemory = type === "Out of Memory";
  const what = isMemory
    ? `The statement needs more memory than it may use: ${message.split("\n")[0]}`
    : (refusalIn(message) ?? macroRefusalIn(message) ?? message);
  return new SqlError(CODES[type] ?? "KHONSU_SQL_INVALID", what, { position });
}

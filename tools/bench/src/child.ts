/**
 * The parent's side of a child process that handles one request at a time, and `replyToParent`, the child's
 * side.
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { builtProgram } from "../../one-package/src/built-program.ts";

/** The child's response if the request failed. */
export interface Failed {
  readonly kind: "failed";
  readonly message: string;
}

interface Message {
  readonly kind: string;
}

export class Child<ParentRequest extends Message, ChildResponse extends Message> {
  readonly #process: Promise<ChildProcess>;
  readonly #exited: Promise<Failed>;

  /**
   * @param program the path of the child's source in `src`
   * @param execArgv options of Node, such as the size of its heap
   */
  constructor(program: string, execArgv: readonly string[] = []) {
    this.#process = builtProgram("tools/bench", `src/${program}`).then((file) =>
      fork(file, { execArgv: [...process.execArgv, ...execArgv] }),
    );
    const failure: Failed = { kind: "failed", message: "the process ended" };
    this.#exited = this.#process.then((child) => once(child, "exit")).then(() => failure);
  }

  /** @throws Error if the child failed or has ended */
  async call(request: ParentRequest): Promise<ChildResponse> {
    const child = await this.#process;
    const responded = once(child, "message").then(([response]: (ChildResponse | Failed)[]) => response!);
    child.send(request);
    const response = await Promise.race([responded, this.#exited]);
    if (isFailed(response)) throw new Error(`Cannot ${request.kind}: ${response.message}`);
    return response;
  }

  /** Sends the last request and waits for the process to exit. */
  async end(last: ParentRequest): Promise<void> {
    const child = await this.#process;
    if (child.connected) child.send(last);
    await this.#exited;
  }
}

/** Runs in the child: handles each request until one of kind "close" arrives. */
export function replyToParent<ParentRequest extends Message, ChildResponse extends Message>(
  respond: (request: ParentRequest) => Promise<ChildResponse>,
): void {
  process.on("message", (request: ParentRequest) => {
    respond(request)
      .catch((error: unknown): Failed => ({ kind: "failed", message: textOf(error) }))
      .then((reply) => {
        process.send!(reply);
        if (request.kind === "close") process.disconnect!();
      });
  });
  // The child ends with its parent.
  process.on("disconnect", () => process.exit());
}

function isFailed(response: Message): response is Failed {
  return response.kind === "failed";
}

function textOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

/**
 * CL-5: counts the open requests of clients, including streams. A request counts from before its body is
 * read, until its response is sent or the client disconnects.
 */
import type { UniversalServerRequest, UniversalServerResponse } from "@connectrpc/connect/protocol";
import { TransportError } from "../../errors.ts";
import { memoryKey, RequestMemory } from "./request-memory.ts";

export class RequestCount {
  readonly #most: number;
  readonly #memory: RequestMemory;
  #count = 0;

  /** @param bytesMax the maximum bytes of the requests that `run` serves, and of their responses */
  constructor(most: number, bytesMax: number) {
    this.#most = most;
    this.#memory = new RequestMemory(bytesMax);
  }

  get underWay(): number {
    return this.#count;
  }

  /**
   * Counts a request that is served without Connect.
   *
   * @returns a function to call when the request ends; it is idempotent
   * @throws TransportError `KHONSU_OVERLOADED` if there is no room
   */
  enter(): () => void {
    if (this.#count >= this.#most) {
      const message = `Cannot serve the request: ${this.#most} client requests are in progress`;
      throw new TransportError("KHONSU_OVERLOADED", message);
    }
    this.#count++;
    return once(() => this.#count--);
  }

  /** @throws TransportError `KHONSU_OVERLOADED` if there is no room; the error of `handle` */
  async run(
    request: UniversalServerRequest,
    handle: () => Promise<UniversalServerResponse>,
  ): Promise<UniversalServerResponse> {
    const end = this.enter();
    const memory = this.#memory.open();
    request.contextValues?.set(memoryKey, memory);
    const leave = () => {
      memory.release();
      request.signal.removeEventListener("abort", leave);
      end();
    };
    // If the client has disconnected, the response body may never be read.
    request.signal.addEventListener("abort", leave);
    try {
      const response = await handle();
      if (response.body === undefined) leave();
      return response.body === undefined ? response : { ...response, body: ending(response.body, leave) };
    } catch (error) {
      leave();
      throw error;
    }
  }
}

async function* ending(body: AsyncIterable<Uint8Array>, end: () => void): AsyncGenerator<Uint8Array> {
  try {
    yield* body;
  } finally {
    end();
  }
}

function once(run: () => void): () => void {
  let isDone = false;
  return () => {
    if (isDone) return;
    isDone = true;
    run();
  };
}

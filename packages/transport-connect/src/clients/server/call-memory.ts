/**
 * CL-5: limits the bytes of all requests and responses that are in memory at a time. The limit for a single
 * message does not bound their sum.
 */
import { type ContextKey, createContextKey } from "@connectrpc/connect";
import { TransportError } from "../../errors.ts";

/** The memory of one call. */
export interface CallMemory {
  /**
   * Declares how many bytes the call holds for its request, or for its response.
   *
   * @throws TransportError `KHONSU_OVERLOADED` if other calls leave no room for them
   */
  hold(part: "request" | "response", bytes: number): void;
  release(): void;
}

/** A call of this size is always served, so that deletions and status checks work under any load. */
const SMALL_BYTES = 16 * 1024;

export const memoryKey: ContextKey<CallMemory> = createContextKey<CallMemory>(
  { hold: () => {}, release: () => {} },
  { description: "the memory of the call" },
);

export class RequestMemory {
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  open(): CallMemory {
    const held = { request: 0, response: 0 };
    let isReleased = false;
    return {
      hold: (part, bytes) => {
        if (isReleased) return;
        const others = this.#bytes - held.request - held.response;
        const total = this.#bytes - held[part] + bytes;
        const mayExceed = others <= SMALL_BYTES || bytes <= Math.max(SMALL_BYTES, held[part]);
        if (total > this.#bytesMax && !mayExceed) throw overloaded(others);
        this.#bytes = total;
        held[part] = bytes;
      },
      release: () => {
        if (!isReleased) this.#bytes -= held.request + held.response;
        isReleased = true;
      },
    };
  }
}

function overloaded(bytes: number): TransportError {
  const message = `Cannot serve the request: other requests and their responses hold ${bytes} bytes of memory. Try again later`;
  return new TransportError("KHONSU_OVERLOADED", message);
}

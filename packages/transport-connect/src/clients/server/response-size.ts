/**
 * Measures the response of a `KhonsuService` call while it is built, so that a response that is too large
 * is refused before it takes the memory, and before anything is committed (CL-10).
 */
import type { HandlerContext } from "@connectrpc/connect";
import { TransportError } from "../../errors.ts";
import { messageBytesKey } from "../../server/limits.ts";
import { type CallMemory, memoryKey } from "./request-memory.ts";

/** An upper bound of the fields around a value. */
const FIELD_BYTES = { binary: 24, json: 48 } as const;

export class ResponseSize {
  readonly #memory: CallMemory;
  readonly #bytesMax: number;
  readonly #isJson: boolean;
  #bytes = 0;

  constructor({ requestHeader, values }: HandlerContext) {
    this.#memory = values.get(memoryKey);
    this.#bytesMax = values.get(messageBytesKey);
    this.#isJson = requestHeader.get("content-type")?.includes("json") === true;
  }

  /** Begins the next message of a stream, or the next attempt of a transaction. */
  reset(): void {
    this.#bytes = 0;
    this.#memory.hold("response", 0);
  }

  /** Counts a value of any size. @throws TransportError `KHONSU_OVERLOADED` */
  add(rows: Uint8Array | undefined): void {
    this.#bytes += this.#encodedBytes(rows);
    this.#memory.hold("response", this.#bytes);
  }

  /** @throws TransportError `KHONSU_FRAME_TOO_LARGE` if the values exceed one message, `KHONSU_OVERLOADED` */
  addWithinLimit(rows: Uint8Array | undefined): void {
    if (this.#bytes + this.#encodedBytes(rows) > this.#bytesMax) {
      const message = `Cannot run the transaction: the values that it reads take more than ${this.#bytesMax} bytes. Nothing was changed. Read them with Get or Scan`;
      throw new TransportError("KHONSU_FRAME_TOO_LARGE", message);
    }
    this.add(rows);
  }

  #encodedBytes(rows: Uint8Array | undefined): number {
    const bytes = rows?.length ?? 0;
    return this.#isJson ? Math.ceil(bytes / 3) * 4 + FIELD_BYTES.json : bytes + FIELD_BYTES.binary;
  }
}

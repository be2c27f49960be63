/**
 * Measures the response of a `KhonsuService` call while it is built, so that a response that is too large is
 * rejected before it uses the memory, and before anything is committed (CL-10).
 */
import type { HandlerContext } from "@connectrpc/connect";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { encodeBatches } from "@khonsu/core/values";
import { TransportError } from "../../errors.ts";
import { messageBytesKey } from "../../server/limits.ts";
import { type CallMemory, memoryKey } from "./call-memory.ts";

/** An upper bound on the size of the fields around a value. */
const FIELD_BYTES = { binary: 24, json: 48 } as const;

export class ResponseSize {
  readonly #memory: CallMemory;
  readonly #bytesMax: number;
  readonly #isJson: boolean;
  #bytes = 0;

  /** @param isLimited whether all values together have to fit into one message */
  constructor({ requestHeader, values }: HandlerContext, { isLimited = false } = {}) {
    this.#memory = values.get(memoryKey);
    this.#bytesMax = isLimited ? values.get(messageBytesKey) : Number.POSITIVE_INFINITY;
    this.#isJson = requestHeader.get("content-type")?.includes("json") === true;
  }

  /** Begins the next message of a stream, or the next attempt of a transaction. */
  reset(): void {
    this.#bytes = 0;
    this.#memory.hold("response", 0);
  }

  /**
   * Encodes a value for the response. Room is reserved first, since the copies of many rejected calls would
   * fill the memory before they are collected.
   *
   * @throws TransportError `KHONSU_OVERLOADED`; `KHONSU_FRAME_TOO_LARGE` if the response is limited
   */
  encode(batch: RecordBatch): Uint8Array {
    this.#memory.hold("response", this.#bytes + this.#encodedBytes(batch.data.byteLength));
    const rows = encodeBatches([batch]);
    this.#bytes += this.#encodedBytes(rows.length);
    if (this.#bytes > this.#bytesMax) {
      const message = `Cannot run the transaction: the values that it reads take more than ${this.#bytesMax} bytes. Nothing was changed. Read them with Get or Scan`;
      throw new TransportError("KHONSU_FRAME_TOO_LARGE", message);
    }
    this.#memory.hold("response", this.#bytes);
    return rows;
  }

  #encodedBytes(bytes: number): number {
    return this.#isJson ? Math.ceil(bytes / 3) * 4 + FIELD_BYTES.json : bytes + FIELD_BYTES.binary;
  }
}

/** The stream of a client's DoPut or DoExchange: its descriptor, then rows if there are any. */
import { messageOf } from "@khonsu/core/errors";
import { type Decompress, readMessages, type StreamMessage } from "@khonsu/core/values";
import { arrowMessages, decodeFlightData } from "../arrow/flight-data.ts";
import { invalid } from "../flight-error.ts";
import type { SentRows } from "../flight-source.ts";
import type { FlightData, FlightDescriptor } from "../gen/arrow/flight/protocol/flight_pb.ts";

export interface SentStream {
  readonly descriptor: FlightDescriptor | undefined;
  /**
   * Reads up to the schema. It may be called once.
   *
   * @throws FlightError `KHONSU_FLIGHT_INVALID`
   */
  rows(): Promise<SentRows>;
  /** Whether the first message has a schema. */
  readonly hasRows: boolean;
}

/** @throws FlightError `KHONSU_FLIGHT_INVALID` if there is no message */
export async function openStream(
  messages: AsyncGenerator<Uint8Array, void, undefined>,
  decompress: Decompress,
): Promise<SentStream> {
  const { value, done } = await messages.next();
  if (done) throw invalid("it has no message, and so no descriptor");
  const first = decodeFlightData(value);
  return {
    descriptor: first.flightDescriptor,
    hasRows: first.dataHeader.length > 0,
    rows: async () => {
      const size = new StreamSize();
      const { schema, batches } = await described(
        readMessages(size.count(arrowMessages(withFirst(first, messages), decompress))),
      );
      return { schema, batches: whole(batches), limitTo: size.limitTo };
    },
  };
}

/**
 * Counts messages, because the size of a batch excludes its dictionaries, which may also arrive without a
 * batch.
 */
class StreamSize {
  #bytesMax = Number.POSITIVE_INFINITY;
  #tooLarge: (() => Error) | undefined;

  readonly limitTo = (bytesMax: number, tooLarge: () => Error): void => {
    this.#bytesMax = bytesMax;
    this.#tooLarge = tooLarge;
  };

  async *count(messages: AsyncIterable<StreamMessage>): AsyncGenerator<StreamMessage, void, undefined> {
    let bytes = 0;
    for await (const message of messages) {
      bytes += message.metadata.length + message.body.length;
      if (this.#tooLarge !== undefined && bytes > this.#bytesMax) throw this.#tooLarge();
      yield message;
    }
  }
}

async function* withFirst(
  first: FlightData,
  rest: AsyncIterable<Uint8Array>,
): AsyncGenerator<FlightData, void, undefined> {
  yield first;
  for await (const message of rest) yield decodeFlightData(message);
}

async function* whole<T>(batches: AsyncGenerator<T>): AsyncGenerator<T, void, undefined> {
  for (;;) {
    const { value, done } = await described(batches.next());
    if (done) return;
    yield value;
  }
}

/** Converts errors of the Arrow library into invalid-request errors. Errors with a code pass through. */
function described<T>(work: Promise<T>): Promise<T> {
  return work.catch((error: unknown) => {
    if (error instanceof Error && "code" in error) throw error;
    throw invalid(`the stream is not Arrow data: ${messageOf(error)}`, error);
  });
}

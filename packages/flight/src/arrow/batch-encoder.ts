/**
 * Turns batches into Arrow IPC messages whose buffers are views of the batches. apache-arrow's writer lays
 * them out; here its messages are collected instead of being copied into a stream.
 */

import {
  type Data,
  Field,
  Message,
  makeData,
  RecordBatch,
  RecordBatchStreamWriter,
  Schema,
  Struct,
} from "@khonsu/core/apache-arrow";
import { batchForIpc } from "@khonsu/core/internal";
import {
  assertSchemaFits,
  emptyBatch,
  gatherRows,
  ownSchema,
  retypeBatch,
  toRecordBatch,
  wholeRanges,
} from "@khonsu/core/values";

/** A message: the flatbuffer without marker and length, and the pieces of its body in order. */
export interface ArrowMessage {
  readonly header: Uint8Array;
  readonly body: readonly ArrayBufferView[];
  readonly bodyBytes: number;
}

const PADDING = new Uint8Array(8);
/** A batch is split at multiples of this, where validity bits are byte-aligned. */
const ROWS_STEP = 64;

export function schemaMessage(schema: Schema): ArrowMessage {
  return { header: Message.encode(Message.from(ownSchema(schema))), body: [], bodyBytes: 0 };
}

/** The schema in the form that `FlightInfo` and `SchemaResult` use: with marker, length and padding. */
export function schemaBytes(schema: Schema): Uint8Array {
  const { header } = schemaMessage(schema);
  const length = Math.ceil(header.length / 8) * 8;
  const bytes = new Uint8Array(8 + length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, 0xffff_ffff, true);
  view.setUint32(4, length, true);
  bytes.set(header, 8);
  return bytes;
}

export class BatchEncoder {
  readonly #model: RecordBatch;
  readonly #writer: MessageCollector;

  /**
   * @param schema the schema of all batches, which was sent to the client
   * @param bytesMax the size above which a batch is sent in several messages. A single row may be larger.
   * @param takesDeltas whether the client accepts a large dictionary in several messages
   */
  constructor(schema: Schema, bytesMax: number, takesDeltas = true) {
    this.#model = emptyBatch(ownSchema(schema));
    this.#writer = new MessageCollector(bytesMax, takesDeltas);
  }

  /**
   * The messages of a batch: its dictionaries, unless they were sent before, and its rows.
   *
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if it does not fit the schema
   */
  *encode(batch: RecordBatch): Generator<ArrowMessage, void, undefined> {
    assertSchemaFits(this.#model.schema, batch.schema, "the flight");
    if (batch.numRows === 0) return;
    for (const piece of this.#writer.cut(retypeBatch(toRecordBatch(batch), this.#model)))
      yield* this.#writer.collect(piece);
  }
}

/** apache-arrow's writer, which passes each message to these methods. */
class MessageCollector extends RecordBatchStreamWriter {
  readonly #bytesMax: number;
  readonly #takesDeltas: boolean;
  #messages: { header: Uint8Array; body: ArrayBufferView[]; bodyBytes: number }[] = [];

  constructor(bytesMax: number, takesDeltas: boolean) {
    super();
    this.#bytesMax = bytesMax;
    this.#takesDeltas = takesDeltas;
  }

  collect(batch: RecordBatch): ArrowMessage[] {
    this.#messages = [];
    this._writeRecordBatch(batch);
    return this.#messages;
  }

  /** The rows in pieces that fit a message. */
  *cut(batch: RecordBatch): Generator<RecordBatch, void, undefined> {
    const whole = batchForIpc(batch);
    const bytes = this.#bytesOf(whole);
    const rows = batch.numRows;
    if (bytes <= this.#bytesMax || rows <= 1) {
      yield whole;
      return;
    }
    const share = Math.floor((rows * this.#bytesMax) / bytes);
    const step = share >= ROWS_STEP ? share - (share % ROWS_STEP) : Math.max(1, Math.min(share, rows - 1));
    for (let from = 0; from < rows; from += step) {
      const slice = whole.slice(from, from + step);
      // A slice of views keeps all data buffers of its column, so only a copy is smaller.
      const keepsBuffers = from === 0 && this.#bytesOf(batchForIpc(slice)) > this.#bytesMax;
      yield* this.cut(keepsBuffers ? gatherRows(slice, [slice], wholeRanges([slice.data])) : slice);
    }
  }

  #bytesOf(batch: RecordBatch): number {
    return super._assembleRecordBatch(batch).byteLength;
  }

  protected override _writeDictionaryBatch(dictionary: Data, id: number, isDelta = false): this {
    const field = new Field("values", dictionary.type, true);
    const data = makeData({ type: new Struct([field]), length: dictionary.length, children: [dictionary] });
    const values = new RecordBatch(new Schema([field]), data);
    // Readers do not accept deltas for a dictionary that contains another one.
    if (!this.#takesDeltas || values.schema.dictionaries.size > 0 || this.#bytesOf(values) <= this.#bytesMax)
      return super._writeDictionaryBatch(dictionary, id, isDelta);
    for (const [index, piece] of [...this.cut(values)].entries())
      super._writeDictionaryBatch(piece.data.children[0]!, id, isDelta || index > 0);
    return this;
  }

  protected override _assembleRecordBatch(
    batch: Parameters<RecordBatchStreamWriter["_assembleRecordBatch"]>[0],
  ) {
    const assembled = super._assembleRecordBatch(batch);
    // apache-arrow does not count the nulls of a nested column that has only nulls.
    for (const node of assembled.nodes)
      if (node.nullCount < 0) Object.assign(node, { nullCount: node.length });
    return assembled;
  }

  protected override _writeMessage(message: Message): this {
    this.#messages.push({ header: Message.encode(message), body: [], bodyBytes: message.bodyLength });
    return this;
  }

  protected override _writeBodyBuffers(buffers: ArrayBufferView[]): this {
    const { body } = this.#messages.at(-1)!;
    for (const buffer of buffers) {
      if (buffer.byteLength === 0) continue;
      body.push(buffer);
      const rest = buffer.byteLength % 8;
      if (rest > 0) body.push(PADDING.subarray(rest));
    }
    return this;
  }
}

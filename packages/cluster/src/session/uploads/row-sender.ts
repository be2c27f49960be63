/** Sends the rows of an upload to the shard of their key, or to the shards of their partitions (UP-10). */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { PartitionLayout } from "@khonsu/core/tables";
import { concatWidening } from "@khonsu/core/values";
import { Uploader, type UploadHost } from "./uploader.ts";

/** @internal Rows that are stored in a shard. */
export interface SentRows {
  readonly uploader: Uploader;
  parts: number;
}

/** Rows are divided among partitions once they have this size, since small parts would make small chunks. */
const SPLIT_BYTES = 2 ** 24;
/** The number of partitions whose pieces are in flight at a time. */
const CONCURRENT_PARTITIONS = 8;

/** @internal */
export class RowSender {
  readonly layout: PartitionLayout | undefined;
  /** By key. A partition that has no rows is absent. */
  readonly sent = new Map<string, SentRows>();
  readonly #host: UploadHost;
  readonly #key: string;
  readonly #waiting: RecordBatch[] = [];
  #waitingBytes = 0;
  #rows = 0;

  constructor(host: UploadHost, key: string, layout: PartitionLayout | undefined) {
    this.#host = host;
    this.#key = key;
    this.layout = layout;
  }

  /** Whether some of the rows were committed, dropped or lost. */
  get isEnded(): boolean {
    return [...this.sent.values()].some(({ uploader }) => uploader.isEnded);
  }

  /** Resolves once more rows may be added. */
  async add(batch: RecordBatch): Promise<void> {
    if (this.layout === undefined) {
      await this.#send(this.#key, batch, this.#rows);
      this.#rows += batch.numRows;
      return;
    }
    this.#waiting.push(batch);
    this.#waitingBytes += batch.data.byteLength;
    if (this.#waitingBytes >= SPLIT_BYTES) await this.#sendWaiting(this.layout);
  }

  /** Resolves once the shards have all rows. */
  async finish(): Promise<void> {
    if (this.#waiting.length > 0) await this.#sendWaiting(this.layout!);
    for (const { uploader } of this.sent.values()) await uploader.finish();
  }

  /** Never rejects. */
  async drop(): Promise<void> {
    await Promise.all(Array.from(this.sent.values(), ({ uploader }) => uploader.drop()));
  }

  async #sendWaiting(layout: PartitionLayout): Promise<void> {
    const parts = [...layout.split(concatWidening(this.#waiting.splice(0)))];
    this.#waitingBytes = 0;
    const sendRemaining = async (): Promise<void> => {
      for (let part = parts.pop(); part !== undefined; part = parts.pop())
        await (await this.#send(layout.keys[part[0]]!, part[1], undefined)).drain();
    };
    const stop = (error: unknown): never => {
      parts.length = 0;
      throw error;
    };
    // All have to end before a failure is reported, or `drop` would miss an upload that begins later.
    const senders = Array.from({ length: CONCURRENT_PARTITIONS }, () => sendRemaining().catch(stop));
    await Promise.allSettled(senders);
    await Promise.all(senders);
  }

  async #send(key: string, batch: RecordBatch, firstRow: number | undefined): Promise<Uploader> {
    const sent = this.sent.get(key) ?? { uploader: await Uploader.begin(this.#host, key, 0), parts: 0 };
    this.sent.set(key, sent);
    sent.parts += await sent.uploader.addRows(key, batch, firstRow);
    return sent.uploader;
  }
}

/**
 * AP-7: finds and adds the outcomes of a batch. A row per call would cost as much as a small function does.
 * A batch therefore adds one row, a chunk, to each window that its ids are in. The chunks of a window are
 * numbered and never change, so two transactions that add the same id conflict on the next number.
 *
 * The log remembers the hashes of the committed chunks. A batch then reads only that the next chunk is still
 * absent, and a chunk that has the hash of one of its calls.
 */
import type { MaybePromise, TransactionContext } from "@khonsu/core";
import type { Environment } from "./environment.ts";
import {
  expiredReply,
  INLINE_LENGTH_MAX,
  outcomeTable,
  readOwnRow,
  readThreshold,
  windowOf,
  writeOwnRow,
} from "./outcomes.ts";

/** The hashes of the keys in each chunk of a window. */
type Chunks = (readonly number[])[];

interface OpenWindow {
  readonly name: string;
  readonly chunks: Chunks;
  /** The new chunk. Neither a key nor JSON contains a tab or a line break, which separate its fields. */
  text: string;
  readonly hashes: number[];
}

/** By name. */
export type OpenWindows = ReadonlyMap<string, OpenWindow>;

/** An entry without a reply. The call's own row has the reply, or will have it. */
const IN_OWN_ROW = "";

const chunkKey = (window: string, number: number) => `${window}.${String(number).padStart(8, "0")}`;

export class OutcomeLog {
  readonly route: string;
  readonly environment: Environment;
  /** By window. Only chunks that a transaction has read or written and then committed. */
  readonly known = new Map<string, Chunks>();
  /** Callers choose their ids, and must not be able to make the hashes collide. */
  readonly #seed: number;

  constructor(route: string, environment: Environment) {
    this.route = route;
    this.environment = environment;
    this.#seed = Math.floor(environment.runtime.random() * 2 ** 31);
  }

  /** The result is a small integer for V8, so arrays hold it unboxed and are searched quickly. */
  hashOf(text: string, from = 0, to = text.length): number {
    let hash = this.#seed;
    for (let i = from; i < to; i++) {
      hash = Math.imul(hash ^ text.charCodeAt(i), 0x5bd1e995);
      hash ^= hash >>> 15;
    }
    return hash >> 1;
  }

  forgetBefore(end: string): void {
    for (const window of this.known.keys()) if (window < end) this.known.delete(window);
  }
}

/** The log as one attempt of a batch sees it. Each key is looked up once, and before it is added. */
export class BatchOutcomes {
  readonly #log: OutcomeLog;
  readonly #tx: TransactionContext;
  readonly #windows = new Map<string, OpenWindow>();
  readonly #earlierWindows: OpenWindows | undefined;
  /** The keys that have an entry, but no reply yet. */
  readonly #reserved = new Set<string>();
  #threshold: string | undefined = undefined;
  /** Of the key that was looked up last. */
  #window: OpenWindow | undefined = undefined;
  #hash = 0;

  /** @param before those of a finished batch, without whose commit this one does not commit */
  constructor(log: OutcomeLog, tx: TransactionContext, before?: OpenWindows) {
    this.#log = log;
    this.#tx = tx;
    this.#earlierWindows = before;
  }

  get windows(): OpenWindows {
    return this.#windows;
  }

  /** The reply that the call gets without running; undefined if it has to run. */
  find(key: string): MaybePromise<string | undefined> {
    const last = this.#window;
    const window = last !== undefined && key.startsWith(last.name) ? last : this.#windows.get(windowOf(key));
    if (window === undefined) return this.#findInNewWindow(key);
    this.#window = window;
    this.#hash = this.#log.hashOf(key);
    for (const hashes of window.chunks) if (hashes.includes(this.#hash)) return this.#findInChunks(key);
    return undefined;
  }

  /** Stores the reply of the call that was looked up last. */
  add(key: string, reply: string): void {
    const isInline = reply.length <= INLINE_LENGTH_MAX && !this.#reserved.has(key);
    if (isInline) this.#addEntry(key, reply);
    else {
      this.reserve(key);
      writeOwnRow(this.#tx, { route: this.#log.route, key }, reply);
    }
  }

  /**
   * Sends all attempts of the call that was looked up last to its own row. It can then run alone, without
   * conflicting with the batches on their chunks.
   */
  reserve(key: string): void {
    if (!this.#reserved.has(key)) this.#addEntry(key, IN_OWN_ROW);
  }

  /** Writes the new chunks. */
  finish(): void {
    if (this.#windows.size === 0) return;
    const table = outcomeTable(this.#tx, this.#log.route);
    for (const [name, { chunks, hashes, text }] of this.#windows) {
      if (text === "") continue;
      table.upsert({ key: chunkKey(name, chunks.length), value: text });
      chunks.push(hashes);
    }
    this.#tx.onCommit(() => {
      for (const [name, { chunks }] of this.#windows) this.#log.known.set(name, chunks);
    });
  }

  #addEntry(key: string, reply: string): void {
    this.#window!.text += `\n${key}\t${reply}`;
    this.#window!.hashes.push(this.#hash);
  }

  async #findInNewWindow(key: string): Promise<string | undefined> {
    const { environment, known, route } = this.#log;
    const name = windowOf(key);
    this.#threshold ??= await readThreshold(this.#tx, route);
    if (name <= this.#threshold) return expiredReply(environment.wallClock(), this.#threshold);
    const table = outcomeTable(this.#tx, route);
    const chunks = [...(this.#earlierWindows?.get(name)?.chunks ?? known.get(name) ?? [])];
    const next = chunkKey(name, chunks.length);
    if ((await table.get(next)) !== undefined) {
      // A slash follows the dot in ASCII.
      const { rows } = await table.page({ from: [next], to: [`${name}/`] });
      for (const { value } of rows) chunks.push(this.#hashesIn(value));
    }
    this.#windows.set(name, { name, chunks, text: "", hashes: [] });
    return this.find(key);
  }

  async #findInChunks(key: string): Promise<string | undefined> {
    const { route } = this.#log;
    for (const [number, hashes] of this.#window!.chunks.entries()) {
      if (!hashes.includes(this.#hash)) continue;
      const row = await outcomeTable(this.#tx, route).get(chunkKey(windowOf(key), number));
      // The snapshot may be older than the chunk. The commit then fails, because it has read its absence.
      const reply = row?.value.split(`\n${key}\t`, 2)[1]?.split("\n", 1)[0];
      if (reply === undefined) continue;
      if (reply !== IN_OWN_ROW) return reply;
      this.#reserved.add(key);
      return readOwnRow(this.#tx, { route, key });
    }
    return undefined;
  }

  #hashesIn(text: string): number[] {
    const hashes: number[] = [];
    for (let at = 0; at >= 0; at = text.indexOf("\n", at + 1))
      hashes.push(this.#log.hashOf(text, at + 1, text.indexOf("\t", at)));
    return hashes;
  }
}

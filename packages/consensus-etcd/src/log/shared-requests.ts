/**
 * Batches the requests of all groups on a node into few etcd transactions, since the cost of a transaction
 * hardly depends on its size. A request takes everything that the groups have queued when it is sent, so
 * batches grow automatically while etcd is busy.
 *
 * Appends are sent as nested transactions, each with its own conditions, so that one group cannot fail
 * another. Reads are sent separately, because etcd serves a read-only transaction without writing to its log.
 */
import type { Etcd, Range, Txn } from "../client/etcd.ts";
import { readBy } from "../client/etcd.ts";
import { EtcdError } from "../errors.ts";
import type { KeyValue, TxnResponse } from "../gen/etcdserverpb/rpc_pb.ts";

/**
 * The maximum bytes of values in a request. etcd's default limit for a request is 1.5 MiB
 * (`--max-request-bytes`), keys and framing included.
 */
export const REQUEST_BYTES_MAX = 1024 * 1024;
/**
 * The maximum number of parts in a request. etcd's default limit for a transaction is 128 operations
 * (`--max-txn-ops`), counting nested and outer operations together.
 */
const PARTS_MAX = 60;
/**
 * How many requests of each kind are in flight at a time. With one, a command waits on average for half of
 * another request before its own; with more, each request carries fewer commands.
 */
const IN_FLIGHT_MAX = 2;

/** The response to an append. */
export interface Appended {
  readonly succeeded: boolean;
  /** The etcd revision after the request. */
  readonly revision: bigint;
  /** The result of the first operation, if it is a read. */
  readonly read: readonly KeyValue[];
}

/** A part of a request, for one group. */
export interface Part<Q, A> {
  readonly request: Q;
  /** The bytes of its values. */
  readonly bytes: number;
  /** Called once, with the response or with the error of the whole request. */
  readonly settle: (response: A | EtcdError) => void;
}

/** A group that has something to send. */
export interface Source<Q, A> {
  /** The next part, of at most `bytesMax`; undefined if no part is that small. */
  next(bytesMax: number): Part<Q, A> | undefined;
}

export interface RangeRead {
  readonly kvs: readonly KeyValue[];
  /** The number of keys in the range, including those beyond its `limit`. */
  readonly count: number;
}

export type Append = Source<Txn, Appended>;
/** Reads two ranges at one revision, which is not older than the moment when `next` is called. */
export type Read = Source<readonly [Range, Range], readonly [RangeRead, RangeRead]>;

class RequestBatcher<Q, A> {
  readonly #send: (requests: readonly Q[]) => Promise<readonly A[]>;
  readonly #ready = new Set<Source<Q, A>>();
  #inFlight = 0;
  #isScheduled = false;

  constructor(send: (requests: readonly Q[]) => Promise<readonly A[]>) {
    this.#send = send;
  }

  /** Polls the source from the end of this event loop turn until it has nothing to send. */
  offer(source: Source<Q, A>): void {
    this.#ready.add(source);
    this.#schedule();
  }

  /** Waits for the end of the event loop turn, so that everything queued during it shares a request. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    while (this.#inFlight < IN_FLIGHT_MAX) {
      const parts = this.#take();
      if (parts.length === 0) return;
      this.#inFlight++;
      void this.#request(parts);
    }
  }

  async #request(parts: readonly Part<Q, A>[]): Promise<void> {
    const requests = parts.map(({ request }) => request);
    let responses: readonly (A | EtcdError)[];
    try {
      responses = await this.#send(requests);
    } catch (error) {
      responses = parts.map(() => error as EtcdError);
    }
    this.#inFlight--;
    for (const [index, { settle }] of parts.entries()) settle(responses[index]!);
    this.#schedule();
  }

  #take(): Part<Q, A>[] {
    const parts: Part<Q, A>[] = [];
    let room = REQUEST_BYTES_MAX;
    for (const source of [...this.#ready]) {
      if (parts.length === PARTS_MAX) break;
      // A source leaves the set only if it has no part for an empty request. Otherwise it may just not fit.
      const part = source.next(room);
      if (part !== undefined) {
        parts.push(part);
        room -= part.bytes;
        // The other sources go first in the next request.
        this.#ready.delete(source);
        this.#ready.add(source);
      } else if (room === REQUEST_BYTES_MAX) this.#ready.delete(source);
    }
    return parts;
  }
}

export class SharedRequests {
  readonly #appends: RequestBatcher<Txn, Appended>;
  readonly #reads: RequestBatcher<readonly [Range, Range], readonly [RangeRead, RangeRead]>;

  /** @param onWrite receives the outcome of each request with appends */
  constructor(etcd: Etcd, onWrite: (error: EtcdError | undefined) => void = () => {}) {
    const write = async (request: Txn): Promise<TxnResponse> => {
      try {
        const response = await etcd.txn(request);
        onWrite(undefined);
        return response;
      } catch (error) {
        if (error instanceof EtcdError) onWrite(error);
        throw error;
      }
    };
    this.#appends = new RequestBatcher(async (parts) => {
      // A request with one part needs no nesting.
      if (parts.length === 1) return [appended(await write(parts[0]!))];
      const success = parts.map((value) => ({ request: { case: "requestTxn", value } }) as const);
      const { header, responses } = await write({ success });
      return responses.map(({ response }) => {
        if (response.case !== "responseTxn") throw unexpected();
        return appended(response.value, header?.revision);
      });
    });
    this.#reads = new RequestBatcher(async (pairs) => {
      const success = pairs.flat().map((value) => ({ request: { case: "requestRange", value } }) as const);
      const { responses } = await etcd.txn({ success });
      const reads = responses.map(({ response }): RangeRead => {
        if (response.case !== "responseRange") throw unexpected();
        return { kvs: response.value.kvs, count: Number(response.value.count) };
      });
      return pairs.map((_, index) => [reads[2 * index]!, reads[2 * index + 1]!] as const);
    });
  }

  append(source: Append): void {
    this.#appends.offer(source);
  }

  read(source: Read): void {
    this.#reads.offer(source);
  }
}

function appended(response: TxnResponse, revision = response.header?.revision): Appended {
  return { succeeded: response.succeeded, revision: revision ?? 0n, read: readBy(response, 0) };
}

function unexpected(): EtcdError {
  return new EtcdError("KHONSU_ETCD_REFUSED", "etcd returned an unexpected response to a transaction");
}

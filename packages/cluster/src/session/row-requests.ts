/** Reads of rows that start together, as with `Promise.all`, share one request to each shard. */
import type { ReadRequest } from "../shard/read.ts";
import type { FoundRows } from "../shard/tables/table-queries.ts";
import type { RowsRead } from "../shard/transaction.ts";
import type { ReadResponse } from "./first-reads.ts";
import type { Part } from "./parts.ts";

/** Rows may be large, and their response is one message. */
export const READS_MAX = 16;

interface Collected {
  readonly part: Part;
  readonly rows: RowsRead[];
  readonly response: Promise<ReadResponse>;
}

export class RowRequests {
  readonly #fetch: (part: Part, request: ReadRequest) => Promise<ReadResponse>;
  /** The requests that have not been sent yet. */
  #collected: Collected[] = [];

  constructor(fetch: (part: Part, request: ReadRequest) => Promise<ReadResponse>) {
    this.#fetch = fetch;
  }

  async read(part: Part, read: RowsRead): Promise<FoundRows> {
    const open = this.#collected.findLast(
      ({ part: { keys, origin, shard } }) =>
        shard === part.shard && keys === part.keys && origin === part.origin,
    );
    const request = open === undefined || open.rows.length === READS_MAX ? this.#start(part) : open;
    const position = request.rows.push(read) - 1;
    return (await request.response).rows![position]!;
  }

  #start(part: Part): Collected {
    const rows: RowsRead[] = [];
    const response = Promise.resolve().then(() => {
      this.#collected = [];
      return this.#fetch(part, { keys: [], ranges: [], rows });
    });
    const request = { part, rows, response };
    this.#collected.push(request);
    return request;
  }
}

/** The read, for a response with the shortest format of rows. */
export function withFormat(read: RowsRead): RowsRead {
  return { ...read, takesRecords: true, takesShortSchema: true, takesNestedRecords: true };
}

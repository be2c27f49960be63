/** Reads of the newest committed state. They neither take nor use the snapshot, and are not recorded. */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { ReadTime, ServedResponse, ShardRequest } from "../ports/messages.ts";
import type { ShardClient } from "../ports/shard-access.ts";
import type { ReadRequest } from "../shard/read.ts";
import type { FoundRows } from "../shard/tables/table-queries.ts";
import type { PointRead, RowsRead } from "../shard/transaction.ts";
import type { ReadResponse } from "./first-reads.ts";
import { KeysMoved, type Part, partOf } from "./parts.ts";
import { type SeenKey, toSeen } from "./read-log.ts";

/** What these reads need from a transaction. */
export interface ShardRequester {
  readonly host: ShardClient;
  readonly observed: CommitTimestamp;
  atOwner<T>(key: string, call: (part: Part) => Promise<T>): Promise<T>;
  request(shard: number, request: ShardRequest): Promise<ServedResponse>;
  expect<K extends ServedResponse["kind"]>(
    kind: K,
    response: ServedResponse,
  ): Extract<ServedResponse, { kind: K }>;
}

export function readNewest(tx: ShardRequester, key: string): Promise<SeenKey> {
  return tx.atOwner(key, async (part) => {
    const { entries } = await read(tx, part, { keys: [key], ranges: [] });
    return toSeen(part.shard, entries[0]!);
  });
}

/** Rows of a table, or its metadata. It does not wait for prepared transactions. */
export async function readNewestRows(
  tx: ShardRequester,
  rows: RowsRead,
): Promise<FoundRows & { readonly at: CommitTimestamp }> {
  const response = await tx.atOwner(rows.key, (part) =>
    read(tx, part, { keys: [], ranges: [], rows: [rows] }),
  );
  return { ...response.rows![0]!, at: response.at };
}

/** The newest version of a key that was not read, for the baseline of its write. */
export async function newestIdentity(tx: ShardRequester, key: string): Promise<CommitTimestamp> {
  const [found] = await tx.atOwner(key, (part) => fetchIdentities(tx, part, [key]));
  return found!.version;
}

/** Asks shards that have refused the transaction whether their keys have moved. */
export async function refreshKeys(tx: ShardRequester, shards: Iterable<number>): Promise<void> {
  const { keys } = tx.host.shards.placement;
  const sent = Array.from(shards, (shard) =>
    fetchIdentities(tx, partOf(keys, shard, undefined), []).catch((error: unknown) => {
      if (!(error instanceof KeysMoved)) throw error;
    }),
  );
  await Promise.all(sent);
}

async function read(tx: ShardRequester, { epoch, shard }: Part, request: ReadRequest): Promise<ReadResponse> {
  const time: ReadTime = { kind: "newest", timestamp: tx.observed };
  return tx.expect("read", await tx.request(shard, { kind: "read", time, isFresh: true, request, epoch }));
}

async function fetchIdentities(
  tx: ShardRequester,
  { epoch, shard }: Part,
  keys: readonly string[],
): Promise<readonly PointRead[]> {
  return tx.expect("identities", await tx.request(shard, { kind: "identities", keys, epoch })).identities;
}

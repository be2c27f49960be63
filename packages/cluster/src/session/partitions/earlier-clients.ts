/**
 * PT-14: serves the clients of releases without partitions. They would take a marker for an empty table, and
 * a watch of it would stay silent, so each response that concerns a partitioned table becomes a refusal.
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { isPartitionKey, isTextWithPartitioning, tableOfKey } from "@khonsu/core/tables";
import { ClusterError } from "../../errors.ts";
import type { ServedResponse, ShardRequest } from "../../ports/messages.ts";
import { GUARDS_VERSION } from "../../shard/feature-versions.ts";
import { callPassively, reportedVersion, type ShardClient } from "../reported-versions.ts";

type ChangesRequest = Extract<ShardRequest, { kind: "changes" }>;

const WATCHES_MAX = 16_384;
const PAGE = { isReverse: false, limit: 4096, bytesMax: 2 ** 20, summariesFrom: Number.MAX_SAFE_INTEGER };

/** @internal */
export class EarlierClients {
  readonly #node: ShardClient;
  /** By shard and range: up to when no marker is there. A later one is among the changes of the range. */
  readonly #unmarkedUpTo = new Map<string, CommitTimestamp>();

  constructor(node: ShardClient) {
    this.#node = node;
  }

  /**
   * @throws ClusterError `KHONSU_STORAGE_FORMAT` if the client must not get the response, and
   * `KHONSU_UNAVAILABLE` if that cannot be found out
   */
  async check(shard: number, request: ShardRequest, response: ServedResponse): Promise<ServedResponse> {
    refusePartitions(response);
    if (request.kind === "changes" && response.kind === "changes")
      await this.#checkWatch(shard, request, response.upTo);
    return response;
  }

  /** The commits of a partitioned table do not change its marker, so the range is searched for one. */
  async #checkWatch(shard: number, request: ChangesRequest, upTo: CommitTimestamp): Promise<void> {
    const { after = upTo, epoch, range } = request;
    const name = JSON.stringify([shard, epoch, range.low, range.high, range.isHighIncluded]);
    const known = this.#unmarkedUpTo.get(name) ?? -1;
    if (after > known && !(await this.#search(shard, request, upTo))) return;
    if (this.#unmarkedUpTo.size >= WATCHES_MAX && known < 0) this.#unmarkedUpTo.clear();
    if (upTo > known) this.#unmarkedUpTo.set(name, upTo);
  }

  /** @returns false if the keys or the snapshot are gone, so that the next request searches again */
  async #search(shard: number, { epoch, range }: ChangesRequest, at: CommitTimestamp): Promise<boolean> {
    const { shards } = this.#node;
    if (reportedVersion(shards, shard) < GUARDS_VERSION) {
      const response = await callPassively(shards, shard);
      // It has no partitions so far, and its nodes may not know the request.
      if (reportedVersion(shards, shard) < GUARDS_VERSION) return response?.kind !== "moved";
    }
    const time = { kind: "exact", timestamp: at } as const;
    for (let rest = range; ;) {
      const request = { keys: [], ranges: [{ ...PAGE, range: rest }] };
      const read = { kind: "read", time, isFresh: false, request, epoch } as const;
      const response = await shards.ask(shard, read);
      if (response.kind !== "read") return false;
      refusePartitions(response);
      const { covered, isCut } = response.ranges[0]!;
      if (!isCut) return true;
      rest = { ...range, low: `${covered.high}\u0000` };
    }
  }
}

interface Found {
  readonly key: string;
  readonly definition?: string | undefined;
}

function refusePartitions(response: ServedResponse): void {
  const found = keysIn(response).find(
    ({ key, definition }) => isTextWithPartitioning(definition) || isPartitionKey(key),
  );
  if (found === undefined) return;
  const why = "the table is partitioned, and this client is of an earlier release. Upgrade the client";
  throw new ClusterError(
    "KHONSU_STORAGE_FORMAT",
    `Cannot use ${JSON.stringify(tableOfKey(found.key))}: ${why}`,
  );
}

function keysIn(response: ServedResponse): readonly Found[] {
  switch (response.kind) {
    case "read": {
      const { entries, ranges, rows = [] } = response;
      return [
        ...entries,
        ...rows,
        ...ranges.flatMap((each): readonly Found[] => each.summaries ?? each.entries),
      ];
    }
    case "turn":
      return response.prefetched?.rows ?? [];
    case "changes":
      return response.commits.flatMap(({ changes }) =>
        changes.map(({ key, value }) => ({ key, definition: value?.definition })),
      );
    default:
      return [];
  }
}

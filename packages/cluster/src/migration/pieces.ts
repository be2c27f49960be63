/** Splits key versions into pieces that fit into log entries (TX-42). */
import type { CommitTimestamp, Version } from "@khonsu/core/isolation";
import { violated } from "../errors.ts";
import type { MigrationCommand, ReceivedVersion } from "../shard/command.ts";
import type { ShardValue } from "../shard/values/shard-value.ts";
import { countWith, readTableChunk } from "../shard/values/table-chunks.ts";
import { previousOf } from "../shard/values/table-version.ts";

/** The default size of a piece: a quarter of the smallest `limits.messageBytes`. */
export const PIECE_BYTES = 256 * 1024;
/**
 * Upper bounds on the encoded size of a version without its key and chunks, and of a chunk without its bytes.
 */
const VERSION_BYTES = 64;
const CHUNK_BYTES = 8;
/** The maximum bytes that a UTF-16 code unit of a key takes. */
const KEY_UNIT_BYTES = 3;

/** The data of one `receive` entry. */
export type Piece = Pick<
  Extract<MigrationCommand, { kind: "receive" }>,
  "versions" | "fragment" | "afterBytes"
>;

/**
 * The versions in lists of at most `bytesMax`. A larger chunk is alone in its list.
 *
 * @param versions the versions of each key are in order
 * @param after all versions up to here were sent before; undefined if none was
 */
export function* toPieces(
  versions: Iterable<Version<ShardValue>>,
  after: CommitTimestamp | undefined,
  upTo: CommitTimestamp,
  bytesMax: number,
): Generator<ReceivedVersion[], void> {
  let piece: ReceivedVersion[] = [];
  let bytes = 0;
  let lastKey: string | undefined;
  for (const version of versions) {
    if (version.timestamp > upTo) continue;
    const hasBase = after !== undefined || lastKey === version.key;
    lastKey = version.key;
    for (const part of toParts(version, hasBase, bytesMax)) {
      const size = sizeOf(part);
      if (piece.length > 0 && bytes + size > bytesMax) {
        yield piece;
        piece = [];
        bytes = 0;
      }
      piece.push(part);
      bytes += size;
    }
  }
  if (piece.length > 0) yield piece;
}

/** Whether a result of `toPieces` has a chunk of more than `bytesMax`. */
export function isOversized([first]: readonly ReceivedVersion[], bytesMax: number): boolean {
  return (first?.chunks?.[0]?.length ?? 0) > bytesMax;
}

/** An oversized result of `toPieces` as fragments, followed by its version with the rest of the chunk. */
export function* toFragments(
  [version]: readonly ReceivedVersion[],
  bytesMax: number,
): Generator<Piece, void> {
  const chunk = version!.chunks![0]!;
  let at = 0;
  for (; chunk.length - at > bytesMax; at += bytesMax) {
    yield {
      versions: [],
      fragment: chunk.subarray(at, at + bytesMax),
      afterBytes: at === 0 ? undefined : at,
    };
  }
  yield { versions: [{ ...version!, chunks: [chunk.subarray(at)] }], afterBytes: at };
}

/** @throws ClusterError `KHONSU_INVARIANT_VIOLATED` if the piece has more than `bytesMax` bytes of values */
export function assertWithin({ fragment, versions }: Piece, bytesMax: number): void {
  let bytes = fragment?.length ?? 0;
  for (const { chunks = [] } of versions) for (const { length } of chunks) bytes += length;
  if (bytes > bytesMax) throw violated("TX-42", `a piece has ${bytes} bytes, and the limit is ${bytesMax}`);
}

/** @param hasBase whether the version before this one was sent, if it is still here */
function* toParts(
  version: Version<ShardValue>,
  hasBase: boolean,
  bytesMax: number,
): Generator<ReceivedVersion, void> {
  const [{ key, timestamp, value }, older] = [version, previousOf(version)];
  if (value === undefined) {
    yield { key, timestamp, chunksBefore: 0, chunks: undefined };
    return;
  }
  const base = hasBase && older?.overwrittenAt === timestamp ? older.value : undefined;
  const added = base === undefined ? undefined : value.chunksAfter(base);
  let chunksBefore = added === undefined ? 0 : base!.chunkCount;
  let [chunks, count, bytes] = [[] as Uint8Array[], chunksBefore, 0];
  for (const chunk of added ?? value.eachChunk()) {
    if (chunks.length > 0 && bytes + CHUNK_BYTES + chunk.length > bytesMax) {
      yield { key, timestamp, chunksBefore, chunks };
      [chunksBefore, chunks, bytes] = [count, [], 0];
    }
    chunks.push(chunk);
    count = countWith(count, readTableChunk(chunk));
    bytes += CHUNK_BYTES + chunk.length;
  }
  yield { key, timestamp, chunksBefore, chunks };
}

function sizeOf({ chunks = [], key }: ReceivedVersion): number {
  const chunkBytes = chunks.reduce((sum, { length }) => sum + CHUNK_BYTES + length, 0);
  return VERSION_BYTES + KEY_UNIT_BYTES * key.length + chunkBytes;
}

/** A range of a shard's keys at one timestamp: the unit in which replicas are compared. */
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import type { ShardStateMachine } from "../shard/state-machine.ts";
import type { ShardValue } from "../shard/values/shard-value.ts";

export interface Slice {
  readonly shard: number;
  readonly epoch: number;
  readonly at: CommitTimestamp;
  readonly range: KeyRange;
}

/** Values never change, so entries can be digested while the replica applies more commits. */
export interface SliceEntry {
  readonly key: string;
  readonly timestamp: CommitTimestamp;
  readonly value: ShardValue;
}

const KEYS_MAX = 2000;
/** A slice ends with the value that reaches this size. */
const BYTES_MAX = 2 ** 23;

/** The slice that begins with the key `low`, at the latest timestamp whose contents are final. */
export function sliceFrom(machine: ShardStateMachine, low: string): Slice {
  const { shard, migration, versions, watermark: at } = machine;
  const rest: KeyRange = { low, high: undefined, isHighIncluded: false };
  let [keys, bytes] = [0, 0];
  for (const { key, newest } of versions.chainsIn(rest)) {
    if (keys++ === KEYS_MAX || bytes >= BYTES_MAX)
      return { shard, epoch: migration.epoch, at, range: { ...rest, high: key } };
    bytes += newest.value?.byteLength ?? 0;
  }
  return { shard, epoch: migration.epoch, at, range: rest };
}

/** RC-1: undefined unless the replica has the final contents of the slice. */
export function entriesOf(machine: ShardStateMachine, { at, epoch, range }: Slice): SliceEntry[] | undefined {
  const { migration, versions, watermark } = machine;
  if (epoch !== migration.epoch || at < versions.gcThreshold || at > watermark) return undefined;
  const entries: SliceEntry[] = [];
  for (const { key } of versions.chainsIn(range)) {
    const version = versions.at(key, at);
    if (version?.value !== undefined)
      entries.push({ key, timestamp: version.timestamp, value: version.value });
  }
  return entries;
}

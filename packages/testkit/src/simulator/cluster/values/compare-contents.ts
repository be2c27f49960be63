// Compares the rows that the replicas of a shard hold, with each other and with the rows that a restart would
// decode (TX-41). The state hash covers only the bytes that were logged.

import { type ShardStateMachine, ShardValue } from "@khonsu/cluster/internal";
import { toBatch } from "@khonsu/core/values";
import { DataType } from "apache-arrow";
import { describeRows } from "../../../values/index.ts";
import { ensure } from "../../failure.ts";

const EVERYTHING = { low: "", high: undefined, isHighIncluded: false };

/** @param machines of one shard, which have applied the same entries */
export function compareContents(machines: readonly ShardStateMachine[]): void {
  const [first] = machines;
  if (first === undefined) return;
  for (const { key, newest } of first.versions.chainsIn(EVERYTHING)) {
    if (newest.value === undefined) continue;
    const expected = describeValue(ShardValue.ofChunks(newest.value.chunks()));
    for (const { shard, versions } of machines) {
      const found = describeValue(versions.newest(key)!.value!);
      ensure(
        found === expected,
        "contents",
        () => `${key} in shard ${shard} is ${found}, and restored ${expected}`,
      );
    }
  }
}

function describeValue(value: ShardValue): string {
  const batch = toBatch(value.decode());
  const ordered = batch.data.children.filter(({ type }) => DataType.isDictionary(type) && type.isOrdered);
  // Values that occur twice in a written dictionary are merged when the table is next copied.
  const orders = ordered.map(({ dictionary }) => [...new Set(dictionary)]);
  return JSON.stringify([value.chunkCount, String(batch.schema), orders, describeRows(batch)]);
}

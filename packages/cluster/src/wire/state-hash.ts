/**
 * A hash of a shard's state. Replicas that have applied the same entries have the same hash, whatever they
 * have purged, and whether or not they started from a checkpoint. It covers everything in a checkpoint, with
 * the hash of each value instead of its bytes.
 *
 * With 32 bits it detects faults and accidents. It does not resist deliberate collisions.
 */
import { formatTransactionId } from "@khonsu/2pc/internal";
import { xxHash32 } from "@khonsu/core/values";
import { encode } from "../protobuf/fields.ts";
import type { ShardStateMachine } from "../shard/state-machine.ts";
import { encodeOutcomeEntry } from "./checkpoint-codec.ts";
import { MigrationState } from "./gen/migration.ts";

/**
 * The hash, as an unsigned 32-bit integer. The time depends on the number of keys and outcomes, not on the
 * size of values.
 */
export function stateHash(shard: ShardStateMachine): number {
  const {
    clock,
    gcFloor,
    table,
    resolved,
    featureVersion,
    migration,
    fragments = [],
    entries,
  } = shard.checkpoint();
  const digest = new Digest();
  digest.numbers(shard.shard, clock, gcFloor, table.floor);
  if (featureVersion !== undefined) digest.numbers(featureVersion);
  for (const fragment of fragments) digest.bytes(fragment);
  for (const number of shard.uploads.digest()) digest.numbers(number);
  if (migration !== undefined) digest.bytes(encode(MigrationState, migration));
  const conflicts = new Map(resolved.map((each) => [formatTransactionId(each.id), each]));
  for (const entry of table.entries) {
    digest.bytes(encodeOutcomeEntry(entry, conflicts.get(formatTransactionId(entry.id))));
  }
  for (const { key, timestamp, value } of entries) {
    digest.text(key);
    digest.numbers(timestamp, value === undefined ? -1 : value.hash);
  }
  return digest.value;
}

class Digest {
  value = 0;
  readonly #encoder = new TextEncoder();
  readonly #scratch = new DataView(new ArrayBuffer(8));

  bytes(bytes: Uint8Array): void {
    this.numbers(bytes.length);
    this.value = xxHash32(bytes, this.value);
  }

  text(text: string): void {
    this.bytes(this.#encoder.encode(text));
  }

  numbers(...numbers: readonly number[]): void {
    for (const number of numbers) {
      this.#scratch.setFloat64(0, number, true);
      this.value = xxHash32(new Uint8Array(this.#scratch.buffer), this.value);
    }
  }
}

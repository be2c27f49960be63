/** Builds the state of a shard from the chunks of a checkpoint as they arrive. */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { Steps } from "@khonsu/core/tables";
import { ShardStateMachine } from "../shard/state-machine.ts";
import { rebuildingIndexes } from "../shard/tables/index-rebuild.ts";
import { Versions } from "../shard/versions.ts";
import { FORMAT } from "../wire/checkpoint-codec.ts";
import { CheckpointReader } from "../wire/checkpoint-reader.ts";

export class Restoring {
  readonly #versions = new Versions(0 as CommitTimestamp);
  readonly #reader = new CheckpointReader(FORMAT, (entry) => this.#versions.restore(entry));

  /** Accepts the next chunk, which must not change afterwards. */
  push(piece: Uint8Array): void {
    this.#reader.push(piece);
  }

  /** Builds the indexes of the declared tables, after the last chunk. */
  indexing(): Steps<void> {
    return rebuildingIndexes(this.#versions);
  }

  /**
   * @throws ClusterError `KHONSU_CHECKPOINT_CORRUPT` if the checkpoint is incomplete or belongs to another
   * shard
   */
  end(shard: number): ShardStateMachine {
    return new ShardStateMachine(shard, { ...this.#reader.end(), entries: [] }, this.#versions);
  }
}

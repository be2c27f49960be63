// Checks every key migration at the entries that change the owner of its keys. The target shard may own them
// only after the source shard has released them, and then has the newest version of each and no other key
// (PL-1, SH-8).

import { isDeepStrictEqual } from "node:util";
import { KeyMap, type ShardStateMachine } from "@khonsu/cluster/internal";
import { ensure } from "../failure.ts";

export class MigrationChecks {
  /** The highest shard epoch that any replica has reached, by shard. */
  readonly #epochs = new Map<number, number>();
  /** The contents of the source shard, by migration. */
  readonly #given = new Map<number, readonly unknown[]>();

  /** The feature version of the source shard when it released the keys, by migration. */
  readonly #versions = new Map<number, number>();

  /** Called after each entry that a replica applies. */
  applied({ featureVersion, shard, migration, versions }: ShardStateMachine): void {
    const { epoch } = migration;
    if (epoch <= (this.#epochs.get(shard) ?? 0)) return;
    this.#epochs.set(shard, epoch);
    const keys = new KeyMap(migration.state.layout!);
    const { source, spans } = keys.migrations.at(-1)!;
    const isMoved = (hash: number) => spans.some(({ from, to }) => from <= hash && hash < to);
    const found = [...versions.allKeys()].flatMap((key) => {
      const { timestamp, value } = versions.newest(key) ?? {};
      return value !== undefined && isMoved(keys.hashOf(key)) ? [[key, timestamp]] : [];
    });
    if (shard === source) this.#given.set(epoch, found);
    if (shard === source) this.#versions.set(epoch, featureVersion);
    const given = this.#given.get(epoch);
    ensure(
      given !== undefined,
      "PL-1",
      () => `shards ${source} and ${shard} own the keys of migration ${epoch}`,
    );
    const version = this.#versions.get(epoch)!;
    ensure(
      featureVersion >= version,
      "TX-38",
      () => `shard ${shard} has feature version ${featureVersion}, its source ${version}`,
    );
    ensure(
      isDeepStrictEqual(found, given),
      "SH-8",
      () => `migration ${epoch} released ${given} but received ${found}`,
    );
  }
}

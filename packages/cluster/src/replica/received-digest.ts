/**
 * The target shard's digest of a migration's keys as they arrived (SH-12). With millions of keys it takes
 * longer than the request timeout, so a replica computes it once, and a retried request waits for the same
 * computation.
 */
import type { Runtime } from "@khonsu/core";
import { KeyMap } from "../placement/key-map.ts";
import { isWithin } from "../placement/span-table.ts";
import type { ShardStateMachine } from "../shard/state-machine.ts";
import { digestOf } from "./migration-digest.ts";

export class TakenDigest {
  readonly #runtime: Runtime;
  #made: { readonly migrationNumber: number; readonly digest: Promise<number | undefined> } | undefined;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Resolves with undefined if the versions of that time are purged, or after a later migration. */
  async of(machine: ShardStateMachine, migrationNumber: number): Promise<number | undefined> {
    const { epoch } = machine.migration;
    if (epoch < migrationNumber) throw new Error(`Key migration ${migrationNumber} is not known here`);
    if (epoch > migrationNumber) return undefined;
    if (this.#made?.migrationNumber !== migrationNumber)
      this.#made = { migrationNumber, digest: this.#make(machine, migrationNumber) };
    return this.#made.digest;
  }

  async #make(machine: ShardStateMachine, migration: number): Promise<number | undefined> {
    const { layout, taken } = machine.migration.state;
    if (layout === undefined || taken?.migrationNumber !== migration) return undefined;
    const keys = new KeyMap(layout);
    const { spans } = layout.migrations.find(({ number }) => number === migration)!;
    const isWanted = (key: string) => isWithin(spans, keys.hashOf(key));
    const digest = await digestOf(machine, isWanted, taken.clock, this.#runtime);
    return taken.clock < machine.versions.gcThreshold || machine.migration.epoch > migration
      ? undefined
      : digest;
  }
}

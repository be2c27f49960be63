/**
 * Builds the indexes of a large table while its shard keeps serving (TB-15). The leader announces a change of
 * the definition in a `build` entry, and each replica indexes a copy of the table in the background. The
 * commit then only corrects the entries of the rows that have changed. No build is part of the state.
 */
import type { Runtime } from "@khonsu/core";
import { applyTableChange, decodeTableChange, isAlteration, type Steps } from "@khonsu/core/tables";
import type { Rows } from "@khonsu/core/values";
import type { ShardStateMachine } from "../shard/state-machine.ts";
import { LARGE_BYTES, offerIndexes } from "../shard/tables/precomputed.ts";
import {
  BUILDS_VERSION,
  changesDefinition,
  type MergeStep,
  type ShardTransaction,
  type Write,
} from "../shard/transaction.ts";
import type { Versions } from "../shard/versions.ts";
import { inSlices } from "../time/slices.ts";

/** How long a finished build is kept for its commit, in milliseconds. */
const KEPT_MS = 60_000;

interface Build {
  readonly done: Promise<void>;
  /** Undefined before the end, and if the change is refused or has no effect. */
  table: Rows | undefined;
  endedAt: number | undefined;
}

/**
 * The writes to announce before the transaction is proposed, without their rows. An alteration adds no index.
 */
export function writesToBuild({ writes }: ShardTransaction, machine: ShardStateMachine): Write[] {
  if (machine.featureVersion < BUILDS_VERSION) return [];
  return writes
    .filter((write) => changesIn(write).some(({ change }) => !isAlteration(change!)))
    .filter(({ key }) => (machine.versions.newest(key)?.value?.byteLength ?? 0) >= LARGE_BYTES)
    .map((write) => ({ ...write, operation: { kind: "merge", steps: changesIn(write) } }));
}

/** @internal */
export class IndexBuilds {
  readonly #runtime: Runtime;
  readonly #builds = new Map<string, Build>();

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  get isBuilding(): boolean {
    for (const { endedAt } of this.#builds.values()) if (endedAt === undefined) return true;
    return false;
  }

  /** A retry of the transaction finds the build of its first attempt, unless that has taken it. */
  has(write: Write): boolean {
    const known = this.#builds.get(nameOf(write));
    return known !== undefined && (known.endedAt === undefined || known.table?.isIndexed === true);
  }

  start(write: Write, versions: Versions): void {
    if (this.has(write)) return;
    function* building(): Steps<void> {
      const base = versions.newest(write.key)?.value;
      const before = base && (yield* base.decoding());
      let table = before;
      for (const { change, rows } of changesIn(write)) {
        table = applyTableChange(table, decodeTableChange({ change: change!, rows }), write.key);
        yield;
      }
      // This is no copy: a commit after an alteration would take indexes that older snapshots still read.
      if (table === before) return;
      yield* (table as Rows).verifying(write.key);
      build.table = table as Rows;
    }
    const end = () => {
      build.endedAt = this.#runtime.now();
    };
    // The commit meets the same error, and records it.
    const done = inSlices(this.#runtime, building()).then(end, end);
    const build: Build = { done, table: undefined, endedAt: undefined };
    this.#builds.set(nameOf(write), build);
  }

  /** Resolves once the builds for these writes have ended and are offered to them. Undefined: none. */
  offerTo(writes: readonly Write[]): Promise<unknown> | undefined {
    if (this.#builds.size === 0) return undefined;
    const offers = writes.filter(changesDefinition).flatMap((write) => {
      const build = this.#builds.get(nameOf(write));
      return build?.done.then(() => build.table && offerIndexes(changesIn(write), build.table)) ?? [];
    });
    return offers.length === 0 ? undefined : Promise.all(offers);
  }

  /** Called once the shard has voted for these writes. */
  drop(writes: readonly Write[]): void {
    if (this.#builds.size === 0) return;
    for (const write of writes.filter(changesDefinition)) this.#builds.delete(nameOf(write));
  }

  /** Called regularly. */
  dropAbandoned(): void {
    const now = this.#runtime.now();
    for (const [name, { endedAt = now }] of this.#builds)
      if (now - endedAt > KEPT_MS) this.#builds.delete(name);
  }
}

function changesIn({ operation }: Write): MergeStep[] {
  return operation.kind === "merge" ? operation.steps.filter(({ change }) => change !== undefined) : [];
}

function nameOf(write: Write): string {
  return JSON.stringify([write.key, ...changesIn(write).map(({ change }) => change)]);
}

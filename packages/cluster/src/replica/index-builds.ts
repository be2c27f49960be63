/**
 * Builds the indexes of a large table while its shard keeps serving (TB-15). The leader announces a change of
 * the definition in a `build` entry, and each replica indexes a copy of the table in the background. The
 * commit then only corrects the entries of the rows that have changed. No build is part of the state.
 */

import type { TransactionId } from "@khonsu/2pc";
import { compareTransactionIds } from "@khonsu/2pc/internal";
import { isKhonsuError, type KhonsuError, type Runtime } from "@khonsu/core";
import { decodeTableChange, type Steps } from "@khonsu/core/tables";
import type { Command } from "../shard/command.ts";
import { readFootprint } from "../shard/footprint.ts";
import type { ShardStateMachine, ShardStatus } from "../shard/state-machine.ts";
import { changesIn, indexChangesIn, nameOfChange } from "../shard/tables/index-changes.ts";
import { type BuiltIndexes, LARGE_BYTES, offerIndexes } from "../shard/tables/precomputed.ts";
import { changesDefinition, type ShardTransaction, type Write } from "../shard/transaction.ts";
import { inSlices, type NextTurn, sharedNextTurn } from "../time/slices.ts";
import type { Rows } from "../values/rows.ts";
import { combiningForTable } from "../values/stored-value.ts";
import { applyTableChange } from "../values/table-writes.ts";

/** How long a finished build is kept for its commit, in milliseconds. */
const KEPT_MS = 60_000;
/** A long build is kept for this multiple of its duration, since other shards may build as long. */
const KEPT_DURATIONS = 10;

/** Its table is undefined before the end, and if the change is refused or has no effect. */
interface Build extends BuiltIndexes {
  readonly key: string;
  done: Promise<void>;
  keptMs: number;
  /** When it ended, or when the last transaction that had its table was aborted. */
  idleSince: number | undefined;
  /** The prepared transaction that has its table. */
  holder: TransactionId | undefined;
  /** A duplicate in rows that included every commit acknowledged before the build. */
  violation?: KhonsuError;
}

/** The writes to announce before the transaction is proposed, without their rows. */
export function writesToBuild(
  { writes }: Pick<ShardTransaction, "writes">,
  machine: ShardStateMachine,
): Write[] {
  const isLarge = ({ key }: Write) => (machine.versions.newest(key)?.value?.byteLength ?? 0) >= LARGE_BYTES;
  return indexChangesIn(writes).filter(isLarge);
}

/** @internal */
export class IndexBuilds {
  readonly #runtime: Runtime;
  readonly #builds = new Map<string, Build>();
  /** Each partition of a table has a build of its own. */
  readonly #nextTurn: NextTurn;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#nextTurn = sharedNextTurn(runtime);
  }

  get isBuilding(): boolean {
    for (const { idleSince } of this.#builds.values()) if (idleSince === undefined) return true;
    return false;
  }

  /** A retry of the transaction finds the build of its first attempt. */
  has(write: Write): boolean {
    const known = this.#builds.get(nameOfChange(write));
    return known !== undefined && (known.idleSince === undefined || known.table?.isIndexed === true);
  }

  /** The result resolves at the end of the build. Undefined: there is one already. */
  start(write: Write, { locks, versions }: ShardStateMachine, isLeader = true): Promise<void> | undefined {
    if (this.has(write)) return undefined;
    if (!isLeader) this.#cancelAllOf(write.key);
    const newest = () => versions.newest(write.key)?.value;
    function* building(): Steps<void> {
      const base = newest();
      yield* combiningForTable(base && (yield* base.decoding()));
      yield* newest()?.table?.preparingIndexCopies() ?? [];
      // Commits have continued, and going back to an earlier version would take another copy.
      const current = newest();
      const before = current && (yield* current.decoding());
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
    const begun = this.#runtime.now();
    const end = () => {
      build.idleSince = this.#runtime.now();
      build.keptMs = Math.max(KEPT_MS, KEPT_DURATIONS * (build.idleSince - begun));
    };
    const reads = [{ key: write.key, version: versions.identity(write.key) }];
    const isCurrent = locks.obstacleTo(readFootprint({ reads, ranges: [] }, versions)) === undefined;
    // The commit meets any other error again, and records it.
    const fail = (error: unknown) => {
      if (isCurrent && isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")) build.violation = error;
      end();
    };
    const build: Build = {
      key: write.key,
      done: Promise.resolve(),
      table: undefined,
      keptMs: KEPT_MS,
      idleSince: undefined,
      holder: undefined,
    };
    const name = nameOfChange(write);
    this.#builds.set(name, build);
    const steps = this.#whileListed(name, build, building());
    build.done = inSlices(this.#runtime, steps, this.#nextTurn).then(end, fail);
    return build.done;
  }

  /** A replica that catches up would otherwise hold builds at once that were hours apart (TX-54). */
  #cancelAllOf(table: string): void {
    for (const [name, { holder, key }] of this.#builds)
      if (key === table && holder === undefined) this.#builds.delete(name);
  }

  *#whileListed(name: string, build: Build, steps: Steps<void>): Steps<void> {
    for (const _ of steps) {
      yield;
      if (this.#builds.get(name) !== build) return;
    }
  }

  /** Resolves once the builds for these writes have ended and are offered to them. Undefined: none. */
  offerTo(writes: readonly Write[]): Promise<unknown> | undefined {
    if (this.#builds.size === 0) return undefined;
    const offers = writes.filter(changesDefinition).flatMap((write) => {
      const build = this.#builds.get(nameOfChange(write));
      if (build === undefined) return [];
      return build.done.then(() => build.holder === undefined && offerIndexes(changesIn(write), build));
    });
    return offers.length === 0 ? undefined : Promise.all(offers);
  }

  /**
   * What a build has found, unless the write also changes rows and so may remove the duplicate.
   *
   * @param started results of `start`. Any other build may have rows from before the request.
   */
  violationOf(write: Write, started: readonly unknown[]): KhonsuError | undefined {
    const { operation } = write;
    if (operation.kind !== "merge" || changesIn(write).length < operation.steps.length) return undefined;
    const build = this.#builds.get(nameOfChange(write));
    return build !== undefined && started.includes(build.done) ? build.violation : undefined;
  }

  /** Called after `command` was applied. A commit keeps the indexes; an abort leaves them to the retry. */
  note(command: Extract<Command, { id: unknown }>, { kind }: ShardStatus): void {
    if (this.#builds.size === 0) return;
    const names =
      "request" in command ? command.request.writes.filter(changesDefinition).map(nameOfChange) : [];
    for (const [name, build] of this.#builds) {
      const isHolder = build.holder !== undefined && compareTransactionIds(build.holder, command.id) === 0;
      if (kind === "aborted") {
        if (!isHolder) continue;
        build.holder = undefined;
        build.idleSince &&= this.#runtime.now();
      } else if (isHolder || names.includes(name)) {
        if (kind === "prepared") build.holder = command.id;
        else this.#builds.delete(name);
      }
    }
  }

  /** Called regularly. */
  dropAbandoned(): void {
    const now = this.#runtime.now();
    for (const [name, { idleSince = now, keptMs }] of this.#builds)
      if (now - idleSince > keptMs) this.#builds.delete(name);
  }
}

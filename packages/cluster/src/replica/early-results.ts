/**
 * Computes a large change of rows on the leader before its commit is proposed, so that later entries do not
 * wait for it (TB-17). The result is a cache: an entry that does not find it, or for which it is outdated,
 * computes the same one itself.
 */
import type { Runtime } from "@khonsu/core";
import type { Steps } from "@khonsu/core/tables";
import { isExpensive } from "../shard/certify.ts";
import type { Command } from "../shard/command.ts";
import type { ShardStateMachine } from "../shard/state-machine.ts";
import { LARGE_BYTES } from "../shard/tables/precomputed.ts";
import { changesDefinition, type ShardTransaction, type Write } from "../shard/transaction.ts";
import { inSlices } from "../time/slices.ts";
import { decodeCommand, encodeCommand } from "../wire/command-codec.ts";

type Commit = Extract<Command, { kind: "commit" }>;

interface EarlyResult {
  readonly bytes: Uint8Array;
  /** The results are found by the objects of its writes. */
  readonly command: Commit;
  readonly machine: ShardStateMachine;
  readonly featureVersion: number;
  /** The timestamp of the newest version of each written key. */
  readonly versions: readonly (number | undefined)[];
}

/** @internal */
export class EarlyResults {
  readonly #runtime: Runtime;
  readonly #machine: () => ShardStateMachine;
  /** There is one at a time, since each may hold a copy of a table and make the others outdated. */
  #result: EarlyResult | undefined = undefined;
  #isComputing = false;

  constructor(runtime: Runtime, machine: () => ShardStateMachine) {
    this.#runtime = runtime;
    this.#machine = machine;
  }

  get isComputing(): boolean {
    return this.#isComputing;
  }

  /** Appends are left out: those to one table do not conflict, and each would outdate the next one. */
  suits(request: ShardTransaction): boolean {
    const { versions } = this.#machine();
    if (this.#result !== undefined || !isExpensive(request, versions)) return false;
    const changesLargeTable = (write: Write) =>
      changesRows(write) && (versions.newest(write.key)?.value?.byteLength ?? 0) >= LARGE_BYTES;
    return request.writes.some(changesLargeTable) && !request.writes.some(changesDefinition);
  }

  /** Computes the result, and keeps it until the promise of `propose` has settled. */
  async before<T>(commit: Commit, propose: () => Promise<T>): Promise<T> {
    const [machine, bytes] = [this.#machine(), encodeCommand(commit)];
    const command = decodeCommand(bytes) as Commit;
    const versions = command.request.writes.map(({ key }) => machine.versions.newest(key)?.timestamp);
    this.#result = { bytes, command, machine, featureVersion: machine.featureVersion, versions };
    try {
      this.#isComputing = true;
      await inSlices(this.#runtime, this.#computing(this.#result));
      this.#isComputing = false;
      return await propose();
    } finally {
      this.#isComputing = false;
      this.#result = undefined;
    }
  }

  /** The command of the next entry, if its result is computed and still holds. */
  commandOf(bytes: Uint8Array): Command | undefined {
    const result = this.#result;
    if (result === undefined || this.#isComputing || result.bytes.length !== bytes.length) return undefined;
    for (let at = 0; at < bytes.length; at++) if (bytes[at] !== result.bytes[at]) return undefined;
    const { command, machine } = result;
    if (!this.#isCurrent(result)) return undefined;
    // The command remembers the parts of its uploads, which the shard may have dropped since.
    const { uploads = [] } = command.request;
    if (machine.uploads.partsByPosition(uploads) === undefined) return undefined;
    return machine.hasNoConflicts(command.request) ? command : undefined;
  }

  *#computing(result: EarlyResult): Steps<void> {
    const { command, machine } = result;
    if (!this.#isCurrent(result)) return;
    for (const _ of machine.preparingEarly(command.request)) {
      yield;
      if (!this.#isCurrent(result)) return;
    }
  }

  #isCurrent({ command, featureVersion, machine, versions }: EarlyResult): boolean {
    if (machine !== this.#machine() || machine.featureVersion !== featureVersion) return false;
    return command.request.writes.every(
      ({ key }, i) => machine.versions.newest(key)?.timestamp === versions[i],
    );
  }
}

function changesRows({ operation }: Write): boolean {
  if (operation.kind === "merge") return operation.steps.some(({ keyColumn }) => keyColumn !== undefined);
  return operation.kind === "rows" || operation.kind === "put";
}

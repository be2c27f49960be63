/** Writes the log of one shard with changes of one table, and applies it to a replica. */
import type { TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { encodeBatches } from "@khonsu/core/values";
import {
  Binary,
  Dictionary,
  Int8,
  Int32,
  type RecordBatch,
  Table,
  Utf8,
  vectorFromArray,
} from "apache-arrow";
import type { ShardStatus } from "../src/index.ts";
import {
  type Command,
  decodeCheckpoint,
  decodeCommand,
  encodeCheckpoint,
  encodeCommand,
  type KeyOperation,
  ShardStateMachine,
  type ShardTransaction,
  type ShardValue,
} from "../src/internal.ts";
import { toBatch } from "../src/values/stored-value.ts";

const KEY = "table";

export function range(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, i) => from + i);
}

/** Rows with a column `city`, whose dictionary has 8-bit indices unless others are given. */
export function cities(
  ids: readonly number[],
  nameOf = (id: number): string => `city ${id}`,
  indices: Dictionary["indices"] = new Int8(),
): RecordBatch {
  const city = vectorFromArray(ids.map(nameOf), new Dictionary(new Utf8(), indices, 0));
  return new Table({ id: vectorFromArray([...ids], new Int32()), city }).batches[0]!;
}

export function pictures(ids: readonly number[], bytes: number): RecordBatch {
  const picture = vectorFromArray(
    ids.map(() => new Uint8Array(bytes)),
    new Binary(),
  );
  return new Table({ id: vectorFromArray([...ids], new Int32()), picture }).batches[0]!;
}

export function put(rows: RecordBatch): KeyOperation {
  return { kind: "put", value: encodeBatches([rows]) };
}

/** An append, or with a key column an upsert that writes the table as a whole. */
export function merge(rows: RecordBatch, keyColumn?: string): KeyOperation {
  return { kind: "merge", steps: [{ rows: encodeBatches([rows]), keyColumn }] };
}

export function change(rows: RecordBatch | undefined, deleted?: readonly number[]): KeyOperation {
  const keys = deleted && new Table({ id: vectorFromArray([...deleted], new Int32()) }).batches;
  const parts = { put: rows && encodeBatches([rows]), deleted: keys && encodeBatches(keys) };
  const step = { ...parts, onConflict: "fail", baseline: undefined, isReadBack: false } as const;
  return { kind: "rows", keyColumn: "id", steps: [step] };
}

export function writeOf(operation: KeyOperation, key = KEY): ShardTransaction["writes"][number] {
  return {
    key,
    operation,
    onConflict: "fail",
    baseline: undefined,
    mergeBy: undefined,
    isConditional: false,
  };
}

export function restored(machine: ShardStateMachine): ShardStateMachine {
  return new ShardStateMachine(machine.shard, decodeCheckpoint(encodeCheckpoint(machine.capture(), 2 ** 16)));
}

/** "committed", "prepared", or why the transaction was refused. */
export function verdictOf(status: ShardStatus | undefined): string | undefined {
  if (status?.kind !== "aborted" || status.reason.kind !== "vote") return status?.kind;
  const { reason } = status.reason;
  return reason.kind === "unmergeable" ? reason.code : reason.kind;
}

export class TableLog {
  machine = new ShardStateMachine(0);
  readonly entries: Uint8Array[] = [];
  #startTimes = 0;
  readonly #common: Partial<ShardTransaction>;

  /** @param common fields shared by every request */
  constructor(version: number, common: Partial<ShardTransaction> = {}) {
    this.#common = common;
    this.apply({ kind: "featureVersion", version });
  }

  get value(): ShardValue {
    return this.machine.versions.newest(KEY)!.value!;
  }

  get rows(): RecordBatch {
    return toBatch(this.value.decode());
  }

  apply(command: Command): string | undefined {
    const entry = encodeCommand(command);
    this.entries.push(entry);
    return verdictOf(this.machine.apply(decodeCommand(entry)).status);
  }

  /** @param more replaces parts of the request */
  commit(operation: KeyOperation, more: Partial<ShardTransaction> = {}): string | undefined {
    const id = { birth: ++this.#startTimes, random: 0, home: 0 };
    return this.apply({
      kind: "commit",
      id,
      participants: [0],
      request: this.#request(operation, { ...this.#common, ...more }),
      votes: undefined,
    });
  }

  prepare(
    operation: KeyOperation,
    more: Partial<ShardTransaction> = {},
  ): { readonly id: TransactionId; readonly verdict: string | undefined } {
    const id = { birth: ++this.#startTimes, random: 0, home: 1 };
    return {
      id,
      verdict: this.apply({
        kind: "prepare",
        id,
        participants: [0, 1],
        request: this.#request(operation, { ...this.#common, ...more }),
      }),
    };
  }

  /** Commits at the timestamp of the vote, which later commits may have passed. */
  decide(id: TransactionId): string | undefined {
    const value = { timestamp: this.machine.preparedAs(id)!.timestamp, ignored: [] };
    return this.apply({ kind: "decide", id, outcome: { kind: "committed", value } });
  }

  #request(operation: KeyOperation, more: Partial<ShardTransaction>): ShardTransaction {
    const never = 0 as CommitTimestamp;
    const times = { snapshot: this.machine.clock, proposed: never, observed: never };
    const writes = [writeOf(operation)];
    return { isolation: "serializable", ...times, reads: [], ranges: [], writes, readBack: [], ...more };
  }
}

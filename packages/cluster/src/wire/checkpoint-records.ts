/**
 * Defines the records of a checkpoint, in the order in which they are stored, and their codecs
 * (proto/khonsu/shard/v1/checkpoint.proto).
 */
import type { Entry, TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { Refusal } from "../shard/refusal.ts";
import type { DroppedRows } from "../shard/row-conflicts.ts";
import type { ShardMigrationState } from "../shard/shard-migration.ts";
import type { ResolvedConflicts } from "../shard/state-machine.ts";
import type { Commitment, ShardTransaction } from "../shard/transaction.ts";
import type { UploadPiece } from "../shard/uploads/uploads.ts";
import {
  bool,
  type Codec,
  checked,
  constant,
  empty,
  type Field,
  list,
  nested,
  oneOf,
  optional,
  presentBytes,
  presentUint,
  record,
  repeated,
  single,
  uint,
  uint32,
  uint32s,
  union,
} from "./codec.ts";
import { itself, key, keys, rising } from "./fields.ts";
import { migrationState } from "./migration-codec.ts";
import { abortReason } from "./outcome-codec.ts";
import { commitment, transaction, transactionId } from "./transaction-codec.ts";
import { uploadPiece } from "./upload-codec.ts";

export type TableEntry = Entry<ShardTransaction, Commitment, Refusal>;

export interface HeaderRecord {
  readonly kind: "header";
  readonly format: number;
  readonly shard: number;
  readonly clock: CommitTimestamp;
  readonly gcFloor: CommitTimestamp;
  /** Undefined: no id is expired. */
  readonly idFloor: number | undefined;
  readonly migration: ShardMigrationState | undefined;
  readonly fragments: readonly Uint8Array[];
}

/** The status of a transaction. */
export interface OutcomeRecord {
  readonly kind: "outcome";
  readonly id: TransactionId;
  readonly state: OutcomeState;
}

type OutcomeState =
  | {
      readonly kind: "prepared";
      readonly participants: readonly number[];
      readonly request: ShardTransaction;
      readonly value: Commitment;
      /** Keys whose conflict was resolved. */
      readonly conflicts: readonly string[];
      /** Rows whose changes were dropped. */
      readonly dropped: readonly DroppedRows[];
    }
  | { readonly kind: "committed"; readonly value: Commitment; readonly unacknowledged: readonly number[] }
  | { readonly kind: "aborted"; readonly reason: Extract<TableEntry, { state: "aborted" }>["reason"] };

/** A version of a key. The chunks of its value follow the record. */
export interface VersionRecord {
  readonly kind: "version";
  readonly key: string;
  readonly timestamp: CommitTimestamp;
  readonly value:
    | { readonly kind: "tombstone" }
    /** The value is that of the previous version with these chunks added, or these chunks alone. */
    | {
        readonly kind: "chunks";
        readonly extendsOlder: boolean;
        readonly lengths: readonly number[];
        /** From format 5 on, the `byteLength` of a table. */
        readonly size?: number | undefined;
      };
}

/** How many records of each kind came before. */
export interface EndRecord {
  readonly kind: "end";
  readonly outcomes: number;
  readonly versions: number;
  readonly pieces: number;
}

export type PieceRecord = { readonly kind: "piece" } & UploadPiece;

export type CheckpointRecord = HeaderRecord | PieceRecord | OutcomeRecord | VersionRecord | EndRecord;

type State<K extends OutcomeState["kind"]> = Extract<OutcomeState, { kind: K }>;
type Chunks = Extract<VersionRecord["value"], { kind: "chunks" }>;

const header: Codec<HeaderRecord> = record("a header", {
  kind: constant("header"),
  format: uint(1),
  shard: uint32(2),
  clock: uint(3),
  gcFloor: uint(4),
  idFloor: optional(presentUint(5)),
  migration: optional(nested(6, migrationState)),
  fragments: repeated(presentBytes(7)),
} as { [K in keyof HeaderRecord]: Field<HeaderRecord[K]> });

const droppedRows: Codec<DroppedRows> = record("dropped rows", {
  key: key(1),
  step: uint32(2),
  rows: uint32s(3),
});

const prepared: Codec<State<"prepared">> = checked(
  record<State<"prepared">>("a prepared transaction", {
    kind: constant("prepared"),
    participants: uint32s(1),
    request: nested(2, transaction),
    value: nested(3, commitment),
    conflicts: keys(4),
    dropped: list(5, droppedRows),
  }),
  (value) => {
    rising(value.participants, itself, "participants");
    rising(value.conflicts, itself, "conflicts");
    return value;
  },
);

const committed: Codec<State<"committed">> = checked(
  record<State<"committed">>("a commit", {
    kind: constant("committed"),
    value: nested(1, commitment),
    unacknowledged: uint32s(2),
  }),
  (value) => {
    rising(value.unacknowledged, itself, "participants");
    return value;
  },
);

export const outcomeRecord: Codec<OutcomeRecord> = record("an outcome", {
  kind: constant("outcome"),
  id: nested(1, transactionId),
  state: union<OutcomeState>({
    prepared: nested(2, prepared),
    committed: nested(3, committed),
    aborted: single("aborted", "reason", nested(4, abortReason)),
  }),
});

const chunks: Codec<Chunks> = record("a value", {
  kind: constant("chunks"),
  extendsOlder: bool(1),
  lengths: uint32s(2),
  size: optional(presentUint(3)),
});

const version: Codec<VersionRecord> = record("a version", {
  kind: constant("version"),
  key: key(1),
  timestamp: uint(2),
  value: union<VersionRecord["value"]>({ tombstone: empty(3, "tombstone"), chunks: nested(4, chunks) }),
});

const end: Codec<EndRecord> = record("an end", {
  kind: constant("end"),
  outcomes: uint(1),
  versions: uint(2),
  pieces: uint(3),
});

export const checkpointRecord: Codec<CheckpointRecord> = oneOf<CheckpointRecord>("a record", {
  header: nested(1, header),
  outcome: nested(2, outcomeRecord),
  version: nested(3, version),
  end: nested(4, end),
  piece: nested(5, uploadPiece),
});

/** @param resolved the resolved conflicts of a prepared transaction, if there are any */
export function toOutcomeRecord(entry: TableEntry, resolved?: ResolvedConflicts): OutcomeRecord {
  const { id } = entry;
  switch (entry.state) {
    case "prepared": {
      const { participants, request, value } = entry;
      const { keys: conflicts = [], rows: dropped = [] } = resolved ?? {};
      const state = { kind: "prepared", participants, request, value, conflicts, dropped } as const;
      return { kind: "outcome", id, state };
    }
    case "committed": {
      const { value, unacknowledged } = entry;
      return { kind: "outcome", id, state: { kind: "committed", value, unacknowledged } };
    }
    case "aborted":
      return { kind: "outcome", id, state: { kind: "aborted", reason: entry.reason } };
  }
}

export function toTableEntry({ id, state }: OutcomeRecord): TableEntry {
  switch (state.kind) {
    case "prepared": {
      const { participants, request, value } = state;
      return { state: "prepared", id, participants, request, value };
    }
    case "committed":
      return { state: "committed", id, value: state.value, unacknowledged: state.unacknowledged };
    case "aborted":
      return { state: "aborted", id, reason: state.reason };
  }
}

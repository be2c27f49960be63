/**
 * Encodes and decodes the writes of a transaction (`Write` of proto/khonsu/shard/v1/transaction.proto). This
 * codec is hand-written, because each write is encoded and decoded several times during a commit.
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type {
  MergeBy,
  MergeStep,
  NamedResolution,
  Operation,
  RowsStep,
  Write,
} from "../shard/transaction.ts";
import {
  bool,
  bytes,
  type Codec,
  checked,
  constant,
  empty,
  enumeration,
  type Field,
  list,
  mapped,
  nested,
  optional,
  presentBytes,
  record,
  string,
  union,
  writeNested,
} from "./codec.ts";
import {
  assertWellFormed,
  checkKey,
  flag,
  malformed,
  once,
  presentTimestamp,
  text,
  writeTexts,
} from "./fields.ts";

type Merge = Extract<Operation, { kind: "merge" }>;
type Rows = Extract<Operation, { kind: "rows" }>;

/** Indexed by enum value. */
const RESOLUTIONS: readonly (NamedResolution | undefined)[] = [
  undefined,
  "fail",
  "ignore",
  "replace",
  "append",
];

const step: Codec<MergeStep> = record("a step of a merge", {
  rows: bytes(1),
  keyColumn: optional(text(2)),
  change: optional(text(3)),
  isPartial: flag(4),
  isDefaultKey: flag(5),
});

const merge: Codec<Merge> = checked(
  record<Merge>("a merge", { kind: constant("merge"), steps: list(1, step) }),
  (value) => {
    if (value.steps.length === 0) throw malformed("a merge has no steps");
    return value;
  },
);

/** A baseline as two fields: a version, and whether it is the one at the snapshot. */
type StepMessage = Omit<RowsStep, "baseline"> & {
  readonly version: CommitTimestamp | undefined;
  readonly isSinceSnapshot: boolean;
};

const rowsStep: Codec<RowsStep> = mapped(
  record<StepMessage>("a step of rows", {
    put: optional(presentBytes(1)),
    deleted: optional(presentBytes(2)),
    onConflict: enumeration<NamedResolution>(3, [undefined, "fail", "ignore", "replace", "append"]),
    version: optional(presentTimestamp(4)),
    isSinceSnapshot: bool(5),
    isReadBack: bool(6),
    isPartial: flag(7),
    isNew: flag(8),
  }),
  ({ put, deleted, onConflict, baseline, isReadBack, isPartial, isNew }) => ({
    isPartial,
    isNew,
    put,
    deleted,
    onConflict,
    isReadBack,
    version: typeof baseline === "number" ? baseline : undefined,
    isSinceSnapshot: baseline === "snapshot",
  }),
  ({ put, deleted, onConflict, version, isSinceSnapshot, isReadBack, isPartial, isNew }) => {
    if (isSinceSnapshot && version !== undefined) throw malformed("rows have two baselines");
    if (put === undefined && deleted === undefined) throw malformed("a step has no rows");
    const baseline = isSinceSnapshot ? "snapshot" : version;
    return { put, deleted, onConflict, isReadBack, baseline, isPartial, isNew };
  },
);

const rows: Codec<Rows> = checked(
  record<Rows>("rows", {
    kind: constant("rows"),
    keyColumn: text(1),
    steps: list(2, rowsStep),
    isDefaultKey: flag(3),
  }),
  (value) => {
    if (value.steps.length === 0) throw malformed("rows have no steps");
    return value;
  },
);

/** `single` would create each operation with a computed key, which is slow. */
const put: Field<Extract<Operation, { kind: "put" }>> = {
  numbers: [2],
  absent: undefined,
  write: (writer, { value }) => writer.presentBytes(2, value),
  read: (reader) => ({ kind: "put", value: reader.bytes() }),
};

const operations: Field<Operation> = union<Operation>({
  put,
  delete: empty(3, "delete"),
  merge: nested(4, merge),
  ensure: empty(5, "ensure"),
  rows: nested(11, rows),
});

const keyColumn: Codec<MergeBy> = record("a key column", {
  keyColumn: string(1),
  isRequired: bool(2),
  isDefaultKey: flag(3),
});

export const write: Codec<Write> = {
  write: (writer, { key, operation, onConflict, baseline, mergeBy, isConditional, definition }) => {
    assertWellFormed(key);
    writer.string(1, key);
    // Fields are written in the order of their numbers.
    const isLast = operation.kind === "rows";
    if (!isLast) operations.write(writer, operation);
    writer.uint(6, RESOLUTIONS.indexOf(onConflict));
    if (typeof baseline === "number") writer.presentUint(7, baseline);
    if (mergeBy !== undefined) {
      assertWellFormed(mergeBy.keyColumn);
      writeNested(writer, 8, keyColumn, mergeBy);
    }
    writer.bool(9, isConditional);
    writer.bool(10, baseline === "snapshot");
    if (isLast) operations.write(writer, operation);
    if (definition !== undefined) writeTexts(writer, 12, [definition]);
  },
  read: (reader) => {
    let seen = 0;
    let resolution = 0;
    let key = "";
    let operation: Operation | undefined;
    let baseline: CommitTimestamp | undefined;
    let mergeBy: MergeBy | undefined;
    let isConditional = false;
    let definition: string | undefined;
    let isSinceSnapshot = false;
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      seen = once(reader, seen, field, "a write");
      if (field === 1) key = reader.string();
      else if ((field >= 2 && field <= 5) || field === 11) {
        if (operation !== undefined) throw malformed("a write has two operations");
        operation = operations.read(reader, DELETE, field);
      } else if (field === 6) resolution = reader.uint();
      else if (field === 7) baseline = reader.uint() as CommitTimestamp;
      else if (field === 8) mergeBy = reader.nested(keyColumn.read);
      else if (field === 9) isConditional = reader.bool();
      else if (field === 10) isSinceSnapshot = reader.bool();
      else if (field === 12) definition = reader.string();
      else throw reader.unsupported(`a write has field ${field}`);
    }
    checkKey(key);
    const onConflict = RESOLUTIONS[resolution];
    if (operation === undefined) throw malformed("a write has no operation");
    if (onConflict === undefined) throw malformed(`a resolution is ${resolution}`);
    if (isSinceSnapshot && baseline !== undefined) throw malformed("a write has two baselines");
    if (isConditional && baseline === undefined)
      throw malformed(`a conditional write of ${key} has no version`);
    const base = isSinceSnapshot ? "snapshot" : baseline;
    const read: Write = { key, operation, onConflict, baseline: base, mergeBy, isConditional };
    return definition === undefined ? read : { ...read, definition };
  },
};

const DELETE: Operation = { kind: "delete" };

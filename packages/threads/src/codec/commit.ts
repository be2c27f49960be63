/**
 * Writes and reads the body of a commit: its effects after conflicts were resolved. An effect is a put, a
 * delete, a protection, or the steps of a merge. A merged table is never written (TH-3).
 */
import { type Entry, effectOf, type Manager, MergeOperation, type MergeStep } from "@khonsu/core/replication";
import { decodeTableChange, encodeTableChange } from "@khonsu/core/tables";
import { RowsOperation } from "@khonsu/core/transactions";
import type { Rows } from "@khonsu/core/values";
import type { Reader, Writer } from "./bytes.ts";
import { arePlainRows, keptChanges, readPlainRows, readRows, writePlainRows, writeRows } from "./rows.ts";
import { readValue, writeValue } from "./values.ts";

const Kind = { plainRows: 1, rows: 2, put: 3, delete: 4, ensure: 5, merge: 6, added: 7, change: 8 } as const;

/** Like `writeCommit`, for effects that are known to be plain rows. */
export function writeRowCommit(writer: Writer, effects: readonly Entry[]): void {
  writer.integer(effects.length);
  for (let i = 0; i < effects.length; i++) {
    const { key, operation, base } = effects[i]!;
    writer.text(key);
    writer.byte(Kind.plainRows);
    writePlainRows(writer, (operation as RowsOperation).effective(), base as Rows);
  }
}

/** @param effects each has its `base` */
export function writeCommit(writer: Writer, effects: readonly Entry[]): void {
  writer.integer(effects.length);
  for (let i = 0; i < effects.length; i++) {
    const { key, operation, base } = effects[i]!;
    writer.text(key);
    if (operation instanceof RowsOperation && base !== undefined && arePlainRows(operation, base as Rows)) {
      writer.byte(Kind.plainRows);
      writePlainRows(writer, keptChanges(operation), base as Rows);
    } else if (operation instanceof RowsOperation) {
      writeStep(writer, operation);
    } else if (operation instanceof MergeOperation) {
      writer.byte(Kind.merge);
      writer.integer(operation.steps.length);
      for (const step of operation.steps) writeStep(writer, step);
    } else if (operation.kind === "put") {
      writer.byte(Kind.put);
      writeValue(writer, operation.value);
    } else {
      writer.byte(operation.kind === "delete" ? Kind.delete : Kind.ensure);
    }
  }
}

/**
 * @param manager the manager of a replica whose tables have the schemas that they had just before this commit
 */
export function readCommit(reader: Reader, manager: Manager): Entry[] {
  const effects = new Array<Entry>(reader.integer());
  for (let i = 0; i < effects.length; i++) {
    const key = reader.key();
    effects[i] = effectOf(key, readOperation(reader, key, manager));
  }
  return effects;
}

function readOperation(reader: Reader, key: string, manager: Manager): Entry["operation"] {
  const kind = reader.byte();
  if (kind === Kind.plainRows) return readPlainRows(reader, key, manager.store.find(key)!.value as Rows);
  if (kind === Kind.rows) return readRows(reader, key);
  if (kind === Kind.put) return { kind: "put", value: readValue(reader, key) };
  if (kind !== Kind.merge) return { kind: kind === Kind.delete ? "delete" : "ensure" };
  return MergeOperation.ofSteps(
    key,
    Array.from({ length: reader.integer() }, () => readStep(reader, key)),
  );
}

function writeStep(writer: Writer, step: MergeStep): void {
  if (step instanceof RowsOperation) {
    writer.byte(Kind.rows);
    writeRows(writer, step);
  } else if ("change" in step) {
    const { change, rows } = encodeTableChange(step.change);
    writer.byte(Kind.change);
    writer.text(change);
    writer.blob(rows);
  } else {
    writer.byte(Kind.added);
    writeValue(writer, step.rows);
    writer.value(step.keyColumn ?? null);
  }
}

function readStep(reader: Reader, key: string): MergeStep {
  const kind = reader.byte();
  if (kind === Kind.rows) return readRows(reader, key);
  if (kind === Kind.change)
    return { change: decodeTableChange({ change: reader.text(), rows: reader.blob() }) };
  return { rows: readValue(reader, key), keyColumn: (reader.value() as string | null) ?? undefined };
}

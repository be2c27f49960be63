/**
 * Writes and reads the body of a commit: its effects after conflicts were resolved. An effect is a change
 * record, a put, a delete, a protection, or the steps of a merge. A merged table is never written (TH-3).
 */
import { type BatchValue, RowBuffer, type Table, type TableWrite } from "@khonsu/core/internal";
import {
  type Entry,
  effectOfRecord,
  evaluate,
  type Manager,
  MergeOperation,
  type MergeStep,
} from "@khonsu/core/replication";
import { decodeTableChange, encodeTableChange } from "@khonsu/core/tables";
import type { Reader, Writer } from "./bytes.ts";
import { readBuffer, readRecord, writeBuffer, writeRecord } from "./rows.ts";
import { readValue, writeValue } from "./values.ts";

const Kind = { record: 1, rows: 2, put: 3, delete: 4, ensure: 5, merge: 6, added: 7, change: 8 } as const;

export function writeCommit(writer: Writer, effects: readonly Entry[]): void {
  writer.varint(effects.length);
  for (let i = 0; i < effects.length; i++) {
    const { key, operation, rows } = effects[i]!;
    writer.text(key);
    if (rows !== undefined) {
      writer.byte(Kind.record);
      writeRecord(writer, rows as TableWrite);
    } else if (operation instanceof MergeOperation) {
      const { steps } = operation;
      writer.byte(Kind.merge);
      writer.varint(steps.length);
      for (const step of steps) writeStep(writer, step);
    } else if (operation.kind === "put") {
      writer.byte(Kind.put);
      writeValue(writer, operation.value);
    } else {
      writer.byte(operation.kind === "delete" ? Kind.delete : Kind.ensure);
    }
  }
}

/** @param manager the manager of a replica that has replayed all earlier commits */
export function readCommit(reader: Reader, manager: Manager): Entry[] {
  const count = reader.varint();
  // There is at least one. `new Array(count)` would have another V8 map than the effects of own commits.
  const effects = [readEffect(reader, manager)];
  while (effects.length < count) effects.push(readEffect(reader, manager));
  return effects;
}

function readEffect(reader: Reader, manager: Manager): Entry {
  const key = reader.key();
  const kind = reader.byte();
  if (kind !== Kind.record) return evaluate(key, readOperation(reader, key, kind), manager);
  const version = manager.findTable(key)!;
  return effectOfRecord(version, readRecord(reader, version.value as Table));
}

function readOperation(reader: Reader, key: string, kind: number): Entry["operation"] {
  if (kind === Kind.put) return { kind: "put", value: readValue(reader, key) };
  if (kind !== Kind.merge) return { kind: kind === Kind.delete ? "delete" : "ensure" };
  let steps: MergeOperation | undefined;
  for (let left = reader.varint(); left > 0; left--)
    steps = new MergeOperation(key, readStep(reader, key), steps);
  return steps!;
}

function writeStep(writer: Writer, step: MergeStep): void {
  if (step instanceof RowBuffer) {
    writer.byte(Kind.rows);
    writeBuffer(writer, step);
  } else if ("change" in step) {
    const { change, rows } = encodeTableChange(step.change);
    writer.byte(Kind.change);
    writer.text(change);
    writer.blob(rows);
  } else {
    writer.byte(Kind.added);
    writeValue(writer, step.rows as BatchValue);
    writer.optionalText(step.keyColumn);
    writer.byte(Number(step.isDefaultKey === true));
  }
}

function readStep(reader: Reader, key: string): MergeStep {
  const kind = reader.byte();
  if (kind === Kind.rows) return readBuffer(reader, key);
  if (kind === Kind.change)
    return { change: decodeTableChange({ change: reader.text(), rows: reader.blob() }) };
  return {
    rows: readValue(reader, key) as BatchValue,
    keyColumn: reader.optionalText(),
    isDefaultKey: reader.byte() === 1,
  };
}

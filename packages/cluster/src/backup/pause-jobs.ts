/**
 * AP-54: a restore pauses the jobs of an app. They may have run since the backup, and a copy must not call
 * the services of the original. No job may start before its pause, so a job table is written with the pause
 * already in its marker. A transaction could not add it afterwards to rows that it has uploaded.
 */
import type { TransactionContext } from "@khonsu/core";
import { type RecordBatch, Utf8, vectorFromArray } from "@khonsu/core/apache-arrow";
import {
  ALL_FUNCTIONS,
  changeState,
  isJobTable,
  MARKER_SLOT,
  settingsOfText,
  textOfSettings,
  withPause,
} from "@khonsu/core/internal";
import { batchOfColumns } from "@khonsu/core/tables";
import type { BackupValue } from "./backup-values.ts";

export async function* withPausedJobs(
  values: AsyncIterable<BackupValue>,
): AsyncGenerator<BackupValue, void, undefined> {
  for await (const value of values) {
    if (!isJobTable(value.key)) yield value;
    else if (value.kind === "small") yield { ...value, batch: withPausedMarker(value.batch) };
    else yield { ...value, batches: withPausedMarkers(value.batches) };
  }
}

/** Pauses the job tables that the app creates later. */
export async function pauseNewJobs(tx: TransactionContext): Promise<void> {
  await changeState(tx, (state) => ({ ...state, settings: withPause(state.settings, ALL_FUNCTIONS) }));
}

async function* withPausedMarkers(
  batches: AsyncIterable<RecordBatch>,
): AsyncGenerator<RecordBatch, void, undefined> {
  for await (const batch of batches) yield withPausedMarker(batch);
}

function withPausedMarker(batch: RecordBatch): RecordBatch {
  const row = batch.getChild("slot")?.indexOf(MARKER_SLOT) ?? -1;
  if (row < 0) return batch;
  const { data, schema } = batch;
  const args: (string | null)[] = [...batch.getChild("args")!];
  args[row] = textOfSettings(withPause(settingsOfText(args[row] ?? null), ALL_FUNCTIONS));
  const [column] = vectorFromArray(args, new Utf8()).data;
  return batchOfColumns(schema, data.children.with(schema.names.indexOf("args"), column!));
}

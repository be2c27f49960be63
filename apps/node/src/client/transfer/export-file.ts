/** Exports many keys into one file, with all rows from the same snapshot. */

import { createReadStream, rmSync } from "node:fs";
import { mkdtemp, rename, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TransactionContext } from "@khonsu/core";
import { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { isSystemTable } from "@khonsu/core/internal";
import { writeBatches } from "@khonsu/files";
import { formatOf, print, STANDARD, writeFile } from "@khonsu/files/internal";
import { commonMetadata } from "@khonsu/files/internal/values";
import { atEnd } from "../../ending.ts";
import { CommandError } from "../../failure.ts";
import type { ExportFlags } from "../../flags/transfer-flags.ts";
import type { Phase, Progress } from "../../progress.ts";
import { batchesOfTable, type FoundTable, findTables } from "../../tables/table-batches.ts";
import { toScanOptions, withKey } from "../scan-store.ts";
import type { StoreClient } from "../store-client.ts";
import { type Counts, type Exported, writeSnapshot } from "./write-snapshot.ts";

type Options = Pick<
  ExportFlags,
  "prefix" | "from" | "to" | "format" | "delimiter" | "escapeFormulas" | "compression" | "withKeys"
>;

/** @throws CommandError `KHONSU_KEY_ABSENT` if no key is selected; FileError; the errors of a transaction */
export async function exportToFile(
  store: StoreClient,
  path: string,
  options: Options,
  progress: Progress,
): Promise<Exported> {
  const isStandard = path === STANDARD;
  const format = options.format ?? (isStandard ? "csv" : formatOf(path));
  // The temporary file has the same extension as the final one, because the extension determines the format,
  // the separator and the compression.
  const ending = isStandard ? ".arrows" : /(\.\w+)?(\.(gz|zst|zstd))?$/i.exec(path)![0];
  // Standard output, a pipe or a device gets a copy of the finished file, which only this user may read.
  const isStream = isStandard || (await stat(path).catch(() => undefined))?.isFile() === false;
  const directory = isStream ? await mkdtemp(join(tmpdir(), "khonsu-export-")) : undefined;
  const remove = atEnd(() => directory && rmSync(directory, { recursive: true, force: true }));
  const temporary = directory === undefined ? `${path}.exporting${ending}` : join(directory, `rows${ending}`);
  const { delimiter, compression, escapeFormulas: escapesFormulas } = options;
  const phase = progress.begin(`Exporting to ${isStandard ? "standard output" : path}`);
  try {
    return await writeSnapshot(store, {
      path,
      temporary,
      write: (tx, counts) =>
        withCommonMetadata(
          () =>
            batchesOf(
              findTables(tx, toScanOptions(options), store.isPartial === true),
              tx,
              options,
              counts,
              phase,
            ),
          (batches) => writeBatches(temporary, batches, { format, delimiter, escapesFormulas, compression }),
        ),
      finish: () => {
        if (!isStream) return rename(temporary, path);
        return isStandard ? print(createReadStream(temporary)) : writeFile(path, createReadStream(temporary));
      },
    });
  } finally {
    remove();
    phase.end();
  }
}

/**
 * Writes the batches with the schema metadata that all of them have. A file's metadata precedes its rows, so
 * the file is written again if a later key contradicts the first one.
 */
async function withCommonMetadata(
  read: () => AsyncIterable<RecordBatch>,
  write: (batches: AsyncIterable<RecordBatch>) => Promise<void>,
): Promise<void> {
  let common: ReadonlyMap<string, string> | undefined;
  let isComplete = false;
  async function* batches(): AsyncGenerator<RecordBatch> {
    for await (const { schema, data } of read()) {
      const before = common ?? schema.metadata;
      common = commonMetadata(before, schema.metadata);
      if (common !== before) return;
      yield new RecordBatch(new Schema(schema.fields, new Map(common)), data);
    }
    isComplete = true;
  }
  while (!isComplete) await write(batches());
}

async function* batchesOf(
  tables: AsyncIterable<FoundTable>,
  tx: TransactionContext,
  options: Options,
  exported: Counts,
  phase: Phase,
): AsyncGenerator<RecordBatch> {
  Object.assign(exported, { keys: 0, rows: 0, incomplete: [] });
  const onIncomplete = (text: string) => (exported.incomplete = [...exported.incomplete, text]);
  const wantsSystemTables = (options.prefix ?? options.from ?? "").includes("khonsu.");
  for await (const table of tables) {
    const { key } = table;
    if (!wantsSystemTables && isSystemTable(key)) continue;
    exported.keys++;
    phase.update(exported.keys);
    for await (const batch of batchesOfTable(tx, table, onIncomplete)) {
      exported.rows += batch.numRows;
      yield options.withKeys ? withKey(key, batch) : batch;
    }
  }
  if (exported.keys === 0)
    throw new CommandError("There is nothing to export: no key is selected", { code: "KHONSU_KEY_ABSENT" });
}

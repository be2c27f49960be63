/** Reads batches from a file or from standard input, in any supported format and compression. */
import { stat } from "node:fs/promises";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { TextOptions } from "../text/text-options.ts";
import { STANDARD } from "./formats.ts";
import type { SourceOptions } from "./open-sources.ts";
import { readListed } from "./read-files.ts";

export { delimiterOf, formatOf, type InputFormat, STANDARD, STDIN_NAME } from "./formats.ts";

export interface InputOptions extends TextOptions, SourceOptions {
  /**
   * Receives the number of bytes read from the file; the last value is the file size. Text is read twice, and
   * each pass counts half.
   */
  readonly onRead?: ((bytes: number) => void) | undefined;
}

/**
 * Reads one file, pipe or archive. `readFiles` also reads folders, and the columns in their names.
 * @throws FileError `KHONSU_FILE_FAILED`, `KHONSU_FILE_INVALID`
 */
export async function* readBatches(
  path: string,
  { onRead, onNote, ...options }: InputOptions = {},
  stdin?: AsyncIterable<Uint8Array>,
): AsyncGenerator<RecordBatch, void, undefined> {
  const isStandard = path === STANDARD;
  // Opening reports a path that is absent or a directory.
  const stats = isStandard ? undefined : await stat(path).catch(() => undefined);
  const isStream = isStandard || (stats !== undefined && !stats.isFile() && !stats.isDirectory());
  const size = isStream ? undefined : (stats?.size ?? 0);
  yield* readListed([{ path, size, partition: new Map(), stream: isStandard ? stdin : undefined }], {
    ...options,
    onRead: (bytes) => onRead?.(bytes),
    onNote: (note) => onNote?.(note),
  });
}

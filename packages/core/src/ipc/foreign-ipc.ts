/**
 * Decodes Arrow IPC streams and files from untrusted sources. Everything in them is checked before it is
 * used.
 */
import type { RecordBatch } from "apache-arrow";
import { checkBatch } from "../arrow/checks/check-batch.ts";
import { checkRows } from "../arrow/checks/check-rows.ts";
import { concatBatches } from "../arrow/concat.ts";
import { isError, KhonsuError } from "../errors.ts";
import { readBatchesOf } from "./read-stream.ts";
import { verifyFile, verifyStream } from "./verify-stream.ts";

const FILE_MAGIC = new TextEncoder().encode("ARROW1");

/**
 * All rows of an Arrow IPC stream or file as one batch, which may be a view of `bytes`. So the bytes must not
 * change afterwards. The cost is linear in the number of rows.
 *
 * @throws KhonsuError `KHONSU_INVALID_BATCH` for anything but a complete stream or file with a schema of at
 * least one column; `KHONSU_UNSUPPORTED_TYPE`
 * @internal
 */
export function decodeForeign(bytes: Uint8Array): RecordBatch {
  const invalid = (why: string, cause?: unknown) =>
    new KhonsuError("KHONSU_INVALID_BATCH", `Cannot take ${bytes.length} bytes as rows${why}`, { cause });
  try {
    if (FILE_MAGIC.every((byte, i) => bytes[i] === byte)) verifyFile(bytes);
    else verifyStream(bytes);
    const batches = readBatchesOf(bytes);
    for (const batch of batches) {
      checkBatch(batch);
      checkRows(batch);
    }
    if (batches.length > 0) return concatBatches(batches);
  } catch (cause) {
    if (cause instanceof KhonsuError) throw cause;
    throw invalid(isError(cause) ? `: ${cause.message}` : "", cause);
  }
  throw invalid(": there is no batch in them");
}

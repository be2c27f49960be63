/** Turns the flags of `khonsu backup` into the options that open a store with unreadable keys. */
import { printable } from "@khonsu/files/printable";
import { parseSchema } from "@khonsu/files/values";
import type { SalvageOptions } from "@khonsu/storage-level";
import { CommandError } from "../../failure.ts";

export interface SalvageFlags {
  readonly dir?: string | undefined;
  readonly skipUnreadable?: true;
  /** Each is `TABLE=SCHEMA`. */
  readonly columnTypes?: readonly string[];
}

/** @throws CommandError, FileError if the flags are invalid */
export function salvageOf({
  dir,
  skipUnreadable,
  columnTypes = [],
}: SalvageFlags): SalvageOptions | undefined {
  if (skipUnreadable !== true && columnTypes.length === 0) return undefined;
  if (dir === undefined) throw invalid("--skip-unreadable and --column-types need --dir");
  const types = columnTypes.map((text) => {
    const at = text.lastIndexOf("=");
    if (at < 1) throw invalid(`--column-types takes a table and its types, such as stock=sku:int64: ${text}`);
    return [text.slice(0, at), parseSchema(text.slice(at + 1))] as const;
  });
  return { columnTypes: new Map(types), onUnreadable: skipUnreadable && report };
}

function report(key: string, { message, cause }: Error): void {
  // Other causes are internal errors of the Arrow reader.
  const reason = cause instanceof RangeError ? cause.message : message;
  process.stderr.write(`khonsu: ${printable(`skipped ${JSON.stringify(key)}: ${reason}`)}\n`);
  process.exitCode = 1;
}

function invalid(message: string): CommandError {
  return new CommandError(message, { code: "KHONSU_INVALID_OPTION" });
}

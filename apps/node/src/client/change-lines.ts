/** Prints a watch as lines of text, one per change. */

import { styleText } from "node:util";
import type { CommitTimestamp, KeySelection } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import { toJson } from "@khonsu/files/internal/values";
import { printable } from "@khonsu/files/table";
import { rowsOf } from "@khonsu/files/values";
import type { StoreClient, WatchEvent } from "./store-client.ts";

export interface ChangeLineOptions {
  readonly selection: KeySelection;
  readonly fromTimestamp?: number | undefined;
  /** Ends the output after this many changes. Default: no limit. */
  readonly count?: number | undefined;
  readonly format: "json" | "text";
  /** Ends the output without an error. */
  readonly signal: AbortSignal;
}

export async function* changeLines(
  store: Pick<StoreClient, "watch">,
  { selection, fromTimestamp, count = Infinity, format, signal }: ChangeLineOptions,
): AsyncGenerator<string, void, undefined> {
  const since = fromTimestamp === undefined ? {} : { fromTimestamp: fromTimestamp as CommitTimestamp };
  let shown = 0;
  try {
    for await (const event of store.watch({ ...selection, ...since, signal })) {
      for (const change of event.changes) {
        yield format === "json" ? jsonLine(event, change) : textLine(event, change);
        if (++shown >= count) return;
      }
    }
  } catch (error) {
    if (!(signal.aborted && codeOf(error) === "KHONSU_ABORTED")) throw error;
  }
}

type Change = WatchEvent["changes"][number];

function jsonLine({ timestamp }: WatchEvent, { key, kind, batch, partition, partitions }: Change): string {
  const rows = batch === undefined ? null : [...rowsOf(batch)];
  return `${toJson({ timestamp, kind, key, ...(partition !== undefined && { partition, partitions: partitions! }), rows })}\n`;
}

function textLine({ timestamp }: WatchEvent, { key, kind, batch, partition, partitions }: Change): string {
  const part = partition === undefined ? "" : `  partition ${partition} of ${partitions}`;
  const what = kind === "put" ? styleText("green", "put   ") : styleText("red", "delete");
  const rows =
    batch === undefined ? "" : styleText("dim", `  ${batch.numRows} ${batch.numRows === 1 ? "row" : "rows"}`);
  return `${timestamp}  ${what}  ${printable(key)}${part}${rows}\n`;
}

/**
 * The layouts of a store that releases have written. Each version only adds kinds of records, so an older
 * store opens as it is. Its first write gives it the current format record, and a table gets its image at its
 * next checkpoint.
 */
import { type Format, isSame, storeFormat } from "../format.ts";

/** The first versions that have tables, their logs, and their images. */
export const TABLES_SINCE = 3;
export const LOGS_SINCE = 5;
export const IMAGES_SINCE = 7;

function withVersions(isJournaled: boolean): Format[] {
  const current = storeFormat(isJournaled);
  // Version 2 is version 1 with a journal. Only later ones have the field `journal`.
  const first = { format: current.format, version: isJournaled ? 2 : 1 };
  return [first, ...[TABLES_SINCE, 4, LOGS_SINCE, 6].map((version) => ({ ...current, version })), current];
}

/** Whether a store with this format needs its journal. */
export function needsJournal(format: Format): boolean {
  return withVersions(true).some((known) => isSame(known, format));
}

/** The layouts of a store that can be read with its journal, or without one. */
export function readableFormats(isJournaled: boolean): readonly Format[] {
  const formats = isJournaled ? [...withVersions(false), ...withVersions(true)] : withVersions(false);
  return formats.sort((a, b) => a.version - b.version);
}

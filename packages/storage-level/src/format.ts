/**
 * The format record: the kind of the database, and the version of its layout (SF-1). It is the first record
 * in key order. A database that has records but not this one is not a Khonsu database.
 */
import { Buffer } from "./buffer.ts";
import { corrupt, unknownFormat } from "./failures.ts";
import { FORMAT_KEY } from "./key-codec.ts";
import { SCHEMA_HEADER_BYTES, seal, unseal } from "./record.ts";
import type { WriteBatch } from "./write-batch.ts";

/** The kind and version of a database. */
export interface Format {
  readonly format: string;
  /** The version of the layout. A reader rejects versions that it does not know. */
  readonly version: number;
  /**
   * Whether there is a journal, which may have commits that are not in LevelDB. Only set if the version does
   * not imply it.
   */
  readonly journal?: boolean;
}

const STORE_VERSION = 7;

/** The layout in which every store is written. */
export function storeFormat(isJournaled: boolean): Format {
  return { format: "khonsu-store", version: STORE_VERSION, journal: isJournaled };
}

/** Writes the format record. */
export function writeFormat(format: Format, batch: WriteBatch): void {
  const text = Buffer.from(JSON.stringify(format), "utf8");
  const value = Buffer.concat([new Uint8Array(SCHEMA_HEADER_BYTES), text]);
  seal(FORMAT_KEY, value);
  batch.put(FORMAT_KEY, value);
}

/** The format in a format record; undefined if the record is missing or damaged. */
export function formatIn(value: Uint8Array | undefined): Format | undefined {
  return value === undefined || unseal(FORMAT_KEY, value) === undefined ? undefined : parse(value);
}

export function isSame(one: Format, other: Format): boolean {
  return (
    one.format === other.format &&
    one.version === other.version &&
    (one.journal ?? false) === (other.journal ?? false)
  );
}

/**
 * Checks that the first record of a database is the format record of one of `known`, and returns that format.
 */
export function checkFormat(recordKey: Uint8Array, value: Uint8Array, ...known: readonly Format[]): Format {
  if (Buffer.compare(recordKey, FORMAT_KEY) !== 0) {
    throw unknownFormat("it has records, but none that identifies it as Khonsu's");
  }
  const found = parse(value);
  const one = known.find((format) => isSame(format, found));
  if (one !== undefined) return one;
  const versions = [...new Set(known.map(({ version }) => version))].join(" and ");
  const reads = `this version of @khonsu/storage-level reads ${known[0]?.format} ${versions}`;
  throw unknownFormat(`its format is ${found.format} ${found.version}, and ${reads}`);
}

function parse(value: Uint8Array): Format {
  if (unseal(FORMAT_KEY, value) === undefined)
    throw corrupt("the checksum of the format record does not match");
  const parsed: unknown = JSON.parse(Buffer.from(value.subarray(SCHEMA_HEADER_BYTES)).toString("utf8"));
  if (typeof parsed === "object" && parsed !== null && "format" in parsed && "version" in parsed) {
    const isJournaled = "journal" in parsed && parsed.journal === true;
    const found = { format: String(parsed.format), version: Number(parsed.version) };
    return isJournaled ? { ...found, journal: true } : found;
  }
  throw unknownFormat("its format record has no format or version");
}

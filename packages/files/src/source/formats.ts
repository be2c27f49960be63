/** Detects the format of a file from its first bytes or, if these do not show it, from its extension. */
import { FileError } from "../file-error.ts";
import { isZstd } from "./zstd.ts";

export type InputFormat = "arrow" | "csv" | "json" | "parquet";
export type Wrapping = "gzip" | "zstd";

/** The name that stands for standard input and output. */
export const STANDARD = "-";
export const STDIN_NAME = "standard input";

/** The number of bytes from the beginning that are enough to detect the format. */
export const START_BYTES = 4096;

const BY_ENDING: Readonly<Record<string, InputFormat>> = {
  arrow: "arrow",
  arrows: "arrow",
  feather: "arrow",
  ipc: "arrow",
  csv: "csv",
  tsv: "csv",
  json: "json",
  jsonl: "json",
  ndjson: "json",
  parquet: "parquet",
  pq: "parquet",
};
const WRAPPINGS: Readonly<Record<string, Wrapping>> = { gz: "gzip", zst: "zstd", zstd: "zstd" };

/** Known formats that cannot be read: how such files begin, and advice for the user. */
const NOT_READ: readonly (readonly [start: string, what: string])[] = [
  [
    "FEA1",
    "it is a Feather file of version 1, as old programs of pandas and R write: save it again as version 2 or as Parquet",
  ],
  ["PARE", "it is an encrypted Parquet file: save it without encryption"],
  [
    "\xd0\xcf\x11\xe0",
    "it is an old or encrypted Excel workbook: save it as .xlsx without a password, or as CSV",
  ],
  ["SQLite format 3\0", "it is an SQLite database: export the table as CSV"],
  ["BZh", "it is compressed with bzip2: unpack it, or use gzip or Zstandard"],
  ["\xfd7zXZ\0", "it is compressed with xz: unpack it, or use gzip or Zstandard"],
  ["\x04\x22\x4d\x18", "it is compressed with LZ4 as a whole: unpack it, or use gzip or Zstandard"],
  ["RDX", "it is an R data file: save the table as CSV or Parquet"],
  ["X\n\0\0", "it is an R data file: save the table as CSV or Parquet"],
  ["\x89HDF", "it is an HDF5 file: save the table as CSV or Parquet"],
  ["Obj\x01", "it is an Avro file: save the table as Parquet"],
  ["ORC", "it is an ORC file: save the table as Parquet"],
  ["%PDF-", "it is a PDF document"],
];

export function wrappingOf(start: Uint8Array): Wrapping | undefined {
  if (start[0] === 0x1f && start[1] === 0x8b) return "gzip";
  return isZstd(start) ? "zstd" : undefined;
}

/** Whether the bytes begin a ZIP archive, with or without files. Excel workbooks are such archives. */
export function isZip(start: Uint8Array): boolean {
  return ["PK\x03\x04", "PK\x05\x06"].includes(Buffer.from(start).toString("latin1", 0, 4));
}

export function hasDataEnding(path: string): boolean {
  return formatOfName(path) !== undefined || /\.(?:xlsx|xlsm|zip)$/i.test(path);
}

/** The whole-file compression that the file name implies. */
export function wrappingOfName(path: string): Wrapping | undefined {
  const ending = endingOf(path);
  return Object.hasOwn(WRAPPINGS, ending) ? WRAPPINGS[ending] : undefined;
}

/**
 * Detects the format of a file from its decompressed beginning.
 *
 * @throws FileError `KHONSU_FILE_INVALID` for a known format that cannot be read
 */
export function formatOfStart(start: Uint8Array, name: string): InputFormat {
  const text = Buffer.from(start).toString("latin1");
  // A text file may begin with the same letters, but such bytes do not follow them.
  const isBinary = (letters: string) =>
    text.startsWith(letters) && /^[^\t\n\r -~]/.test(text.slice(letters.length));
  if (isBinary("PAR1")) return "parquet";
  if (isBinary("ARROW1") || text.startsWith("\xff\xff\xff\xff")) return "arrow";
  const notRead = NOT_READ.find(([letters]) =>
    /^[ -~]+$/.test(letters)
      ? isBinary(letters) || (letters === "%PDF-" && text.startsWith(letters))
      : text.startsWith(letters),
  );
  if (notRead !== undefined) throw new FileError("KHONSU_FILE_INVALID", `Cannot read ${name}: ${notRead[1]}`);
  const byName = formatOfName(name);
  if (byName !== undefined) return byName;
  // UTF-16 has zeros between the letters.
  const visible = text.replace(/^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)/, "").replaceAll("\0", "");
  return /^\s*(\{|\[\s*([[{\]]|$))/.test(visible) ? "json" : "csv";
}

/**
 * The format that a file's name indicates.
 * @throws FileError `KHONSU_FILE_FAILED`
 */
export function formatOf(path: string): InputFormat {
  const format = formatOfName(path);
  if (format !== undefined) return format;
  throw new FileError(
    "KHONSU_FILE_FAILED",
    `Cannot determine the format of ${path} from its name: specify arrow, csv, json or parquet`,
  );
}

function formatOfName(path: string): InputFormat | undefined {
  const inner = wrappingOfName(path) === undefined ? path : path.slice(0, path.lastIndexOf("."));
  const ending = endingOf(inner);
  return Object.hasOwn(BY_ENDING, ending) ? BY_ENDING[ending] : undefined;
}

function endingOf(path: string): string {
  return path.slice(path.lastIndexOf(".") + 1).toLowerCase();
}

/** The separator of a CSV file according to its name. */
export function delimiterOf(path: string): string {
  return /\.tsv(\.\w+)?$/i.test(path) ? "\t" : ",";
}

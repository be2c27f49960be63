/**
 * Converts text of any encoding to UTF-8. A byte-order mark or the zeros of UTF-16 show the encoding. Text
 * that is not UTF-8 is read as Windows-1252 if the result looks like a western language, and is rejected
 * otherwise.
 */
import { FileError } from "../file-error.ts";
import { type EncodingFault, RowFault } from "./scanner.ts";

/** How many bytes from the beginning are searched for the zeros of UTF-16. */
const LOOKED_AT = 1024;
const UTF8 = "utf-8";
const WESTERN = "windows-1252";

/** @throws FileError `KHONSU_FILE_INVALID` if the label does not name an encoding */
export function checkEncoding(label: string): string {
  try {
    return new TextDecoder(label).encoding;
  } catch (error) {
    const message = `Unknown encoding ${JSON.stringify(label)}: use one such as utf-8, utf-16le or windows-1252`;
    throw new FileError("KHONSU_FILE_INVALID", message, error);
  }
}

/** The encoding that the first bytes of a file indicate. */
export function encodingOf(start: Uint8Array): string {
  const [a, b] = start;
  if (a === 0xff && b === 0xfe) return "utf-16le";
  if (a === 0xfe && b === 0xff) return "utf-16be";
  const looked = start.subarray(0, LOOKED_AT);
  const zeros = [0, 0];
  for (const [i, byte] of looked.entries()) if (byte === 0) zeros[i & 1]!++;
  // Latin letters in UTF-16 have a zero as every second byte.
  const many = looked.length / 4;
  if (looked.length < 4 || Math.max(...zeros) < many || Math.min(...zeros) > many / 4) return UTF8;
  return zeros[1]! > zeros[0]! ? "utf-16le" : "utf-16be";
}

/** The text of a file in UTF-8, without a byte-order mark. Input in UTF-8 is passed on unchecked. */
export async function* toUtf8(
  source: AsyncIterable<Uint8Array>,
  encoding: string | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let isFirst = true;
  for await (const bytes of source) {
    if (bytes.length === 0) continue;
    if (!isFirst) {
      yield decoder === undefined ? bytes : Buffer.from(decoder.decode(bytes, { stream: true }));
      continue;
    }
    isFirst = false;
    const label = encoding ?? encodingOf(bytes);
    if (label === UTF8)
      yield bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? bytes.subarray(3) : bytes;
    else {
      decoder = new TextDecoder(label);
      yield Buffer.from(decoder.decode(bytes, { stream: true }));
    }
  }
  if (decoder !== undefined) yield Buffer.from(decoder.decode());
}

/**
 * Chooses another encoding for a file whose text is not UTF-8.
 * @throws RowFault if none fits
 */
export function otherEncoding(
  { line, bytes, isAfterUtf8 }: EncodingFault,
  onNote: ((note: string) => void) | undefined,
): string {
  if (isAfterUtf8 || isMixed(bytes))
    throw new RowFault(line, "some of it is UTF-8 and some is not: specify the encoding with --encoding");
  if (!isWestern(bytes))
    throw new RowFault(
      line,
      "it is not UTF-8: specify the encoding with --encoding, such as windows-1251 or shift_jis",
    );
  onNote?.(`it is not UTF-8 and was read as ${WESTERN}: use --encoding to override`);
  return WESTERN;
}

/** Letters with accents, and other characters that are common in western text. */
const SIGNS = new Set([..."€…–—‘’“”„‚™•¡£§©ª«®°²³´µ·º»¼½¾¿\u00a0×÷±"].map((sign) => sign.codePointAt(0)));
const LETTER = /\p{L}/u;

/**
 * Whether bytes that are not UTF-8 look like a western language in Windows-1252. Text of other code pages
 * would show several accented letters in a row, or symbols within words.
 */
function isWestern(bytes: Uint8Array): boolean {
  const text = new TextDecoder(WESTERN).decode(bytes);
  let letters = 0;
  let runs = 0;
  for (const found of text.matchAll(/[\u0080-\uffff]+/g)) {
    const before = text[found.index - 1] ?? " ";
    const after = text[found.index + found[0].length] ?? " ";
    for (const sign of found[0]) {
      if (LETTER.test(sign) && sign !== "ª" && sign !== "º") letters++;
      else if (
        !SIGNS.has(sign.codePointAt(0)) ||
        (/[a-z]/i.test(before) && /[a-z]/i.test(after) && sign !== "’" && sign !== "·")
      )
        return false;
    }
    if (found[0].length > 2 && LETTER.test(found[0])) runs += found[0].length;
  }
  return runs * 4 <= letters;
}

/** Whether some of the non-ASCII letters are valid UTF-8, as in a file that was combined from two. */
function isMixed(bytes: Uint8Array): boolean {
  return /[\u0080-\ufffc]/.test(new TextDecoder(UTF8).decode(bytes));
}

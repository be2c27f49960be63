/**
 * Converts the text of a file to UTF-8, in which the scanners read it. The encoding is never guessed, because
 * a wrong guess would store other letters without any error.
 */
import { isUtf8 } from "node:buffer";
import { TextDecoder } from "node:util";
import { FileError } from "../file-error.ts";
import { RowFault } from "./row-fault.ts";

const UTF8 = "utf-8";

/**
 * The strict decoder for `label`, or else for the byte-order mark that the file begins with, or else for
 * UTF-8. No text in UTF-8 has the first byte of a mark of UTF-16.
 *
 * @throws FileError `KHONSU_FILE_INVALID` if the label does not name an encoding
 */
export function decoderFor([first]: Uint8Array, label?: string): TextDecoder {
  try {
    const marked = first === 0xff ? "utf-16le" : first === 0xfe ? "utf-16be" : UTF8;
    return new TextDecoder(label ?? marked, { fatal: true });
  } catch (error) {
    const message = `Unknown encoding ${JSON.stringify(label)}: use one such as utf-8, utf-16le or windows-1252`;
    throw new FileError("KHONSU_FILE_INVALID", message, error);
  }
}

/**
 * The text of a file in UTF-8, without a byte-order mark. Input in UTF-8 is passed on as it is, since
 * decoding it would take almost as long as reading its cells. The reader calls `checkUtf8` on those.
 *
 * @throws RowFault if the bytes are not valid in another encoding
 */
export async function* toUtf8(
  source: AsyncIterable<Uint8Array>,
  label: string | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  let decoder: TextDecoder | undefined;
  for await (let bytes of source) {
    if (bytes.length === 0) continue;
    if (decoder === undefined) {
      decoder = decoderFor(bytes, label);
      if (decoder.encoding === UTF8) bytes = startOfUtf8(bytes);
    }
    yield decoder.encoding === UTF8 ? bytes : decoded(decoder, bytes);
  }
  if (decoder !== undefined) yield decoded(decoder, undefined);
}

function startOfUtf8(bytes: Uint8Array): Uint8Array {
  // Latin letters in UTF-16 without a mark are valid UTF-8 too, with a zero beside each letter.
  if (bytes[0] === 0 || bytes[1] === 0) throw encodingFault(1, UTF8);
  return bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? bytes.subarray(3) : bytes;
}

/** @param bytes undefined at the end of the file */
function decoded(decoder: TextDecoder, bytes: Uint8Array | undefined): Uint8Array {
  try {
    return Buffer.from(decoder.decode(bytes, { stream: bytes !== undefined }));
  } catch {
    throw encodingFault(0, decoder.encoding);
  }
}

/**
 * @param line the number of the line at which the bytes begin
 * @throws RowFault with the first line that is not UTF-8
 */
export function checkUtf8(bytes: Uint8Array, line: number): void {
  if (isUtf8(bytes)) return;
  for (let from = 0, at = line; ; at++) {
    const end = bytes.indexOf(10, from);
    if (end < 0 || !isUtf8(bytes.subarray(from, end))) throw encodingFault(at, UTF8);
    from = end + 1;
  }
}

function encodingFault(line: number, encoding: string): RowFault {
  const advice = "specify its encoding with --encoding, such as windows-1252";
  return new RowFault(line, `it is not ${encoding.toUpperCase()}: ${advice}`);
}

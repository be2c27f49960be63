/**
 * Checks messages that the code generated from `proto/` has decoded. That code accepts fields and values that
 * this version does not know, and these are errors here.
 */
import type { Message } from "@bufbuild/protobuf";
import { assertWellFormed, checkKey, malformed, unsupported } from "./fields.ts";

const encoder = new TextEncoder();
// Without `ignoreBOM` a key that begins with U+FEFF would lose it.
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** The message, if it has no field that this version does not know. */
export function known<T extends Message>(message: T | undefined, what: string): T {
  if (message === undefined) throw malformed(`${what} is missing`);
  const [unknown] = message.$unknown ?? [];
  if (unknown !== undefined)
    throw unsupported(`${what} has field ${unknown.no}, which this version does not know`);
  return message;
}

/** A safe integer of 0 or more. */
export function toInteger(value: bigint, what: string): number {
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) throw malformed(`${what} is not a safe integer: ${value}`);
  return Number(value);
}

/** @throws RangeError if the text is not well-formed, because UTF-8 cannot represent it */
export function fromText(text: string): Uint8Array {
  assertWellFormed(text);
  return encoder.encode(text);
}

export function toKey(bytes: Uint8Array): string {
  try {
    return checkKey(decoder.decode(bytes));
  } catch (cause) {
    throw malformed("a key is not UTF-8, or has an impossible length", cause);
  }
}

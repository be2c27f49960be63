/**
 * Node converts between bytes and text of more than a few dozen characters several times as fast as a loop or
 * a `TextDecoder`. These are the methods behind `Buffer`'s `toString` and `write`. They need no `Buffer` over
 * the bytes, which would cost more than the conversion. They are not documented, so each is tried first.
 * For 40 to 300 bytes on Node 26.15, `TextDecoder` and `encodeInto` took 1.7 to 4 times their CPU time.
 */

export interface NativeText {
  utf8Slice(this: Uint8Array, from: number, to: number): string;
  latin1Slice(this: Uint8Array, from: number, to: number): string;
  latin1Write(this: Uint8Array, text: string, at: number, length: number): number;
}

/** Undefined unless the methods work on a plain array as expected. */
export function nativeTextOf(methods: Partial<NativeText> | undefined): NativeText | undefined {
  try {
    const { utf8Slice, latin1Slice, latin1Write } = methods as NativeText;
    const bytes = new Uint8Array(8).subarray(1);
    const cell = "\xef\xbb\xbf\xc3\xa9";
    latin1Write.call(bytes, cell, 1, cell.length);
    const works = latin1Slice.call(bytes, 1, 6) === cell && utf8Slice.call(bytes, 1, 6) === "\ufeff\xe9";
    return works ? { utf8Slice, latin1Slice, latin1Write } : undefined;
  } catch {
    return undefined;
  }
}

/** Undefined in a browser. */
export const nativeText: NativeText | undefined = nativeTextOf(
  (globalThis as { Buffer?: { prototype: Partial<NativeText> } }).Buffer?.prototype,
);

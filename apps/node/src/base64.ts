/**
 * Provides the standard `Uint8Array.prototype.toBase64` on Node versions that lack it. Without it,
 * protobuf-es builds the JSON of a value character by character, which takes 40 times its size in heap.
 * protobuf-es looks for the method when it is loaded, so this has to run first.
 */
export interface Base64Options {
  readonly alphabet?: "base64" | "base64url";
  readonly omitPadding?: boolean;
}

export function toBase64(this: Uint8Array, { alphabet = "base64", omitPadding }: Base64Options = {}): string {
  const text = Buffer.from(this.buffer, this.byteOffset, this.byteLength).toString(alphabet);
  const length = Math.ceil((4 * this.byteLength) / 3);
  return omitPadding ? text.slice(0, length) : text.padEnd(4 * Math.ceil(length / 4), "=");
}

/** Only for a process that runs nothing but the command, since it changes a global object. */
export function provideBase64(): void {
  if ("toBase64" in Uint8Array.prototype) return;
  Object.defineProperty(Uint8Array.prototype, "toBase64", {
    value: toBase64,
    writable: true,
    configurable: true,
  });
}

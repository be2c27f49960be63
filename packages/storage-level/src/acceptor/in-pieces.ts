/**
 * Joins small parts and splits large ones, so that each piece but the last has `size` bytes. The next piece
 * may overwrite the previous one.
 */
export async function* inPieces(
  parts: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  size: number,
): AsyncGenerator<Uint8Array, void> {
  const piece = new Uint8Array(size);
  let used = 0;
  for await (const part of parts) {
    for (let at = 0; at < part.byteLength;) {
      if (used === 0 && part.byteLength - at >= size) {
        yield part.subarray(at, at + size);
        at += size;
        continue;
      }
      const some = part.subarray(at, at + size - used);
      piece.set(some, used);
      used += some.byteLength;
      at += some.byteLength;
      if (used < size) continue;
      yield piece;
      used = 0;
    }
  }
  if (used > 0) yield piece.subarray(0, used);
}

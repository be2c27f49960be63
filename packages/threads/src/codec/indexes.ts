/**
 * Writes and reads the indexes of a table as their images, so that a member that joins copies them and builds
 * none. Each replica changes its own indexes, so they cannot stay in shared memory as the columns do.
 */
import { IndexImage, type Table } from "@khonsu/core/internal";
import { allocateBytes, readBytes, writeBytes } from "./batches.ts";
import type { Reader, Writer } from "./bytes.ts";

export function writeIndexes(writer: Writer, table: Table): void {
  const images = IndexImage.of(table);
  writer.varint(images.length);
  for (const image of images) {
    const views = image.pages().flat();
    const size = views.reduce((sum, { length }) => sum + length, 0);
    const bytes = allocateBytes(writer, size);
    let at = 0;
    for (const view of views) {
      bytes.set(view, at);
      at += view.length;
    }
    writer.text(JSON.stringify(image.description));
    writeBytes(writer, bytes);
  }
}

/** @param table has the rows that the writer's table had, with the same ids */
export function readIndexes(reader: Reader, table: Table): void {
  for (let left = reader.varint(); left > 0; left--) {
    const image = IndexImage.allocate(table, JSON.parse(reader.text()));
    const bytes = readBytes(reader);
    let at = 0;
    for (const view of image?.pages().flat() ?? []) {
      view.set(bytes.subarray(at, at + view.length));
      at += view.length;
    }
  }
}

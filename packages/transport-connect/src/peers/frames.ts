/**
 * Encodes and decodes batches of frames: `Frames` of `proto/khonsu/peer/v1`. One checksum covers the whole
 * batch (WIRE-4).
 */
import { crc32 } from "node:zlib";
import type { WireWriter } from "@khonsu/cluster/wire";
import { TransportError } from "../errors.ts";
import { readerOf } from "../wire/malformed.ts";
import { Frame, Frames } from "./gen/peer.ts";

export interface Batch {
  readonly frames: Uint8Array;
  readonly checksum: number;
}

/** The maximum size of a frame excluding its name and body. */
export const FRAME_OVERHEAD = 40;

/** Appends a frame to the `Frames` in `writer`. */
export function writeFrame(writer: WireWriter, frame: Frame): void {
  // With room for the whole length, the body need not be moved afterwards.
  const lengthMax = FRAME_OVERHEAD + 3 * frame.name.length + frame.body.length;
  const start = writer.begin(1, lengthMax);
  Frame.write(writer, frame);
  writer.end(start, lengthMax);
}

/**
 * The frames of a batch, in order. Their bodies are views of the batch.
 *
 * @throws TransportError `KHONSU_FRAME_MALFORMED`
 */
export function readFrames({ checksum, frames }: Batch): readonly Frame[] {
  if (crc32(frames) !== checksum) {
    throw new TransportError(
      "KHONSU_FRAME_MALFORMED",
      `A batch of ${frames.length} bytes fails its checksum`,
    );
  }
  return Frames.read(readerOf(frames)).frames;
}

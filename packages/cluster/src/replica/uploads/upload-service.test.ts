import { expect, test } from "vitest";
import type { UploadPiece } from "../../shard/uploads/uploads.ts";
import { decodeCommand } from "../../wire/command-codec.ts";
import { alignedEntry } from "./upload-service.ts";

test.each([[[40]], [[1000]], [[900_000]], [[8, 300_000, 20_000]], [[200, 20_001, 300_000]]])(
  "UP-7 the largest of parts with %j bytes begins at a multiple of 8 in its entry",
  (lengths) => {
    const parts = lengths.map((length) => new Uint8Array(length));
    for (let bits = 0; bits < 53; bits += 7) {
      for (const piece of [0, 1, 128]) {
        const entry = decodeCommand(alignedEntry({ upload: 2 ** bits, piece, parts })) as UploadPiece;
        expect(entry.parts.map(({ length }) => length)).toEqual(lengths);
        expect(entry.parts[lengths.indexOf(Math.max(...lengths))]!.byteOffset % 8).toBe(0);
      }
    }
  },
);

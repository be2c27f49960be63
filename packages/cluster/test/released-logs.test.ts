/**
 * Replays logs that release 0.1.0+2 wrote and applied (TX-43). Each changes a table whose dictionary is near
 * the limit of its 8-bit indices, and that release refused many of the changes.
 */
import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { expect, test } from "vitest";
import { decodeCommand, ShardStateMachine } from "../src/internal.ts";
import { toBatch } from "../src/values/stored-value.ts";
import { verdictOf } from "./table-log.ts";

interface ReleasedLog {
  /** In hexadecimal. */
  readonly entries: readonly string[];
  readonly verdicts: readonly (string | null)[];
  /** The table after the last entry. */
  readonly hash: number;
  readonly chunks: number;
  readonly rows: readonly (readonly [id: number, city: string])[];
}

const packed = readFileSync(new URL("./released-logs.json.br", import.meta.url));
const LOGS: readonly ReleasedLog[] = JSON.parse(brotliDecompressSync(packed).toString());

test.each([...LOGS.keys()])("released log %i gives the same verdicts, chunks and rows", (number) => {
  const { entries, ...expected } = LOGS[number]!;
  const machine = new ShardStateMachine(0);
  const verdicts = entries.map((entry, index) => {
    if (index % 10 === 0) machine.versions.newest("table")?.value?.rows();
    return verdictOf(machine.apply(decodeCommand(Uint8Array.from(Buffer.from(entry, "hex")))).status) ?? null;
  });
  const value = machine.versions.newest("table")!.value!;
  const rows = toBatch(value.decode())
    .toArray()
    .map(({ city, id }) => [id, city]);
  expect({ verdicts, hash: value.hash, chunks: value.chunkCount, rows }).toEqual(expected);
});

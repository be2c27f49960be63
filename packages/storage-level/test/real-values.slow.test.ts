/** Tests that generated tables keep their rows and their index types (AV-24) when a store is opened again. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Khonsu } from "@khonsu/core";
import { Random } from "@khonsu/testkit/internal";
import { type GeneratedRow, TableGenerator } from "@khonsu/testkit/values";
import { expect, onTestFinished, test } from "vitest";
import { LevelStorage } from "../src/index.ts";

test.each([
  [1, ["category", "blob"]],
  [2, ["ordered", "view"]],
  [3, ["tags", "nested", "nanos"]],
] as const)("a reopened store equals one in memory: seed %i, columns %j", async (seed, columns) => {
  const directory = await mkdtemp(join(tmpdir(), "khonsu-values-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const open = async (): Promise<Khonsu> => Khonsu.open({ storage: await LevelStorage.open(directory) });
  const [generator, random] = [new TableGenerator(seed, { columns }), new Random(seed)];
  await using memory = await Khonsu.open();
  let durable = await open();
  const model = new Map<number, GeneratedRow>();
  const indexTypes = new Set<string>();
  const rowsMax = columns[0] === "tags" ? 2 : 60;
  for (let stamp = 0; stamp < 40; stamp++) {
    const isAppend = stamp < 8 || random.chance(4);
    const first = isAppend ? model.size : random.below(model.size);
    const rows = Array.from({ length: 1 + random.below(rowsMax) }, (_, row) => ({ id: first + row, stamp }));
    for (const row of rows) model.set(row.id, row);
    const batch = generator.batch(rows);
    for (const db of [memory, durable])
      await db.transact((tx) => tx[isAppend ? "append" : "upsert"]("t", batch));
    if (stamp % 4 !== 3) continue;
    await durable.close();
    durable = await open();
    const [expected, found] = await Promise.all(
      [memory, durable].map((db) => db.transact((tx) => tx.read("t"))),
    );
    expect(generator.check(found!)).toEqual([...model.values()]);
    expect(String(found!.schema)).toBe(String(expected!.schema));
    if (columns[0] === "ordered") {
      expect([...found!.data.children[2]!.dictionary!]).toEqual([...expected!.data.children[2]!.dictionary!]);
    }
    indexTypes.add(String(found!.schema));
  }
  await durable.close();
  expect(indexTypes.size).toBe(2);
});

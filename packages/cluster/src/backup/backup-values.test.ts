import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { backupFrames } from "./backup-frames.ts";
import { readValues } from "./backup-values.ts";

test("AV-25: a key whose column has lost its byte order mark in a backup names that column", async () => {
  async function* entries() {
    yield ["t", tableFromArrays({ id: Int32Array.of(1) }).batches[0]!] as const;
  }
  const definition = { key: ["\ufeffid"], indexes: [], retiredColumns: [], retiredIndexes: [] };
  const { value } = await readValues(backupFrames(entries(), { tables: [{ key: "t", definition }] })).next();
  expect(value?.definition?.key).toEqual(["id"]);
});

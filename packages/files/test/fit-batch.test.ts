import { tableFromArrays } from "@khonsu/core/apache-arrow";
import { expect, test } from "vitest";
import { fitBatch } from "../src/values/fit-batch.ts";

const batchWith = (...names: string[]) =>
  tableFromArrays(Object.fromEntries(names.map((name) => [name, Int32Array.of(1)]))).batches[0]!;

test("the refusal of rows whose columns differ says that the table has the schema", () => {
  expect(() => fitBatch(batchWith("id", "n"), batchWith("id").schema)).toThrow('the table has no column "n"');
  expect(() => fitBatch(batchWith("id"), batchWith("id", "n").schema, { isPartial: false })).toThrow(
    'there is no column "n", which the table has',
  );
});

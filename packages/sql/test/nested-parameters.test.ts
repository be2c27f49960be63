import { Khonsu } from "@khonsu/core";
import { expect, test } from "vitest";
import { sql } from "../src/index.ts";

test("an empty first list does not round the numbers of the lists after it", async () => {
  await using db = await Khonsu.open();
  const result = await sql(db, "select flatten(?)[1]::double as n", [[[], [1.5]]]);
  expect(result.get(0)?.n).toBe(1.5);
});

import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { Khonsu, rowType } from "../src/index.ts";

test("a store does not open without its misspelled storage", async () => {
  await expect(Khonsu.open({ store: { write: () => {} } } as never)).rejects.toThrow(
    'open has no option "store"',
  );
});

test("a row type does not drop its misspelled checks", () => {
  const options = { key: "id", check: {} } as never;
  expect(() => rowType({ id: new Int32() }, options)).toThrow('rowType has no option "check"');
});

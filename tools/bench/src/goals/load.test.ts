/** Tests that the goals of the suite `load` follow from its figures. */
import { expect, test } from "vitest";
import { loadGoals } from "./load.ts";

test("the goals compare with DuckDB if it ran, and with the load of a tenth of the rows", () => {
  const memory = { "client peak MB": 310, "node holds MB": 150, "columns MB": 100 };
  const details = [
    { format: "csv", rows: 2_000_000, "client CPU s": 2, "node CPU s": 1, "DuckDB CPU s": 2, ...memory },
    {
      format: "csv",
      rows: 20_000_000,
      "client CPU s": 29,
      "node CPU s": 10,
      "DuckDB CPU s": "none",
      ...memory,
    },
  ];
  expect(loadGoals({ rows: [], details }).map(({ figure, isMet }) => [figure, isMet])).toEqual([
    ["1.5 ×", true],
    ["310 MB", false],
    ["1.5 ×", true],
    ["13 ×", false],
  ]);
});

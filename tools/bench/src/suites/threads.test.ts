import { isLong } from "@khonsu/properties/how-many";
import { expect, test } from "vitest";
import { LOADS, SUBJECTS, threadsGoals } from "../goals/threads.ts";
import { madeUpRow } from "../report/made-up-row.ts";
import { measureThreads, memoryInThreads } from "./threads.ts";

test("the goals compare the right subjects", () => {
  const rates = { two: 1200, one: 900, embedded: 1000, separate: 2000, sqlite: 50, lmdb: 100 };
  const rows = [LOADS.writes, LOADS.computing].flatMap((load) =>
    Object.entries(SUBJECTS).map(([key, subject]) =>
      madeUpRow(`${load}, numbers only`, subject, rates[key as keyof typeof rates]),
    ),
  );
  const details = [{ "table MiB": 1024, "MiB in one thread": 1000, "MiB in four threads": 1500 }];
  expect(threadsGoals({ rows, details }).map(({ figure, isMet }) => `${figure} ${isMet}`)).toEqual([
    ...["1.33 × false", "12 × true", "0.9 × true"],
    ...["0.6 × false", "12 × true", "0.9 × true"],
    "1.5 × true",
  ]);
});

test.runIf(isLong)("every subject runs every load and keeps its total", async () => {
  const { rows } = await measureThreads({ rows: 1000, rounds: 1, milliseconds: 20, hasText: true });
  expect(rows).toHaveLength(18);
  expect((await memoryInThreads(16))["MiB in four threads"]).toBeGreaterThan(16);
});

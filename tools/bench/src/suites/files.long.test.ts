/** The suite `files` reads every format, with or without its peers. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { compare } from "../compare.ts";
import { silent } from "../progress.ts";
import { fileCases } from "./files.ts";

test("each format is read, with or without peers", async () => {
  const directory = mkdtempSync(join(tmpdir(), "khonsu-bench-files-test-"));
  try {
    const cases = await fileCases(directory, 1000);
    const own = cases.map((each) => ({ ...each, subjects: each.subjects.slice(0, 1) }));
    const rows = await compare(own, { suite: "files", rounds: 1, progress: silent });
    expect(rows.map((row) => row.case)).toEqual(["read CSV", "read JSON lines", "read Parquet with Snappy"]);
    for (const row of rows) expect(row.ops_per_s).toBeGreaterThan(0);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

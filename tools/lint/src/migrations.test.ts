/**
 * A folder `migrations` has the code for the data of earlier releases. Only the code that opens data imports
 * it, so that running code needs to know no old format.
 */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const ROOT = join(import.meta.dirname, "..", "..", "..");

/** Add a file only if it uses the import while it opens or loads stored data. */
const OPENING = [
  "apps/node/src/client/open-store.ts",
  "apps/node/src/node/config/load.ts",
  "apps/node/src/start/node-folder.ts",
  "packages/app/src/jobs/job-moves.ts",
  "packages/storage-level/src/database-storage.ts",
  "packages/storage-level/src/node/open-database.ts",
  "packages/storage-level/src/read-records.ts",
  "packages/storage-level/src/verify.ts",
];

test("only the code that opens data imports a folder of migrations", () => {
  const exclude = ["**/*.test.ts", "**/migrations/**"];
  const importing = globSync("{apps,packages}/*/src/**/*.ts", { cwd: ROOT, exclude }).filter((file) =>
    /(from |import\()"\.[^"]*\/migrations\//.test(readFileSync(join(ROOT, file), "utf8")),
  );
  expect(importing.sort()).toEqual(OPENING);
});

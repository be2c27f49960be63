/**
 * Regenerates `vectors.json`. Use it only for a change that deliberately moves data; see `golden.test.ts`.
 */
import { writeFileSync } from "node:fs";
import { goldenVectors } from "./vectors.ts";

writeFileSync(
  new URL("./vectors.json", import.meta.url),
  `${JSON.stringify(goldenVectors(), undefined, 1)}\n`,
);

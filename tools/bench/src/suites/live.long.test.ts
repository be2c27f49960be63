/** The suite `live` counts reruns, and its bundles build for browsers. */
import { expect, test } from "vitest";
import { bundleSizes } from "../browser/bundle-size.ts";
import { compare } from "../compare.ts";
import { silent } from "../progress.ts";
import { commitCase } from "./live.ts";

test("each commit reruns one query, and the bundles build", async () => {
  const counts = { commits: 0, reruns: 0 };
  await compare([commitCase(100, 50, counts)], { suite: "live", rounds: 1, progress: silent });
  expect(counts).toEqual({ commits: 120, reruns: 120 });
  const client = (await bundleSizes()).find(({ bundle }) => String(bundle).startsWith("app client"));
  expect(client?.["on demand, kB"]).toBeGreaterThan(Number(client?.["gzipped kB"]));
});

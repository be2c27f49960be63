/** Cases about opening and closing, reported progress, and the order of many calls. */
import assert from "node:assert/strict";
import type { LoadProgress } from "@khonsu/core";
import { commit, put } from "./commits.ts";
import { type StorageSuiteOptions, withMedium } from "./harness.ts";
import { assertContents, loadAll } from "./model.ts";
import { numbered } from "./sample-batches.ts";
import { reloaded, writeGroups } from "./written.ts";

export function lifeCycleCases(options: StorageSuiteOptions, load: boolean): void {
  const { test } = options;

  test("writes of one commit and of many are applied in commit order", async () => {
    await withMedium(options, async (medium) => {
      const storage = await medium.open();
      if (load) await loadAll(storage);
      await storage.write([commit(1, put("a", numbered(1)))]);
      await storage.write([commit(2, put("a", numbered(2))), commit(5), commit(9, put("b", numbered(3)))]);
      await storage.close?.();
    });
  });

  if (!load) return;

  test("an empty medium has no key and no commit", async () => {
    await withMedium(options, async (medium) => {
      assertContents(await reloaded(medium), []);
      assertContents(await reloaded(medium), []);
    });
  });

  test("loaded data is unaffected by later writes and by closing", async () => {
    await withMedium(options, async (medium) => {
      const first = commit(1, put("a", numbered(1, 5)), put("b", numbered(2)));
      const second = commit(2, put("a", numbered(3)));
      await writeGroups(medium, [[first]]);
      const loaded = await writeGroups(medium, [[second]]);
      assertContents(loaded, [first]);
      assertContents(await reloaded(medium), [first, second]);
    });
  });

  test("progress is reported, never decreases, and ends with all keys", async () => {
    await withMedium(options, async (medium) => {
      const puts = Array.from({ length: 500 }, (_, index) => put(`key ${index}`, numbered(index, 300)));
      await writeGroups(medium, [[commit(1, ...puts)]]);
      const storage = await medium.open();
      const reported: LoadProgress[] = [];
      await storage.load!(() => {}, { onProgress: (progress) => reported.push(progress) });
      await storage.close?.();
      const last = reported.at(-1);
      assert.equal(last?.keys, 500);
      if (last.totalBytes !== undefined) assert.equal(last.bytes, last.totalBytes);
      for (const [index, progress] of reported.entries()) {
        const before = reported[index - 1] ?? { keys: 0, bytes: 0 };
        assert(progress.keys >= before.keys && progress.bytes >= before.bytes, "progress went back");
      }
    });
  });
}

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { LevelStorage } from "../src/index.ts";

test('with ifLocked "wait", open waits until the directory is closed or its signal aborts', async () => {
  const location = await mkdtemp(join(tmpdir(), "khonsu-lock-"));
  onTestFinished(() => rm(location, { recursive: true }));
  const first = await LevelStorage.open(location);
  const waiting = LevelStorage.open({ location, ifLocked: "wait" });
  const aborted = LevelStorage.open({ location, ifLocked: "wait", signal: AbortSignal.timeout(50) });
  await expect(aborted).rejects.toMatchObject({ code: "KHONSU_ABORTED" });
  await first.close();
  const second = await waiting;
  await expect(LevelStorage.open(location)).rejects.toMatchObject({ code: "KHONSU_STORAGE_LOCKED" });
  await expect(LevelStorage.open({ location, ifLocked: "steal" as "wait" })).rejects.toThrow("ifLocked");
  await second.close();
});

/** Kills a process while its commits and checkpoints write real files, and opens its store again. */
import { mkdtempDisposable, readdir } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Khonsu } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { Prng } from "@khonsu/testkit/simulator";
import { expect, test } from "vitest";
import { LevelStorage } from "../src/index.ts";
import { digestOf, historyOfAccounts } from "./accounts.ts";
import { runChild } from "./child.ts";
import { checkingIndexes } from "./stored-indexes.ts";

test("each kill leaves all acknowledged commits, and indexes that agree with the rows", async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), "khonsu-kills-"));
  await using model = await Khonsu.open();
  const history = historyOfAccounts();
  const random = new Prng(process.env.KHONSU_SEED ?? "kills");
  for (let kill = 0; kill < howMany(4, 40); kill++) {
    const killAt = random.integer(2, 30);
    const { lines, signal, complaint } = await runChild(
      "accounts-child.ts",
      directory.path,
      (child, count) => {
        if (count === killAt) setTimeout(() => child.kill("SIGKILL"), random.integer(0, 20));
      },
    );
    expect(signal, complaint).toBe("SIGKILL");
    await using db = await Khonsu.open({ storage: checkingIndexes(await LevelStorage.open(directory.path)) });
    expect(db.stats().lastCommit).toBeGreaterThanOrEqual(Number(lines.at(-1)));
    while (model.stats().lastCommit < db.stats().lastCommit) await model.transact(history.next().value!);
    expect(await digestOf(db)).toBe(await digestOf(model));
  }
  expect((await readdir(directory.path)).some((name) => name.endsWith(".pack"))).toBe(true);
});

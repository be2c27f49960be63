/** Tests that a store on a full disk can be read, and accepts writes again as soon as there is space. */
import { Khonsu } from "@khonsu/core";
import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { LevelStorage } from "../src/index.ts";
import { FreeSpace } from "../src/internal.ts";
import { memoryDatabase } from "./media.ts";

const MIB = 2 ** 20;
const rows = (n: number) => tableFromArrays({ n: [n] });

/** A disk with `free` bytes left. */
function disk(blocks: number) {
  const state = { free: blocks, now: 0, looks: 0 };
  const look = () => {
    state.looks++;
    return { bavail: state.free, blocks, bsize: 1 };
  };
  return { state, space: new FreeSpace("/data", { look, now: () => state.now }) };
}

test("a full disk rejects only new data, until there is space", async () => {
  const { space, state } = disk(1000 * MIB);
  const db = await Khonsu.open({ storage: await LevelStorage.over(memoryDatabase(), { space }) });
  await db.transact((tx) => {
    tx.write("a", rows(1));
    tx.write("b", rows(2));
  });
  state.free = 63 * MIB;
  state.now = 1000;
  const hooks: string[] = [];
  const writing = db.transact((tx) => {
    tx.onRollback(() => hooks.push("rolled back"));
    tx.append("a", rows(3));
  });
  await expect(writing).rejects.toMatchObject({
    code: "KHONSU_STORAGE_FULL",
    retryable: false,
    message: expect.stringContaining("63.0 MiB left, and 64.0 MiB must stay free"),
  });
  expect(hooks).toEqual(["rolled back"]);
  expect(await db.transact((tx) => tx.read("a")?.numRows)).toBe(1);
  await db.transact((tx) => tx.delete("b"));
  expect(db.stats()).toMatchObject({ openTransactions: 0, keys: 1 });
  state.free = 64 * MIB;
  await db.transact((tx) => tx.append("a", rows(3)));
  expect(await db.transact((tx) => tx.read("a")?.numRows)).toBe(2);
  await db.close();
});

test("a small disk keeps a quarter free, and an unknown one is not limited", () => {
  const { space, state } = disk(40 * MIB);
  expect(space.refusal()).toBeUndefined();
  state.free = 10 * MIB;
  state.now = 999;
  expect(space.refusal()).toBeUndefined();
  expect(state.looks).toBe(1);
  state.now = 1000;
  expect(space.refusal()).toBeUndefined();
  state.free--;
  state.now = 2000;
  expect(space.refusal()?.message).toContain("10.0 MiB must stay free");
  const look = () => {
    throw new Error("not supported");
  };
  expect(new FreeSpace("/data", { look }).refusal()).toBeUndefined();
});

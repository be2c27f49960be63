/**
 * A watch of a directory sees the commits of another process, both while that process has the store open and
 * after it closed the store.
 */
import { join } from "node:path";
import { Khonsu } from "@khonsu/core";
import { LevelStorage } from "@khonsu/storage-level";
import { tableFromArrays } from "apache-arrow";
import { afterAll, expect, test } from "vitest";
import { watchDirectory } from "../src/client/directory-watch.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";

const directory = new TemporaryDirectory("khonsu-directory-watch-");
afterAll(() => directory[Symbol.dispose]());
const rows = (n: number) => tableFromArrays({ n: Int32Array.of(n) });

test("changes appear as they are committed, after those since a timestamp", async () => {
  const place = join(directory.path, "store");
  const db = await Khonsu.open({ storage: await LevelStorage.open(place) });
  await db.transact((tx) => tx.write("a/1", rows(1)));
  await db.transact((tx) => tx.write("a/2", rows(2)));
  const end = new AbortController();
  const events = watchDirectory(place, { prefix: "a/", fromTimestamp: 1 as never, signal: end.signal });
  const next = async () => {
    const { value } = await events.next();
    return value?.changes.map(({ kind, key, batch }) => [kind, key, batch?.getChild("n")?.get(0)]);
  };
  expect(await next()).toEqual([["put", "a/2", 2]]);
  await db.transact((tx) => {
    tx.delete("a/1");
    tx.write("b", rows(3));
  });
  expect(await next()).toEqual([["delete", "a/1", undefined]]);
  await db.transact((tx) => tx.write("a/2", rows(4)));
  await db.close();
  expect(await next()).toEqual([["put", "a/2", 4]]);
  end.abort();
  expect((await events.next()).done).toBe(true);
});

test("a directory without a store is reported", async () => {
  const events = watchDirectory(join(directory.path, "none"), {});
  await expect(events.next()).rejects.toMatchObject({ code: "KHONSU_STORE_ABSENT" });
});

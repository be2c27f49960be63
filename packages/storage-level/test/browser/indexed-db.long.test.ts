/** `LevelStorage` in a headless Chromium: the storage suite, durability, tabs and the quota. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Khonsu } from "@khonsu/core";
import { launchBrowser, serveProgram } from "@khonsu/properties/browser";
import { howMany } from "@khonsu/properties/how-many";
import { storageSuite } from "@khonsu/testkit/storage-suite";
import type { Page } from "puppeteer-core";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { formatIn, writeFormat } from "../../src/format.ts";
import { LevelStorage } from "../../src/index.ts";
import { FORMAT_KEY } from "../../src/key-codec.ts";
import { readableFormats } from "../../src/migrations/store-formats.ts";
import { openDatabase } from "../../src/node/open-database.ts";
import { WriteBatch } from "../../src/write-batch.ts";
import { unpacked, WRITTEN } from "../earlier-stores.ts";
import { memoryDatabase } from "../media.ts";
import { expectedContents, FURTHER_CHANGES } from "../sample-history.ts";

declare const program: typeof import("./page.ts");

const { browser, reason } = await launchBrowser();
if (browser === undefined) process.stderr.write(`IndexedDB is not tested: ${reason}\n`);
const served = await serveProgram(join(import.meta.dirname, "page.ts"), {
  // The suite's assertions come from the port of `node:assert`. The storage must not find these globals.
  alias: { "node:assert/strict": join(import.meta.dirname, "strict-assert.js") },
  define: { "process.env": "{}", "process.stderr": "undefined", global: "globalThis" },
});
afterAll(async () => {
  await browser?.close();
  await served.close();
});

async function newTab(): Promise<Page> {
  const page = await browser!.newPage();
  await page.goto(served.origin);
  return page;
}

async function tabWith(location: string, count: number): Promise<Page> {
  const page = await newTab();
  onTestFinished(() => (page.isClosed() ? undefined : page.close()));
  expect(await page.evaluate((location) => program.open({ location }), location)).toBe("ok");
  await page.evaluate((count) => program.fill(count), count);
  return page;
}

/** Copies a stored directory to IndexedDB. */
async function tabWithStored(location: string): Promise<Page> {
  const root = await mkdtemp(join(tmpdir(), "khonsu-browser-"));
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  const database = await openDatabase(await unpacked(location, root));
  // Opening has replayed the journal. A browser has none, and says so in its format record.
  const { version } = formatIn((await database.getMany([FORMAT_KEY]))[0])!;
  const batch = new WriteBatch();
  writeFormat(readableFormats(false).findLast((format) => format.version <= version)!, batch);
  await database.batch(batch.operations, { sync: false });
  const records: [string, string][] = [];
  for await (const [key, value] of database.iterator({}))
    records.push([Buffer.from(key).toString("base64"), Buffer.from(value).toString("base64")]);
  await database.close();
  const page = await newTab();
  onTestFinished(() => page.close());
  await page.evaluate((...args) => program.putRecords(...args), location, records);
  return page;
}

describe.skipIf(browser === undefined)("the storage suite on IndexedDB", () => {
  const histories = howMany(2, 20);
  let page: Page;
  beforeAll(async () => {
    page = await newTab();
  });
  storageSuite({
    test: (name) => test(name, () => page.evaluate((...args) => program.runCase(...args), name, histories)),
    factory: () => expect.unreachable("the page makes the media"),
    histories,
  });
});

describe.skipIf(browser === undefined)("LevelStorage in a browser", () => {
  test("a commit writes the changed row with strict durability, and survives a reload", async () => {
    const page = await tabWith("reload", 20_000);
    const write = await page.evaluate(() =>
      program.rename(7, "seven").then(() => ({ ...program.writes.at(-1) })),
    );
    expect(write).toMatchObject({ durability: "strict", isComplete: true });
    expect(write.bytes).toBeLessThan(1000);
    await page.reload();
    expect(await page.evaluate(() => program.open({ location: "reload" }))).toBe("ok");
    const names = await page.evaluate(() => program.names());
    expect([names.length, names[7], names[8]]).toEqual([20_000, "seven", "item 8"]);
  });

  test("Node reads the records that a browser has written", async () => {
    const page = await tabWith("records", 3);
    await page.evaluate(() => program.rename(1, "ü\0"));
    const records = await page.evaluate(() => program.records("records"));
    const database = memoryDatabase();
    const puts = records.map(([key, value]) => ({
      key: Uint8Array.from(key),
      value: Uint8Array.from(value),
    }));
    await database.batch(
      puts.map((put) => ({ type: "put", ...put })),
      { sync: false },
    );
    await using db = await Khonsu.open({ storage: await LevelStorage.over(database) });
    const names = await db.transact((tx) => [...tx.read("items")!.getChild("name")!]);
    expect(names).toEqual(["item 0", "ü\0", "item 2"]);
  });

  // Version 2 is version 1 with a journal, so no browser has written it.
  test.each([1, 3])("a store of version %i opens whole, and accepts row changes", async (version) => {
    const location = `version ${version}`;
    const page = await tabWithStored(location);
    const open = () => page.evaluate((location) => program.open({ location }), location);
    const rows = (key: string) => page.evaluate((key) => program.rows(key), key);
    const format = async () => {
      const [first] = await page.evaluate((location) => program.records(location), location);
      return formatIn(Uint8Array.from(first![1]));
    };
    expect(await open()).toBe("ok");
    expect(await format()).toEqual({ format: "khonsu-store", version });
    expect(await rows("items")).toEqual(WRITTEN);
    expect(await page.evaluate(() => program.rename(3, "new"))).toBe("ok");
    await page.reload();
    expect(await open()).toBe("ok");
    expect(await format()).toMatchObject({ version: 7 });
    expect(await rows("items")).toEqual(WRITTEN.with(3, { ...WRITTEN[3]!, name: "new" }));
    expect(await rows("words")).toMatchObject(["x", "y", null, "x"].map((word) => ({ word })));
    expect(await page.evaluate(() => program.keys())).not.toContain("gone");
  });

  test.each(["rows of version 4", "rows of version 5", "rows of version 6"])(
    "stored %s open whole, and change",
    async (location) => {
      const page = await tabWithStored(location);
      const open = () => page.evaluate((location) => program.open({ location }), location);
      expect(await open()).toBe("ok");
      expect(await page.evaluate(() => program.contents())).toEqual(await expectedContents());
      await page.evaluate(() => program.changeFurther().then(program.close));
      expect(await open()).toBe("ok");
      expect(await page.evaluate(() => program.contents())).toEqual(
        await expectedContents(FURTHER_CHANGES.length),
      );
    },
  );

  test("a second tab is rejected or waits, and then has every commit of the first", async () => {
    const [first, second] = [await tabWith("tabs", 1), await newTab()];
    const [refused, aborted] = await second.evaluate(() =>
      Promise.all([
        program.open({ location: "tabs" }),
        program.open({ location: "tabs", ifLocked: "wait" }, 10),
      ]),
    );
    expect(refused).toMatch(/^KHONSU_STORAGE_LOCKED: .*in use.*ifLocked/);
    expect(aborted).toMatch(/^KHONSU_ABORTED/);
    const waiting = second.evaluate(() => program.open({ location: "tabs", ifLocked: "wait" }));
    expect(await first.evaluate(() => program.rename(1, "first"))).toBe("ok");
    await first.close();
    expect(await waiting).toBe("ok");
    expect(await second.evaluate(() => program.names())).toEqual(["item 0", "first"]);
    await second.close();
  });

  test("a tab whose lock was stolen writes nothing more", async () => {
    const page = await tabWith("stolen", 1);
    await page.evaluate(() => program.stealLock("stolen"));
    expect(await page.evaluate(() => program.rename(0, "late"))).toMatch(/^KHONSU_STORAGE_FAILED/);
    await page.evaluate(() => program.open({ location: "stolen" }));
    expect(await page.evaluate(() => program.names())).toEqual(["item 0"]);
  });

  test("another tab can delete the database and start again, and the first writes nothing more", async () => {
    const [first, second] = [await tabWith("deleted", 1), await newTab()];
    onTestFinished(() => second.close());
    expect(await second.evaluate(() => program.deleteDatabase("deleted"))).toBe("success");
    expect(await second.evaluate(() => program.open({ location: "deleted" }))).toBe("ok");
    expect(await first.evaluate(() => program.rename(0, "late"))).toMatch(/^KHONSU_STORAGE_FAILED/);
    await first.evaluate(() => program.close());
    expect(await second.evaluate(() => program.keys())).toEqual([]);
  });

  test("opening a store requests that the browser keeps it, and does not wait for the answer", async () => {
    const page = await tabWith("kept", 1);
    const requests = await page.evaluate(async () => {
      let count = 0;
      navigator.storage.persist = () => new Promise(() => count++);
      await program.close().then(() => program.open({ location: "kept" }));
      return count;
    });
    expect(requests).toBe(1);
  });

  test("near the quota, commits that add data are rejected while deletions work", async () => {
    const page = await tabWith("estimate", 1);
    const report = (usage: number) =>
      page.evaluate((usage) => {
        navigator.storage.estimate = async () => ({ usage, quota: 2 ** 20 });
      }, usage);
    await report(2 ** 20 - 1);
    await page.evaluate(() => program.close().then(() => program.open({ location: "estimate" })));
    const add = () => page.evaluate(() => program.writeNoise("noise", 800));
    expect(await add()).toMatch(/^KHONSU_STORAGE_FULL: .*quota of 1.0 MiB/);
    expect(await page.evaluate(() => program.remove("items"))).toBe("ok");
    await report(0);
    await expect.poll(add, { timeout: 30_000 }).toBe("ok");
  });

  test("a commit beyond the quota is rejected, and all acknowledged ones are kept", async () => {
    // Chromium caches the free space of an origin, so the test needs one that has not written yet.
    const origin = served.origin.replace("127.0.0.1", "localhost");
    const page = await browser!.newPage();
    await page.goto(origin);
    const session = await page.createCDPSession();
    await session.send("Storage.overrideQuotaForOrigin", { origin, quotaSize: 2 ** 21 });
    await page.evaluate(() => program.open({ location: "quota" }));
    expect(await page.evaluate(() => program.writeNoise("small", 2 ** 10))).toBe("ok");
    expect(await page.evaluate(() => program.writeNoise("large", 2 ** 22))).toMatch(
      /^KHONSU_STORAGE_FULL: .*quota/,
    );
    await page.evaluate(() => program.close().then(() => program.open({ location: "quota" })));
    expect(await page.evaluate(() => program.writeNoise("next", 2 ** 10))).toBe("ok");
    expect(await page.evaluate(() => program.keys())).toEqual(["next", "small"]);
  });
});

/**
 * The browser's storage as a subject. The model needs Node's SQLite and DuckDB, so the engine stays in this
 * process, and every read and write of records goes to the IndexedDB of a page.
 */
import { join } from "node:path";
import { serveProgram } from "@khonsu/properties/browser";
import { type LevelDatabase, LevelStorage } from "@khonsu/storage-level/browser";
import type { Browser, Page } from "puppeteer-core";
import { onTestFinished } from "vitest";
import { checkingIndexes } from "../../../../packages/storage-level/test/stored-indexes.ts";
import { onStorage, type Subject } from "./subjects.ts";

declare const program: typeof import("./indexed-db-page.ts");

const bytesOf = (text: string) => new Uint8Array(Buffer.from(text, "base64"));
const textOf = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");

/** A restart reloads the page. */
export async function onIndexedDb(browser: Browser, seed: number): Promise<Subject> {
  const served = await serveProgram(join(import.meta.dirname, "indexed-db-page.ts"));
  onTestFinished(() => served.close());
  const page = await browser.newPage();
  onTestFinished(() => page.close());
  return onStorage(async () => {
    await page.goto(served.origin);
    await page.evaluate((location) => program.open(location), `model-${seed}`);
    return checkingIndexes(await LevelStorage.over(databaseIn(page)));
  });
}

function databaseIn(page: Page): LevelDatabase {
  return {
    batch(operations, options) {
      const records = operations.map((each) =>
        (each.type === "put" ? [each.key, each.value] : [each.key]).map(textOf),
      );
      return page.evaluate((...args) => program.batch(...args), records, options);
    },
    async getMany(keys) {
      const values = await page.evaluate((keys) => program.getMany(keys), keys.map(textOf));
      return values.map((value) => (value === null ? undefined : bytesOf(value)));
    },
    async *iterator({ gte, lt }) {
      const range = { gte: gte && textOf(gte), lt: lt && textOf(lt) };
      for (const [key, value] of await page.evaluate((range) => program.records(range), range))
        yield [bytesOf(key!), bytesOf(value!)];
    },
    close: () => page.evaluate(() => program.close()),
  };
}

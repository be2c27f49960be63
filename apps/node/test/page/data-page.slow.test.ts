/// <reference lib="dom" />
/// <reference lib="dom.iterable" />
/** AP-46: the tables, jobs and log of a real node in a headless Chromium. */
import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { connectApp } from "@khonsu/app/client";
import { date, decimal, optional, rowType } from "@khonsu/core";
import { launchBrowser } from "@khonsu/properties/browser";
import { connectCluster } from "@khonsu/transport-connect";
import { Int64, tableFromArrays, Utf8 } from "apache-arrow";
import type { Page } from "puppeteer-core";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { freePorts } from "../../src/launcher/free-ports.ts";
import { ServerProcess } from "../../src/launcher/server-process.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { USERS, userToken, writeUserKey } from "../app/users.ts";
import type app from "../model/installed/jobs-app.ts";
import { testPath } from "../run-khonsu.ts";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const PATIENTLY = { timeout: 60_000 };
const [WRITER, READER] = ["w".repeat(20), "r".repeat(20)];
const MARKUP = `<img src="/page/icon.svg" class="stored"> & "quotes"`;
const NAME = `notes?a=1&b#<i class="stored">`;
const Note = rowType(
  { id: new Int64(), [MARKUP]: optional(new Utf8()), at: date(), price: decimal(6, 2) },
  { key: "id", indexes: { byTime: { on: ["at"] } } },
);

const { browser, reason } = await launchBrowser();
if (browser === undefined) process.stderr.write(`The pages with data are not tested: ${reason}\n`);
const directory = new TemporaryDirectory("khonsu-data-page-");
const address = `127.0.0.1:${(await freePorts(1))[0]}`;
const module = join(directory.path, "app.mjs");
const file = join(directory.path, "node.json");
const node = new ServerProcess([process.execPath, testPath("../bin/khonsu.mjs"), "serve", "--config", file]);
const api = connectApp<typeof app>({ addresses: [address], token: await userToken("ann") });

beforeAll(async () => {
  const tokens = [
    { name: "writer", token: WRITER },
    { name: "reader", token: READER, readOnly: true },
  ];
  writeFileSync(join(directory.path, "tokens.json"), JSON.stringify({ tokens }));
  writeFileSync(
    module,
    `export { default } from ${JSON.stringify(testPath("model/installed/jobs-app.ts"))};`,
  );
  const config = {
    ...{ node: 1, cluster: "data", data: "data", bootstrap: [{ node: 1, address }], pages: "clients" },
    ...{ tokens: "tokens.json", secret: "s".repeat(20), app: { module, blockingMs: 1000 } },
    users: { ...USERS, keyFile: writeUserKey(directory.path) },
  };
  writeFileSync(file, JSON.stringify(config));
  expect(await node.start(address), node.log).toBe(true);
  await api.version();
  await using client = await connectCluster({ addresses: [address], token: WRITER });
  await client.transact(async (tx) => {
    await tx.defineTable(NAME, Note);
    for (let i = 0; i < 120; i++) {
      const text = [MARKUP, null, "x".repeat(5000)][i] ?? null;
      tx.table(NAME, Note).upsert({
        id: BigInt(i),
        [MARKUP]: text,
        at: new Date(-1000 * (i >> 2)),
        price: "9.50",
      });
    }
    tx.write("plain", tableFromArrays({ n: Int32Array.from({ length: 60 }, (_, i) => i % 7) }));
  });
}, 120_000);

afterAll(async () => {
  api.close();
  await Promise.all([browser?.close(), node.end("SIGKILL")]);
  directory[Symbol.dispose]();
});

/** The test fails if stored text becomes an element, or if the page is not accessible at its end. */
async function open(path: string): Promise<Page> {
  const page = await browser!.newPage();
  const errors: string[] = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  await page.authenticate({ username: "any", password: READER });
  await page.goto(`http://${address}${path}`);
  await page.waitForSelector("h1");
  onTestFinished(async () => {
    await page.evaluate(AXE);
    const violations = await page.evaluate("axe.run().then((all) => all.violations.map(({ id }) => id))");
    expect([await page.$$(".stored:not(table)"), errors, violations]).toEqual([[], [], []]);
    await page.close();
  });
  return page;
}

async function follow(page: Page, selector: string, text = ""): Promise<void> {
  const click = page.$$eval(
    selector,
    (all, text) =>
      void setTimeout(() => (all.find((each) => each.textContent!.includes(text)) as HTMLElement).click()),
    text,
  );
  await Promise.all([page.waitForNavigation(), click]);
  await page.waitForSelector("h1");
  expect(await page.$$(".stored:not(table)")).toEqual([]);
}

const cells = (page: Page) =>
  page.$$eval("tbody tr", (rows) =>
    rows.map((row) => [...row.children].map((cell) => cell.textContent!.trim())),
  );
const firstColumn = async (page: Page) => (await cells(page)).map(([first]) => Number(first));
const get = (path: string, token?: string) =>
  fetch(`http://${address}/data/${path}`, {
    headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
  });

test.skipIf(browser === undefined)(
  "a table is paged by its key or an index, and its text stays text",
  async () => {
    const page = await open("/");
    await page.waitForSelector("table.stored a");
    await follow(page, "table.stored a", NAME);
    expect(await page.$eval("h1", ({ textContent }) => textContent)).toBe(NAME);
    expect(await page.$eval("thead", ({ textContent }) => textContent)).toContain(MARKUP);
    expect((await cells(page)).slice(0, 3)).toEqual([
      ["0", MARKUP, "1970-01-01T00:00:00", "9.50"],
      ["1", "null", "1970-01-01T00:00:00", "9.50"],
      ["2", `${"x".repeat(1000)}…`, "1970-01-01T00:00:00", "9.50"],
    ]);
    const all = async () => {
      const ids = await firstColumn(page);
      while ((await page.$("a[rel=next]")) !== null) {
        await follow(page, "a[rel=next]");
        ids.push(...(await firstColumn(page)));
      }
      return ids;
    };
    const ids = Array.from({ length: 120 }, (_, i) => i);
    expect(await all()).toEqual(ids);
    await follow(page, "nav a", "byTime");
    const byTime = ids.toSorted((a, b) => (b >> 2) - (a >> 2) || a - b);
    expect(await all()).toEqual(byTime);
    await page.type("input[name=from]", "1969-12-31T23:59:55");
    await page.click("input[name=reverse]");
    await follow(page, "form button");
    expect(await all()).toEqual(byTime.filter((id) => id >= 20).reverse());

    await follow(page, "nav a", "Tables");
    expect((await cells(page)).map(([name]) => name)).toContain(NAME);
    await page.type("input[name=table]", "plain");
    await follow(page, "form button", "Open");
    expect(await all()).toEqual(ids.slice(0, 60).map((i) => i % 7));
    await page.goto(`http://${address}/data/?${new URLSearchParams({ view: "rows", table: MARKUP })}`);
    expect(await (await page.waitForSelector("[role=alert]"))!.evaluate((p) => p.textContent)).toContain(
      "no key",
    );
  },
);

test.skipIf(browser === undefined)(
  "the jobs are counted by function, and a failed one shows its error",
  async () => {
    await api.later({ name: "tomorrow", afterMs: 86_400_000 + 7_000_000 });
    await api.later({ name: MARKUP, afterMs: 0 });
    await expect
      .poll(async () => await (await get("jobs.json", READER)).text(), PATIENTLY)
      .toContain('"failed":1');
    const page = await open("/data/?view=jobs");
    expect((await cells(page))[0]).toEqual(["expire", "counts", "1", "0", "1", "in 1 d 1 h", "–"]);
    await follow(page, "[data-label=Failed] a");
    expect((await cells(page))[0]).toContain(`REFUSED: ${MARKUP}`);
  },
);

test.skipIf(browser === undefined)(
  "the log has failures and lines by function, and a refused deployment",
  async () => {
    const shown = Promise.withResolvers();
    onTestFinished(api.version.subscribe(undefined, shown.resolve));
    await Promise.all([shown.promise, api.print(MARKUP)]);
    const { data } = await api.fail({ message: MARKUP, secret: "4111-1111" }).catch((error) => error);
    writeFileSync(module, `throw new Error(${JSON.stringify(MARKUP)});`);
    node.signal("SIGUSR2");
    await expect.poll(() => node.log, PATIENTLY).toContain("was not reloaded");
    const page = await open("/");
    const runs = () =>
      page.$$eval("[data-label='Subscription runs']", (all) => all.map((each) => each.textContent));
    await expect.poll(runs, PATIENTLY).toContain("1");
    await follow(page, "table.functions a", "print");
    expect((await cells(page)).map((row) => row.slice(1))).toEqual([["log", "print", "ann", "–", MARKUP]]);
    expect(await page.$eval(".refusal", ({ textContent }) => textContent)).toContain(MARKUP);
    await follow(page, "nav a", "Log");
    expect((await cells(page))[0]!.slice(1)).toEqual([
      "failure",
      "fail",
      "ann",
      data.id,
      expect.stringContaining(MARKUP),
    ]);
    expect(await page.content()).not.toContain("4111-1111");
  },
);

test("bad parameters are refused with a reason", async () => {
  const statusOf = async (parameters: string) => {
    const response = await get(`rows.json?table=${encodeURIComponent(NAME)}&${parameters}`, READER);
    return [response.status, ((await response.json()) as { code: string }).code];
  };
  const invalid = [400, "KHONSU_INVALID_OPTION"];
  expect(await Promise.all(["index=none", "from=x", "from=1&from=2", "after=x"].map(statusOf))).toEqual([
    ...[invalid, invalid, invalid],
    [400, "KHONSU_INVALID_RANGE"],
  ]);
  expect((await get("rows.json?table=plain&after=-1", READER)).status).toBe(400);
});

test("a stuck job or action is ended, and runs no second time at once", async () => {
  await api.later({ name: "stuck", afterMs: 0 });
  await api.pay({ name: "stuck", service: "" });
  await expect.poll(() => api.counts(), PATIENTLY).toMatchObject({ "stuck KHONSU_TIMEOUT": 1 });
  const { lines } = (await (await get("log.json", READER)).json()) as {
    lines: { function: string; text: string }[];
  };
  const ended = lines.filter(({ text }) => text.startsWith("stuck code")).map((line) => line.function);
  expect(ended.sort()).toEqual(["charge", "expire"]);
});

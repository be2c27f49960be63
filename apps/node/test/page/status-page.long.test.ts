/// <reference lib="dom" />
/// <reference lib="dom.iterable" />
/**
 * The status page in a headless Chromium shows the node's current report, says if there is none, and is
 * accessible.
 */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { launchBrowser } from "@khonsu/properties/browser";
import type { Browser, Page } from "puppeteer-core";
import { afterAll, beforeAll, expect, type TestContext, test } from "vitest";
import { freePorts } from "../../src/launcher/free-ports.ts";
import { statusPage } from "../../src/page/serve-page.ts";
import type { ClusterReport } from "../../src/report/cluster-report.ts";
import { startNode } from "../../src/server/start-node.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { type PageServer, servePage } from "./page-server.ts";
import { sampleReport } from "./sample-report.ts";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

let browser: Browser | undefined;
let reason: string | undefined;
let server: PageServer;
let report: () => ClusterReport | undefined = () => undefined;

beforeAll(async () => {
  ({ browser, reason } = await launchBrowser());
  if (reason !== undefined) process.stderr.write(`The status page is not tested: ${reason}\n`);
  server = await servePage(() => report());
});
afterAll(async () => {
  await browser?.close();
  await server[Symbol.asyncDispose]();
});

interface Opened extends AsyncDisposable {
  readonly page: Page;
  /** The errors in the page, and its requests to hosts other than the node. */
  readonly complaints: string[];
}

async function open(
  context: TestContext,
  how: { width?: number; scheme?: "light" | "dark" } = {},
): Promise<Opened> {
  if (browser === undefined) return context.skip(reason);
  const page = await browser.newPage();
  const complaints: string[] = [];
  page.on("pageerror", (error) => complaints.push(String(error)));
  page.on("console", (message) => {
    if (message.type() === "error" && !message.text().includes("503")) complaints.push(message.text());
  });
  page.on("request", (request) => {
    if (!request.url().startsWith(server.url)) complaints.push(request.url());
  });
  await page.setViewport({ width: how.width ?? 1280, height: 900 });
  await page.emulateMediaFeatures([{ name: "prefers-color-scheme", value: how.scheme ?? "light" }]);
  await page.goto(server.url);
  return { page, complaints, [Symbol.asyncDispose]: () => page.close() };
}

/** The text of an element once it contains `text`. */
async function waitForText(page: Page, selector: string, text: string): Promise<void> {
  await page.waitForFunction(
    (selector, text) => document.querySelector(selector)?.textContent?.includes(text) === true,
    { polling: 50 },
    selector,
    text,
  );
}

test("shows the cluster, and loads nothing from other hosts", async (context) => {
  report = () => sampleReport(300);
  await using opened = await open(context);
  const { page, complaints } = opened;
  await waitForText(page, "h1", "flights-eu");
  expect(await page.title()).toBe("flights-eu · node 1");
  const found = await page.evaluate(() => ({
    arcs: document.querySelectorAll(".ring .arc").length,
    nodes: [...document.querySelectorAll(".nodes tbody tr")].map((row) => row.textContent),
    functions: [...document.querySelectorAll(".functions tbody tr > *")].map((cell) => cell.textContent),
    versions: [...document.querySelectorAll(".legend code")].map((code) => code.textContent),
    shards: document.querySelectorAll(".shards tbody tr").length,
    conflicts: [...document.querySelectorAll(".bars .what")].map((what) => what.textContent),
    tiles: Object.fromEntries(
      [...document.querySelectorAll(".tile")].map((tile) => [
        tile.querySelector("dt")?.textContent,
        tile.querySelector("dd")?.textContent,
      ]),
    ),
    ring: document.querySelector(".ring svg")?.getAttribute("aria-label"),
    verdict: document.querySelector(".verdict")?.textContent,
    curve: document.querySelector(".chart .line")?.getAttribute("d")?.split("L").length,
  }));
  expect(found).toMatchObject({
    arcs: 16,
    shards: 16,
    functions: ["book", "3,600", "28/s", "120", "10", "2 ms", "2 ms", "0"],
    versions: ["3f9c01d2", "3f9c01d2", "3f9c01d2", "77ab5e10"],
    conflicts: ["Write–write conflict", "Read–write conflict", "Key held by a prepared transaction"],
    tiles: {
      Commits: expect.stringMatching(/^\d,\d{3}\/s$/),
      "In doubt": "0",
      Lag: "0",
      "Synced write": "820 µs",
      Memory: "1.4 GiB",
      "Disk free": "61 GiB",
    },
    ring: "Ring: 16 shards on 4 nodes.",
    verdict: expect.stringMatching(/All 4 nodes are healthy\.\s+Any one node may fail\./),
    // The first response contains the last two minutes, so a page that is reloaded continues its charts.
    curve: 60,
  });
  expect(found.nodes[1]).toMatch(/ready[\s\S]*1\.4 GiB\s*18 %\s*3\.2 GiB\s*61 GiB free/);
  expect(complaints).toEqual([]);
});

test("is live until it is paused", async (context) => {
  let second = 300;
  report = () => sampleReport(second);
  await using opened = await open(context);
  const { page } = opened;
  await waitForText(page, "header p", "up 5 min 0 s");
  second = 302;
  await waitForText(page, "header p", "up 5 min 2 s");
  await page.focus("button.pill");
  await page.keyboard.press("Space");
  await waitForText(page, "button.pill", "paused");
  await page.keyboard.press("Space");
  await waitForText(page, "button.pill", "live");
});

test("names a node that dies, and announces it to screen readers", async (context) => {
  report = () => sampleReport(300);
  await using opened = await open(context);
  const { page } = opened;
  await waitForText(page, "header .standing", "healthy");
  report = () => sampleReport(301, { silent: [3] });
  await waitForText(page, "header .standing", "degraded");
  await waitForText(page, "#announcer", "Node 3 is missing: all data can be read and written.");
  await waitForText(page, ".verdict", "No further node may fail");
  const rows = await page.$$eval(".nodes tbody tr", (rows) => rows.map((row) => row.textContent));
  expect(rows[2]).toContain("unreachable");
  expect(await page.title()).toMatch(/^⚠ /);
});

test("reports that the node does not respond, and resumes when it does", async (context) => {
  report = () => sampleReport(300);
  await using opened = await open(context);
  const { page, complaints } = opened;
  await waitForText(page, "h1", "flights-eu");
  report = () => undefined;
  await waitForText(page, ".banner", "The node does not answer: it answered 503");
  expect(await page.$eval("#announcer", (line) => line.textContent)).toContain("does not answer");
  expect(await page.$eval("h1", (title) => title.textContent)).toBe("flights-eu");
  expect(await page.$eval("header .standing", (state) => state.textContent)).toContain("unreachable");
  expect(await page.$eval("#app", (app) => app.textContent)).not.toMatch(/healthy|\bwell\b|\bready\b/);
  expect(await page.title()).toMatch(/^⚠ /);
  report = () => sampleReport(310);
  await waitForText(page, "header p", "up 5 min 10 s");
  expect(await page.$(".banner[role=alert]")).toBeNull();
  await waitForText(page, "#announcer", "answers again");
  expect(complaints).toEqual([]);
});

test("a page that never got a response shows the reason", async (context) => {
  report = () => undefined;
  await using opened = await open(context);
  await waitForText(opened.page, ".waiting", "The node does not answer: it answered 503");
});

test("lists the largest tables with their rows and size, and shows their names as text", async (context) => {
  const name = "<img src=x onerror=alert(1)>";
  const tables = [{ name, shard: 1, rows: 1234, bytes: 2048, primaryKey: ["a", "b"], indexes: ["byC"] }];
  report = () => ({ ...sampleReport(300), tables });
  await using opened = await open(context);
  await opened.page.waitForSelector("table.stored");
  const cells = await opened.page.$$eval("table.stored tbody tr > *", (all) =>
    all.map((each) => each.textContent),
  );
  expect(cells).toEqual([name, "1,234", expect.stringMatching(/^2.*KiB$/), "a, b", "byC", "1"]);
  expect(opened.complaints).toEqual([]);
});

test("lists the partitions of each table, and those that no node has reported", async (context) => {
  const partitions = [0, 1, 3].map((number) => ({
    table: "<b>sales",
    number,
    count: 4,
    isCopy: false,
    shard: number,
    rows: 1000 + number,
    bytes: 2048,
  }));
  const tables = [
    { name: "<b>sales", shard: 0, partitions: 4, rows: 3004, bytes: 6144, primaryKey: ["a"], indexes: [] },
  ];
  report = () => ({ ...sampleReport(300), tables, partitions });
  await using opened = await open(context);
  await (await opened.page.waitForSelector("details.partitions summary"))!.click();
  await waitForText(
    opened.page,
    "details.partitions summary",
    "<b>sales 4 partitions in 3 shards 1 not reported",
  );
  const rows = await opened.page.$$eval("details.partitions tbody tr", (all) =>
    all.map((row) => [...row.querySelectorAll("td")].slice(0, 2).map((each) => each.textContent)),
  );
  expect(rows).toEqual([
    ["0", "1,000"],
    ["1", "1,001"],
    ["not reported", "–"],
    ["3", "1,003"],
  ]);
  expect(opened.complaints).toEqual([]);
});

test("shows only shards with problems on request, and renders strings from nodes and users as text", async (context) => {
  const markup = "<img src=x onerror=alert(1)>";
  report = () =>
    sampleReport(300, {
      change: (status) => ({
        ...status,
        ready: false,
        problems: [`<b>${status.node}</b>`],
        members: status.members.map((member) => ({ ...member, zone: markup })),
        shards: status.shards.map((shard) => {
          if (shard.shard === 0)
            return {
              ...shard,
              leader: null,
              here: shard.here && { ...shard.here, role: "candidate" as const },
            };
          if (shard.shard === 2 && status.node === 3)
            return { ...shard, here: { ...shard.here!, role: "fenced" as const, fencedBecause: markup } };
          return shard;
        }),
      }),
    });
  await using opened = await open(context);
  const { page, complaints } = opened;
  await waitForText(page, ".verdict", "Node 1 is not ready: <b>1</b>.");
  await waitForText(page, "table.nodes", markup);
  expect(await page.$eval(".ring svg", (svg) => svg.getAttribute("aria-label"))).toContain(
    "2 without a leader",
  );
  await page.click("input[type=checkbox]");
  await page.waitForFunction(() => document.querySelectorAll(".shards tbody tr").length === 2, {
    polling: 50,
  });
  expect(await page.$eval(".shards tbody", (body) => body.textContent)).toContain(`fenced on 3: ${markup}`);
  expect(await page.$("#app img:not([src='/page/icon.svg'])")).toBeNull();
  expect(complaints).toEqual([]);
});

test("a cluster without transactions, replicas or conflicts is shown too", async (context) => {
  const whole = sampleReport(1);
  const nothing = { committed: 0, readOnly: 0, committedPerSecond: 0, refused: {}, latencyMs: null };
  report = () => ({ ...whole, clockAheadMs: null, transactions: nothing, history: [], shards: [] });
  await using opened = await open(context);
  await waitForText(opened.page, ".empty", "Every shard is healthy");
  await waitForText(opened.page, ".card:last-of-type .empty", "No attempt has been refused");
  expect(opened.complaints).toEqual([]);
});

test("a running node serves it, and reports which of its files have not changed", async (context) => {
  const [port] = await freePorts(1);
  const data = new TemporaryDirectory("khonsu-page-");
  const address = `127.0.0.1:${port}`;
  const node = await startNode(
    {
      node: 1,
      cluster: "paged",
      data: data.path,
      bootstrap: [{ node: 1, address }],
      listen: { port: port! },
      log: { level: "error" },
    },
    { pages: [statusPage()] },
  );
  try {
    await node.ready();
    const response = await fetch(`http://${address}/page/main.js`);
    expect([response.status, response.headers.get("content-security-policy")]).toEqual([
      200,
      expect.stringContaining("default-src 'none'"),
    ]);
    const etag = response.headers.get("etag")!;
    const again = await fetch(`http://${address}/page/main.js`, { headers: { "if-none-match": etag } });
    expect([again.status, await again.text()]).toEqual([304, ""]);
    expect((await fetch(`http://${address}/page/../package.json`)).status).toBe(404);
    if (browser === undefined) return context.skip(reason);
    const page = await browser.newPage();
    await page.goto(`http://${address}/`);
    await waitForText(page, "h1", "paged");
    await waitForText(page, "header .standing", "healthy");
    expect(await page.$$eval(".shards tbody tr", (rows) => rows.length)).toBe(1);
    await page.close();
  } finally {
    await node.stop();
    data[Symbol.dispose]();
  }
});

test("nothing overflows the viewport, on a phone or a desktop", async (context) => {
  report = () => sampleReport(300, { silent: [3] });
  await using opened = await open(context, { width: 320 });
  const { page } = opened;
  await waitForText(page, "h1", "flights-eu");
  for (const width of [320, 390, 768, 961, 1440]) {
    await page.setViewport({ width, height: 900 });
    const found = await page.evaluate(() => ({
      page: document.documentElement.scrollWidth,
      tables: [...document.querySelectorAll(".scroll")].map((table) => table.scrollWidth - table.clientWidth),
    }));
    expect(found).toEqual({ page: width, tables: [0, 0, 0] });
  }
});

test.each([
  [390, "light"],
  [1280, "dark"],
] as const)("at a width of %i, %s, axe finds no violations", async (width, scheme, ...rest) => {
  const context = rest.at(-1) as unknown as TestContext;
  report = () => sampleReport(300, { silent: [3] });
  await using opened = await open(context, { width, scheme });
  const { page } = opened;
  await waitForText(page, "h1", "flights-eu");
  await page.evaluate(AXE);
  const violations = await page.evaluate(async () => {
    const { axe } = globalThis as unknown as {
      axe: { run(): Promise<{ violations: { id: string; nodes: { html: string }[] }[] }> };
    };
    return (await axe.run()).violations.map(
      ({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(" ")}`,
    );
  });
  expect(violations).toEqual([]);
});

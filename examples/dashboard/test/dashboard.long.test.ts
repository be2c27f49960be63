/** The dashboard in a headless Chromium, on both kinds of store. */
/// <reference lib="dom" />
import { mkdtemp, rm } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RunningNode, startNode } from "@khonsu/node";
import { launchBrowser } from "@khonsu/properties/browser";
import type { Page } from "puppeteer-core";
import { afterAll, describe, expect, test } from "vitest";
import { dashboardPage } from "../src/dashboard-page.ts";

const { browser, reason } = await launchBrowser();
if (browser === undefined) process.stderr.write(`The dashboard is not tested: ${reason}\n`);
const data = await mkdtemp(join(tmpdir(), "khonsu-dashboard-"));
const pages = [await dashboardPage()];
const port = await new Promise<number>((resolve) => {
  const server = createServer().listen(0, "127.0.0.1", () => {
    const { port } = server.address() as AddressInfo;
    server.close(() => resolve(port));
  });
});
const errors: string[] = [];
let node = await start();
afterAll(async () => {
  await browser?.close();
  await node.stop();
  await rm(data, { recursive: true });
});

async function start(): Promise<RunningNode> {
  const bootstrap = [{ node: 1, address: `127.0.0.1:${port}` }];
  const config = {
    node: 1,
    cluster: "dashboard",
    data,
    bootstrap,
    listen: { port },
    log: { level: "error" },
  } as const;
  const started = await startNode(config, { pages });
  await started.ready();
  return started;
}

async function open(store: "local" | "node"): Promise<Page> {
  const page = await browser!.newPage();
  page.on("pageerror", (error) => errors.push(String(error)));
  await page.goto(`http://127.0.0.1:${port}/dashboard?store=${store}`);
  return page;
}

async function shows(page: Page, ...texts: string[]): Promise<void> {
  // biome-ignore lint/performance/useDomNodeTextContent: it separates the cells of a row
  const shown = () => page.$eval("body", (body) => body.innerText.replace(/\s+/g, " "));
  for (const text of texts) await expect.poll(shown, { timeout: 60_000 }).toContain(text);
}

const press = (page: Page, selector: string) =>
  page.$eval(selector, (button) => (button as HTMLButtonElement).click());
const postpone = (page: Page) => press(page, '[aria-label="Postpone KH1005"]');
const DELAY = 22;
const flight = (postponements: number) => `KH1005 FRA ${DELAY + 15 * postponements} min`;

describe.skipIf(browser === undefined)("the dashboard", () => {
  test("keeps a local store across a reload, and hands it to a second tab", async () => {
    const first = await open("local");
    await shows(first, flight(0));
    await postpone(first);
    await shows(first, flight(1));
    await first.reload();
    await shows(first, flight(1));
    const second = await open("local");
    await shows(second, "Another tab has this store open");
    await postpone(first);
    await shows(first, flight(2));
    await first.close();
    await shows(second, flight(2));

    await press(second, ".pager button:last-child");
    await shows(second, "Page 2", "KH1050");
    await second.select("select", "CDG");
    await shows(second, "From CDG", "Page 1", "KH1001");
    for (const width of [390, 1440]) {
      await second.setViewport({ width, height: 900 });
      expect(await second.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width);
    }
    await second.close();
    expect(errors).toEqual([]);
  });

  test("shows the commits of another tab on a node, and survives a restart of the node", async () => {
    const tabs = [await open("node"), await open("node")] as const;
    const allShow = (...texts: string[]) => Promise.all(tabs.map((tab) => shows(tab, ...texts)));
    const bars = () => tabs[1].$$eval(".bar", (all) => all.map(({ textContent }) => Number(textContent)));
    await allShow(flight(0), "of 1,000 are late");
    const before = await bars();
    await postpone(tabs[0]);
    await allShow(flight(1));
    const moved = async () => (await bars()).map((count, i) => count - before[i]!);
    await expect.poll(moved, { timeout: 60_000 }).toEqual([0, -1, 1, 0, 0, 0]);

    await node.stop();
    await allShow("Reconnecting", flight(1));
    node = await start();
    await allShow("Live");
    await postpone(tabs[1]);
    await allShow(flight(2));
    await tabs[0].reload();
    await allShow(flight(2));
    expect(errors).toEqual([]);
  });
});

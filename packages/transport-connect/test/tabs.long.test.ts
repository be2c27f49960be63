/** CL-13: pages in a headless Chromium against a node without TLS. */
import { join } from "node:path";
import { launchBrowser, serveProgram } from "@khonsu/properties/browser";
import type { Page } from "puppeteer-core";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { MemoryCluster } from "./helpers/memory-cluster.ts";

declare const program: typeof import("./helpers/tab-program.ts");

const { browser, reason } = await launchBrowser();
if (browser === undefined) process.stderr.write(`Tabs are not tested: ${reason}\n`);
const served = await serveProgram(join(import.meta.dirname, "helpers/tab-program.ts"), { minify: true });
afterAll(async () => {
  await browser?.close();
  await served.close();
});

async function newTab(): Promise<Page> {
  const page = await browser!.newPage();
  await page.goto(served.origin);
  return page;
}

async function nodeFor(origins: readonly string[]): Promise<MemoryCluster> {
  const cluster = await MemoryCluster.open({ shards: 1, routes: { origins } });
  onTestFinished(() => cluster.close());
  return cluster;
}

describe.skipIf(browser === undefined)("in a browser", () => {
  test("twelve tabs with live queries hold no HTTP connection, and each sees the commits of all", async () => {
    const [address] = (await nodeFor([served.origin])).addresses;
    const tabs: Page[] = [];
    const openRequests = new Set<unknown>();
    for (let i = 0; i < 12; i++) {
      const tab = await newTab();
      tab.on("request", (request) => openRequests.add(request));
      for (const end of ["response", "requestfailed"] as const)
        tab.on(end, (event) => openRequests.delete("request" in event ? event.request() : event));
      expect(await tab.evaluate((address) => program.start(address), address!)).toBe("ok");
      await expect.poll(() => openRequests.size, { timeout: 5000 }).toBe(0);
      tabs.push(tab);
    }
    await Promise.all(tabs.map((tab) => tab.evaluate(() => program.increment())));
    for (const tab of tabs) await tab.waitForFunction(() => program.shown === 12, { polling: 50 });
    for (const tab of tabs) await tab.close();
  });

  test("the error names browserOrigins for an origin that is not allowed, but not for a stopped node", async () => {
    const cluster = await nodeFor(["https://app.example"]);
    const tab = await newTab();
    const start = () => tab.evaluate((address) => program.start(address), cluster.addresses[0]!);
    expect(await start()).toMatch(
      new RegExp(`^KHONSU_PERMISSION_DENIED: .*"${served.origin}".*browserOrigins`),
    );
    await cluster.cutOff(1);
    expect(await start()).toMatch(/^KHONSU_UNAVAILABLE: (?!.*browserOrigins)/);
  });
});

/**
 * Two pages in a headless Chromium are connected to two of three nodes. Each shows what the other writes, and
 * no vote is lost when both vote at the same time. Both continue when the node that served a page stops.
 */
/// <reference lib="dom" />
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RunningNode, startNode } from "@khonsu/node";
import { launchBrowser } from "@khonsu/properties/browser";
import { howMany } from "@khonsu/properties/how-many";
import type { Browser, Page } from "puppeteer-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { boardPage } from "../src/board-page.ts";

let browser: Browser | undefined;
let reason: string | undefined;
let nodes: RunningNode[] = [];
let directory: string;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "khonsu-board-"));
  ({ browser, reason } = await launchBrowser());
  if (browser !== undefined) nodes = await startNodes();
});
afterAll(async () => {
  await browser?.close();
  await Promise.all(nodes.map((node) => node.stop()));
  await rm(directory, { recursive: true });
});

async function startNodes(): Promise<RunningNode[]> {
  const ports = await Promise.all([1, 2, 3].map(freePort));
  const bootstrap = ports.map((port, i) => ({ node: i + 1, address: `127.0.0.1:${port}` }));
  const pages = [await boardPage()];
  const started = await Promise.all(
    bootstrap.map(({ node }, i) =>
      startNode(
        {
          node,
          cluster: "board",
          data: join(directory, `${node}`),
          bootstrap,
          listen: { port: ports[i]! },
          log: { level: "error" },
          // A page continues with a node other than the one that served it. That node has another origin.
          browserOrigins: bootstrap.map(({ address }) => `http://${address}`),
        },
        { pages },
      ),
    ),
  );
  await Promise.all(started.map((node) => node.ready()));
  return started;
}

function freePort(): Promise<number> {
  return new Promise((resolve) => {
    const server = createServer().listen(0, "127.0.0.1", () => {
      const { port } = server.address() as { port: number };
      server.close(() => resolve(port));
    });
  });
}

async function open(node: RunningNode): Promise<{ page: Page; errors: string[] }> {
  const page = await browser!.newPage();
  const errors: string[] = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  await page.goto(`http://${node.address}/board`);
  return { page, errors };
}

/** Waits until the page shows these proposals, each given as "name votes". */
async function shows(page: Page, ...proposals: string[]): Promise<void> {
  const isThere = (wanted: string) =>
    [...document.querySelectorAll("li")]
      .map((row) => `${row.querySelector("span")?.textContent} ${row.querySelector("button")?.textContent}`)
      .join() === wanted;
  await page.waitForFunction(isThere, { polling: 50, timeout: 60_000 }, proposals.join());
}

async function propose(page: Page, name: string): Promise<void> {
  await page.type("input", name);
  await page.keyboard.press("Enter");
}

const press = (page: Page, label: string) =>
  page.$eval(`[aria-label="${label}"]`, (button) => (button as HTMLButtonElement).click());
const vote = (page: Page, name: string) => press(page, `Vote for ${name}`);

test("pages of two nodes read, write and watch, lose no vote, and outlive a node", async (context) => {
  if (browser === undefined) return context.skip(reason);
  const first = await open(nodes[0]!);
  const second = await open(nodes[1]!);
  await propose(first.page, "Cats");
  await shows(second.page, "Cats 0");
  await propose(second.page, "Dogs <b>");
  for (const { page } of [first, second]) await shows(page, "Cats 0", "Dogs <b> 0");

  const votes = howMany(4, 15);
  const many = async (page: Page) => {
    for (let i = 0; i < votes; i++) await vote(page, "Cats");
  };
  await Promise.all([many(first.page), many(second.page)]);
  for (const { page } of [first, second]) await shows(page, `Cats ${2 * votes}`, "Dogs <b> 0");

  await nodes.shift()!.stop();
  await vote(first.page, "Dogs <b>");
  for (const { page } of [first, second]) await shows(page, `Cats ${2 * votes}`, "Dogs <b> 1");
  await press(second.page, "Withdraw Cats");
  for (const { page } of [first, second]) await shows(page, "Dogs <b> 1");
  expect([...first.errors, ...second.errors]).toEqual([]);
});

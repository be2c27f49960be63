/** The example outside the checkout, with the packed packages, and two users in a headless Chromium. */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { launchBrowser } from "@khonsu/properties/browser";
import { installedProject } from "@khonsu/properties/installed-project";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { book, owns, press, shows, signIn } from "./page.ts";
import { runMain } from "./run-main.ts";

const { browser, reason } = await launchBrowser();
if (browser === undefined) process.stdout.write(`SKIPPED: the installed tickets example, since ${reason}\n`);
afterAll(() => browser?.close());

/** The second version has a new column, a new migration and a new rule. */
const CHANGES = [
  ["import { createdAt, ", "import { createdAt, optional, "],
  ["left: new Int32() }", "left: new Int32(), hall: optional(new Utf8()) }"],
  ["TICKETS_PER_SHOW = 4", "TICKETS_PER_SHOW = 2"],
  [
    "\n  ],\n});",
    `\n{ name: "opera", run: ({ tables }) => tables.shows.insert({ name: "Opera", left: 5, hall: "A" }) }],});`,
  ],
] as const;

/** Saves it, which the node watches for. */
function redeploy(path: string): void {
  const first = readFileSync(path, "utf8");
  onTestFinished(() => writeFileSync(path, first));
  for (const [old] of CHANGES) expect(first).toContain(old);
  writeFileSync(
    path,
    CHANGES.reduce((source, [old, changed]) => source.replace(old, changed), first),
  );
}

test.skipIf(browser === undefined)("two users are served through a redeployment and a kill -9", async () => {
  const project = installedProject();
  const DATA = mkdtempSync(join(project, "data-"));
  const { webPort, nodePort, end } = await runMain(project, { DATA, PORT: "0", NODE_PORT: "0" });
  const errors: string[] = [];
  const open = (name: string) => signIn(browser!, `http://127.0.0.1:${webPort}`, name, errors);
  const [ann, bob] = [await open("ann"), await open("bob")];
  await book(ann, "Recital");
  await shows(bob, "Recital sold out");
  for (const left of [99, 98]) {
    await book(bob, "Gala");
    await shows(ann, `Gala ${left} left`);
  }

  redeploy(join(project, "src/app.ts"));
  for (const page of [ann, bob]) await shows(page, "Opera 5 left");
  await book(ann, "Opera");
  await shows(bob, "Opera 4 left");
  await owns(ann, "Opera", "Recital");
  await press(ann, '[aria-label="Pay Opera"]');

  await shows(ann, ", pa");
  await end("SIGKILL");
  for (const page of [ann, bob]) await shows(page, "Reconnecting");
  // The pages resend these until the node is back.
  await press(ann, '[aria-label="Cancel Recital"]');
  await book(bob, "Opera");
  await runMain(project, { DATA, PORT: webPort, NODE_PORT: nodePort });
  await shows(bob, "Recital 1 left");
  await shows(ann, "Opera 3 left");
  await owns(ann, "Opera");
  await shows(ann, ", paid");
  await owns(bob, "Opera", "Gala", "Gala");
  await book(bob, "Gala");
  await shows(bob, "at most 2 tickets");
  for (const page of [ann, bob]) await shows(page, "Gala 98 left");
  expect(errors).toEqual([]);
  const loaded = await ann.evaluate(() => performance.getEntriesByType("resource").map(({ name }) => name));
  expect(loaded.join()).toContain("main.js");
  expect(loaded.join(), "no value of this app needs Arrow").not.toContain("codec");
});

/** Two users book tickets in a headless Chromium. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { launchBrowser } from "@khonsu/properties/browser";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { freePort } from "../src/free-port.ts";
import { start } from "../src/start.ts";
import { book, owns, press, shows, signIn } from "./page.ts";

const { browser, reason } = await launchBrowser();
if (browser === undefined) process.stderr.write(`The ticket page is not tested: ${reason}\n`);
const directory = await mkdtemp(join(tmpdir(), "khonsu-tickets-"));
const [webPort, nodePort] = await Promise.all([freePort(0), freePort(0)]);
let started = await start(directory, webPort, nodePort);
const errors: string[] = [];
afterAll(async () => {
  await browser?.close();
  await started.stop();
  await rm(directory, { recursive: true });
});

const open = (name: string) => signIn(browser!, started.origin, name, errors);

test.skipIf(browser === undefined)(
  "two users see each other's bookings, and only their own tickets",
  async () => {
    const [ann, bob] = [await open("ann"), await open("bob")];
    await book(ann, "Recital");
    await shows(bob, "Recital sold out");
    await owns(ann, "Recital");

    for (const left of [99, 98, 97, 96]) {
      await book(bob, "Gala");
      await shows(ann, `Gala ${left} left`);
    }
    await owns(bob, "Gala", "Gala", "Gala");
    await press(bob, '[aria-label="Show older tickets"]');
    await owns(bob, "Gala", "Gala", "Gala", "Gala");
    await book(bob, "Gala");
    await shows(bob, "at most 4 tickets");
    await shows(bob, "Gala 96 left");

    // The pages reconnect, the migrations do not run again, and the tokens still count.
    await started.stop();
    await shows(ann, "Reconnecting");
    started = await start(directory, webPort, nodePort);
    await press(ann, '[aria-label="Cancel Recital"]');
    await shows(bob, "Recital 1 left");
    await book(bob, "Recital");
    await owns(bob, "Recital", "Gala", "Gala", "Gala", "Gala");
    await owns(ann);
    expect(errors).toEqual([]);
  },
);

test.skipIf(browser === undefined)("a paid ticket is charged once and stays, and a hold ends", async () => {
  const [eve, broke] = [await open("eve"), await open("broke")];
  for (const page of [eve, broke]) {
    await book(page, "Matinee");
    await owns(page, "Matinee");
  }
  vi.stubEnv("HOLD_MS", "3000");
  onTestFinished(() => void vi.unstubAllEnvs());
  await press(broke, '[aria-label="Pay Matinee"]');
  await shows(broke, ", declined");
  await press(eve, '[aria-label="Pay Matinee"]');
  await shows(eve, ", paid");
  await book(eve, "Matinee");
  await owns(eve, "Matinee", "Matinee");
  await owns(eve, "Matinee");
  await owns(broke);
  await shows(broke, "Matinee 39 left");
  expect([[...started.payments.charges.values()], errors]).toEqual([["eve"], []]);
});

test.skipIf(browser === undefined)("a page of another origin is told why it cannot connect", async () => {
  const page = await browser!.newPage();
  await page.goto(started.origin.replace("127.0.0.1", "localhost"));
  await shows(page, "browserOrigins");
});

test("the status needs the administrator's token", async () => {
  const statusWith = async (token: string) =>
    (await fetch(`http://127.0.0.1:${nodePort}/`, { headers: { authorization: `Bearer ${token}` } })).status;
  const userToken = await (await fetch(`${started.origin}/sign-in?name=ann`, { method: "POST" })).text();
  expect([await statusWith(started.adminToken), await statusWith(userToken)]).toEqual([200, 401]);
});

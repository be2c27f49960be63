/** What a user does and sees on the page. */
/// <reference lib="dom" />
import type { Browser, Page } from "puppeteer-core";
import { expect } from "vitest";

const PATIENTLY = { timeout: 60_000 };

export function press(page: Page, selector: string): Promise<void> {
  return page.$eval(selector, (button) => (button as HTMLElement).click());
}

export function book(page: Page, show: string): Promise<void> {
  return press(page, `[aria-label="Book ${show}"]`);
}

export async function shows(page: Page, text: string): Promise<void> {
  await expect.poll(() => page.$eval("body", ({ textContent }) => textContent), PATIENTLY).toContain(text);
}

export async function owns(page: Page, ...tickets: string[]): Promise<void> {
  const shown = () => page.$$eval('[aria-label="My tickets"] b', (all) => all.map((b) => b.textContent));
  await expect.poll(shown, PATIENTLY).toEqual(tickets);
}

/** @param errors receives the exceptions that the page does not catch */
export async function signIn(
  browser: Browser,
  origin: string,
  name: string,
  errors: string[],
): Promise<Page> {
  const page = await browser.newPage();
  page.on("pageerror", (error) => errors.push(String(error)));
  await page.goto(origin);
  await shows(page, "Matinee 40 left");
  await page.type("input", name);
  await press(page, "form button");
  await shows(page, "You have no tickets");
  await shows(page, "Matinee 40 left");
  return page;
}

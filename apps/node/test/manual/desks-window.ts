/** What a person does and sees in one window with the page of the tutorial. */
import type { Browser, Page } from "puppeteer-core";
import { expect } from "vitest";

const PATIENTLY = { timeout: 60_000 };

export class DesksWindow {
  /** The exceptions that the page has not caught. */
  readonly errors: string[] = [];
  readonly #page: Page;

  static async open(browser: Browser, url: string): Promise<DesksWindow> {
    const window = new DesksWindow(await browser.newPage());
    await window.#page.setViewport({ width: 740, height: 430, deviceScaleFactor: 1.5 });
    await window.#page.goto(url);
    await window.says("● live");
    return window;
  }

  private constructor(page: Page) {
    this.#page = page;
    page.on("pageerror", (error) => this.errors.push(String(error)));
  }

  async become(person: string): Promise<void> {
    await this.#page.locator("input").fill(person);
  }

  /** @param desks each such as "Window on Mon" */
  async click(...desks: readonly string[]): Promise<void> {
    for (const desk of desks) await this.#page.click(`[title="${desk}"]`);
  }

  /** Waits until the page shows exactly these desks as taken, each with a text such as "Ann held". */
  async shows(taken: Readonly<Record<string, string>>): Promise<void> {
    const shown = () =>
      this.#page.$$eval("button:not(.free)", (buttons) =>
        Object.fromEntries(buttons.map(({ textContent, title }) => [title, textContent])),
      );
    await expect.poll(shown, PATIENTLY).toEqual(taken);
  }

  async says(text: string): Promise<void> {
    await expect.poll(() => this.#page.$eval("main", (main) => main.textContent), PATIENTLY).toContain(text);
  }

  screenshot(): Promise<Uint8Array> {
    return this.#page.screenshot();
  }
}

/** A library that changes rows in a headless Chromium, as a subject of a comparison. */
import { join } from "node:path";
import { launchBrowser, serveProgram } from "@khonsu/properties/browser";
import { type Subject, Unavailable } from "../compare.ts";
import type { Library } from "./row-change-page.ts";

declare const program: typeof import("./row-change-page.ts");

export function inBrowser(name: string, library: Library, rows: number): Subject {
  return {
    name,
    prepare: async () => {
      const { browser, reason } = await launchBrowser();
      if (browser === undefined) throw new Unavailable(reason);
      const served = await serveProgram(join(import.meta.dirname, "row-change-page.ts"), { minify: true });
      const page = await browser.newPage();
      await page.goto(served.origin);
      await page.evaluate((...parameters) => program.open(...parameters), library, rows);
      return {
        run: async (operations, latencies) => {
          latencies.push(...(await page.evaluate((count) => program.run(count), operations)));
        },
        close: async () => {
          await browser.close();
          await served.close();
        },
      };
    },
  };
}

/** A headless Chromium from an npm package, and pages for it, for tests and benchmarks. */
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import chromium from "@sparticuz/chromium";
import { type BuildOptions, build } from "esbuild";
import puppeteer, { type Browser } from "puppeteer-core";

export type Launched =
  | { readonly browser: Browser; readonly reason?: undefined }
  | { readonly browser?: undefined; readonly reason: string };

const UNPACKED = join(import.meta.dirname, "../node_modules/.cache/chromium");
/** The package's own flags turn off CORS, and run all tabs in one process. */
const FLAGS = ["--no-sandbox", "--no-zygote", "--disable-gpu", "--font-render-hinting=none"];

/**
 * Returns the reason instead of a browser if none runs here, for example because a system library is missing.
 * `KHONSU_CHROMIUM` names a Chromium to use in place of the package's.
 *
 * @param userDataDir the profile, for data that outlasts the browser. Default: a temporary one
 */
export async function launchBrowser(userDataDir?: string): Promise<Launched> {
  try {
    return { browser: await launch(process.env.KHONSU_CHROMIUM ?? (await unpacked()), userDataDir) };
  } catch (error) {
    const why = error instanceof Error ? error.message.split("\n")[0] : String(error);
    return { reason: `no headless Chromium runs here (${why}); specify one in KHONSU_CHROMIUM` };
  }
}

/** Several test files may unpack Chromium at once, so each does it in a new directory and renames that. */
async function unpacked(): Promise<string> {
  const executable = join(UNPACKED, "chromium");
  if (existsSync(executable)) return executable;
  mkdirSync(dirname(UNPACKED), { recursive: true });
  const own = mkdtempSync(`${UNPACKED}-`);
  const before = process.env.TMPDIR;
  process.env.TMPDIR = own;
  try {
    await chromium.executablePath();
    renameSync(own, UNPACKED);
  } catch (error) {
    if (!existsSync(executable)) throw error;
  } finally {
    rmSync(own, { recursive: true, force: true });
    if (before === undefined) delete process.env.TMPDIR;
    else process.env.TMPDIR = before;
  }
  return executable;
}

/** The system may refuse to run a program that was unpacked a moment ago, because its file is still busy. */
async function launch(
  executablePath: string,
  userDataDir: string | undefined,
  attempts = 5,
): Promise<Browser> {
  try {
    const profile = userDataDir === undefined ? {} : { userDataDir };
    return await puppeteer.launch({ executablePath, args: FLAGS, headless: "shell", ...profile });
  } catch (error) {
    if (attempts === 1) throw error;
    await setTimeout(500);
    return launch(executablePath, userDataDir, attempts - 1);
  }
}

export interface ServedProgram {
  readonly origin: string;
  close(): Promise<void>;
}

/** Bundles a module for browsers, and serves a page in which its exports are the global `program`. */
export async function serveProgram(entry: string, options: BuildOptions = {}): Promise<ServedProgram> {
  const { outputFiles } = await build({
    entryPoints: [entry],
    bundle: true,
    platform: "browser",
    globalName: "program",
    ...options,
    write: false,
  });
  const server = createServer(({ url }, response) => {
    const isScript = url === "/program.js";
    response.setHeader("content-type", `text/${isScript ? "javascript" : "html"}; charset=utf-8`);
    response.end(isScript ? outputFiles[0]!.contents : '<!doctype html><script src="/program.js"></script>');
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return {
    origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () => new Promise((resolve) => server.close(() => resolve()).closeAllConnections()),
  };
}

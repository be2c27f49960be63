/** The log in a file passes the suite for decision logs, and handles damaged and incomplete lines. */
import { appendFile, mkdtemp, readFile, rm, stat, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { decisionLogSuite, type SuiteRecord } from "@khonsu/2pc/testing";
import { expect, test } from "vitest";
import { FileDecisionLog } from "../src/file-decision-log.ts";

decisionLogSuite({
  test,
  factory: async () => {
    const directory = await mkdtemp(join(tmpdir(), "decision-log-"));
    const path = join(directory, "log");
    let log: FileDecisionLog<SuiteRecord> | undefined;
    return {
      open: async () => {
        log = await FileDecisionLog.open(path);
        return log;
      },
      // Every append waits for fsync, so a crash leaves the file as it is.
      crash: async () => log?.close(),
      tear: async (bytes) => truncate(path, (await stat(path)).size - bytes),
      dispose: () => rm(directory, { recursive: true }),
    };
  },
  supports: { crash: true, tear: true },
});

test("a damaged line in the middle is detected, and not truncated", async () => {
  const directory = await mkdtemp(join(tmpdir(), "decision-log-"));
  const path = join(directory, "log");
  const log = await FileDecisionLog.open(path);
  await log.append([{ a: 1 }, { a: 2 }]);
  await log.close();
  await writeFile(path, (await readFile(path, "utf8")).replace('"a":1', '"a":7'));
  const damaged = await FileDecisionLog.open(path);
  await expect(damaged.read()).rejects.toThrow("damaged");
  await damaged.close();
  await rm(directory, { recursive: true });
});

test("an incomplete last line is truncated when the log is opened", async () => {
  const directory = await mkdtemp(join(tmpdir(), "decision-log-"));
  const path = join(directory, "log");
  await appendFile(path, '0123abcd {"a"');
  const log = await FileDecisionLog.open(path);
  expect(await log.read()).toEqual([]);
  await log.close();
  await rm(directory, { recursive: true });
});

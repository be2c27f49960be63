/** `sqlRows` of the installed packages, on both of its routes. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import { installedProject } from "@khonsu/properties/installed-project";
import { expect, onTestFinished, test } from "vitest";
import { InstalledNode } from "./installed-node.ts";

const RESULTS = {
  inserted: [{ count: 2n }],
  byKey: {
    route: expect.stringMatching(/^Runs directly/),
    rows: [{ id: 1, day: new Date("2026-01-31"), price: "19.90" }],
  },
  total: {
    route: expect.stringMatching(/^Runs in DuckDB/),
    rows: [{ last: new Date("2026-02-01"), sum: "20.05" }],
  },
};

/** The messages of the program. Unlike JSON, they keep dates and bigints. */
async function runProgram(...args: string[]): Promise<unknown[]> {
  const file = join(mkdtempSync(join(installedProject(), "sql-")), "program.ts");
  copyFileSync(join(import.meta.dirname, "sql-program.ts"), file);
  const program = fork(file, args, { execArgv: [], serialization: "advanced" });
  onTestFinished(() => void program.kill("SIGKILL"));
  const messages: unknown[] = [];
  program.on("message", (message) => messages.push(message));
  expect(await once(program, "close")).toEqual([0, null]);
  return messages;
}

test("sqlRows takes and returns dates and decimals on an embedded store", async () => {
  expect(await runProgram()).toEqual([RESULTS]);
});

test("sqlRows takes and returns dates and decimals as a client of a node", async () => {
  // Any app serves, since the program only uses the node's store.
  const { address } = await InstalledNode.start("jobs-app.ts");
  expect(await runProgram(address)).toEqual([RESULTS]);
});

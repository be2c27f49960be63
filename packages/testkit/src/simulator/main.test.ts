import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

const MAIN = fileURLToPath(new URL("main.ts", import.meta.url));

test("an unknown profile is refused, with the names of the target's profiles", () => {
  const { status, stderr } = spawnSync(process.execPath, [MAIN, "paxos", "--profile", "constructor"], {
    encoding: "utf8",
  });
  expect(status).toBe(1);
  expect(stderr).toContain("There is no profile constructor");
  expect(stderr).toContain("paused-leader: ");
});

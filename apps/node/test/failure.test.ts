/** The text that a failed command prints, for expected errors and for bugs. */
import { readFileSync } from "node:fs";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { CommandError, describeFailure, NEXT_STEPS } from "../src/failure.ts";

test("an error is printed with its code and its causes, each once", () => {
  const refused = new Error("connect ECONNREFUSED 127.0.0.1:1");
  const unreachable = new Error("Cannot reach the node: connect ECONNREFUSED 127.0.0.1:1", {
    cause: refused,
  });
  const disk = new Error("the disk is full", { cause: unreachable });
  const error = new CommandError("It cannot be done", { code: "KHONSU_UNAVAILABLE", cause: disk });
  expect(describeFailure(error)).toBe(
    "KHONSU_UNAVAILABLE: It cannot be done\n  the disk is full\n  Cannot reach the node: connect ECONNREFUSED 127.0.0.1:1",
  );
});

test("an unexpected error without a code is printed with its stack", () => {
  const error = new TypeError("x is not a function");
  expect(describeFailure(error)).toMatch(/^KHONSU_INTERNAL: /);
  expect(describeFailure(error)).toContain(error.stack);
  expect(describeFailure(Object.assign(new Error("gone"), { code: "ENOENT" }))).toContain("at ");
  expect(describeFailure("thrown")).toBe("thrown");
});

test("a library error is printed with advice", () => {
  const error = Object.assign(new Error("Cannot open it"), { code: "KHONSU_STORAGE_LOCKED" });
  expect(describeFailure(error)).toMatch(/^KHONSU_STORAGE_LOCKED: Cannot open it\. Stop the process/);
  const page = readFileSync(new URL("../../../docs/errors.md", import.meta.url), "utf8");
  for (const code of Object.keys(NEXT_STEPS)) expect(page).toContain(`\`${code}\``);
});

test("attempts that run out in an outage are not blamed on other clients", () => {
  const message = "Cannot commit: 101 attempts conflicted, the last with KHONSU_UNAVAILABLE";
  const error = Object.assign(new Error(message), { code: "KHONSU_RETRIES_EXHAUSTED" });
  expect(describeFailure(error)).toMatch(/UNAVAILABLE\. A shard cannot be reached/);
});

test("an error of another realm is printed with its code and its cause", () => {
  const error = runInNewContext('new Error("Cannot do it", { cause: new Error("gone") })');
  expect(describeFailure(Object.assign(error, { code: "KHONSU_UNAVAILABLE" }))).toBe(
    "KHONSU_UNAVAILABLE: Cannot do it\n  gone",
  );
});

test("describeFailure escapes control characters and keeps line ends", () => {
  expect(describeFailure(new CommandError("Cannot cast '\x1b[31mred'\nLINE 1"))).toBe(
    "Cannot cast '\\u001b[31mred'\nLINE 1",
  );
});

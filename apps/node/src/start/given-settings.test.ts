/** Tests where relative paths in the settings of `khonsu start` are looked up. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { givenSettings } from "./given-settings.ts";

test("a path refers to a file in the node's folder, or else in the current folder", () => {
  const folder = mkdtempSync(join(tmpdir(), "khonsu-given-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "node.pem"), "");
  const flags = ["tls.certificate=node.pem", "tls.key=node.key", "log.level=info"];
  const environment = { KHONSU_TOKENS: "tokens.json", KHONSU_DATA: "not-from-here" };
  expect(givenSettings(flags, folder, environment)).toEqual([
    `tokens=${resolve("tokens.json")}`,
    "tls.certificate=node.pem",
    `tls.key=${resolve("node.key")}`,
    "log.level=info",
  ]);
});

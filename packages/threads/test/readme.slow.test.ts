import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";

test("the example of the README prints what its comment says", () => {
  const [, code] = /^```ts\n(.*?)^```/ms.exec(
    readFileSync(new URL("../README.md", import.meta.url), "utf8"),
  )!;
  // Inside the package it can import the package by name. `dist` is not under version control.
  const directory = `${import.meta.dirname}/../dist/readme`;
  mkdirSync(directory, { recursive: true });
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(`${directory}/example.mjs`, code!);
  expect(execFileSync(process.execPath, [`${directory}/example.mjs`], { encoding: "utf8" })).toBe("42\n");
});

/** AP-27, AP-28: whose code has stalled or thrown, and what follows. */
import { KhonsuError } from "@khonsu/core";
import { expect, test } from "vitest";
import { isErrorOfApp, type Origin } from "./origins.ts";
import { type Stall, type Verdict, verdictOn } from "./stall-verdict.ts";

test.each<[Verdict, string, Partial<Stall>]>([
  ["terminate", "app node builtin", {}],
  ["terminate", "builtin package node", {}],
  ["terminate", "app node app node", {}],
  ["terminate", "app", { owner: undefined }],
  ["terminate", "app", { isDeploying: true }],
  ["stepOut", "node app", {}],
  ["stepOut", "package node app", {}],
  ["exit", "app builtin", { isInJob: false }],
  ["exit", "app node", { owner: undefined }],
  ["wait", "app", { owner: "module", isDeploying: true }],
  ["stepInto", "builtin", { owner: undefined }],
  ["retry", "node node", {}],
  ["wait", "node package", { owner: "module" }],
  ["wait", "node node", { owner: undefined }],
  ["wait", "package node", { owner: undefined }],
])("the verdict is %s for the frames %s with %o", (verdict, frames, changes) => {
  const stall = {
    origins: frames.split(" ") as Origin[],
    owner: "function",
    isInJob: true,
    isDeploying: false,
  } as const;
  expect(verdictOn({ ...stall, ...changes })).toBe(verdict);
});

const at = (url: string, error = new Error()) => Object.assign(error, { stack: `Error\n at ${url}:1:1` });

test.each<[boolean, unknown, boolean | undefined]>([
  [true, at("file:///app.ts?load=3"), false],
  [true, at("node:net"), true],
  [true, at("node:net"), undefined],
  [true, undefined, true],
  [true, at("file:///command/a.js", new KhonsuError("KHONSU_TRANSACTION_CLOSED", "")), true],
  [false, at("node:net"), false],
  [false, at("file:///command/a.js"), true],
  [false, at("file:///command/a.js"), undefined],
])("%s: exception %# is the app's", (expected, error, isInCallback) => {
  expect(isErrorOfApp(error, isInCallback, "file:///command/")).toBe(expected);
});

import { expect, test } from "vitest";
import type { Directory } from "./directory.ts";
import { DirectoryPlacement } from "./directory-placement.ts";

test("PL-1: a node that does not know its cluster yet is unavailable, and places no key", () => {
  const placement = new DirectoryPlacement({ state: undefined } as Directory);
  expect(() => placement.shardOf("a")).toThrow(
    expect.objectContaining({ code: "KHONSU_UNAVAILABLE", retryable: true }),
  );
});

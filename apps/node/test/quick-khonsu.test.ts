import { expect, test } from "vitest";
import { quickKhonsu } from "./quick-khonsu.ts";

test("a command runs after one that ended its process", async () => {
  const [wrong, next] = await Promise.all([quickKhonsu({}, "dmeo"), quickKhonsu({}, "--help")]);
  expect([wrong.status, next.status]).toEqual([2, 0]);
});

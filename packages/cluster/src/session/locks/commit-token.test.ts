/** Tests that the ids of one transaction share its token, and still differ (TX-1). */
import { expect, test } from "vitest";
import { CommitToken } from "./commit-token.ts";

test("an id whose timestamp repeats an earlier one goes without the token", () => {
  const [births, randoms] = [
    [10, 11, 10, 12],
    [7, 8],
  ];
  const token = new CommitToken({
    clock: { next: () => births.shift() },
    randomId: () => randoms.shift(),
  } as never);
  expect(Array.from({ length: 4 }, () => token.nextId(0).random)).toEqual([7, 7, 8, 7]);
});

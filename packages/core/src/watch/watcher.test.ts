import { expect, test } from "vitest";
import { BEFORE_ANY, type CommitTimestamp } from "../isolation/timestamp.ts";
import { Watcher } from "./watcher.ts";

test("a burst has a limit too, and the commits before it arrive in order", async () => {
  let isEnded = false;
  const watcher = new Watcher({ bufferCommits: 2 }, BEFORE_ANY, () => {
    isEnded = true;
  });
  watcher.allowBursts();
  const deletion = { keys: ["a"], values: [undefined] };
  for (let timestamp = 1; !isEnded && timestamp < 2 ** 19; timestamp++)
    watcher.offer({ timestamp: timestamp as CommitTimestamp, ...deletion });
  let last = 0;
  const consume = async (): Promise<void> => {
    for await (const { timestamp } of watcher) if (timestamp !== ++last) break;
  };
  expect(isEnded).toBe(true);
  await expect(consume()).rejects.toThrow(`continue with fromTimestamp ${2 ** 18 + 2}`);
  expect(last).toBe(2 ** 18 + 2);
});

import { MemoryStorage } from "@khonsu/core";
import { transactionSuite } from "@khonsu/testkit/transaction-suite";
import { describe, test } from "vitest";
import { SharedKhonsu, type SharedOpenOptions } from "../src/index.ts";

// The cases pass closures between their two clients, so both replicas are in this thread.
describe.each<[string, () => SharedOpenOptions]>([
  ["two replicas", () => ({})],
  [
    "two replicas with a storage and the smallest log",
    () => ({ storage: new MemoryStorage(), logBytes: 4096 }),
  ],
])("%s", (_, options) => {
  transactionSuite({
    test,
    open: async () => {
      const second = await SharedKhonsu.open({ maxThreads: 2, ...options() });
      const first = await SharedKhonsu.join(second.handle);
      const close = async () => void (await Promise.all([first.close(), second.close()]));
      return { first, second, settle: (promise) => promise, close };
    },
  });
});

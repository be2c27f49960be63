import { transactionSuite } from "@khonsu/testkit/transaction-suite";
import { afterAll, beforeAll, describe, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";
import { Thread } from "./thread.ts";

// The cases share closures between their two clients, so these are two replicas in this thread.
function storesOf(first: SharedKhonsu, second: SharedKhonsu, closeOpener?: () => Promise<void>) {
  const close = async () => void (await Promise.all([first.close(), second.close(), closeOpener?.()]));
  return { first, second, settle: <T>(promise: Promise<T>) => promise, close };
}

describe("two replicas", () => {
  transactionSuite({
    test,
    open: async () => {
      const opener = await SharedKhonsu.open({ maxThreads: 2 });
      return storesOf(await SharedKhonsu.join(opener.handle), opener);
    },
  });
});

describe("two replicas, while another thread owns the storage and competes for a small log", () => {
  let owner: Thread;
  beforeAll(() => {
    owner = new Thread();
  });
  afterAll(() => owner.terminate());
  transactionSuite({
    test,
    open: async () => {
      const handle = await owner.run("open", { maxThreads: 3, logBytes: 4096 }, "memory");
      const [first, second] = [await SharedKhonsu.join(handle), await SharedKhonsu.join(handle)];
      await owner.run("contend");
      return { ...storesOf(first, second, () => owner.run("close")), repeatsResolvers: true };
    },
  });
});

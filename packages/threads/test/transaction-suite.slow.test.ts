import { transactionSuite } from "@khonsu/testkit/transaction-suite";
import { afterAll, beforeAll, describe, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";
import { storesOf } from "./suite-stores.ts";
import { Thread } from "./thread.ts";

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

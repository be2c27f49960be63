import { transactionSuite } from "@khonsu/testkit/transaction-suite";
import { describe, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";
import { storesOf } from "./suite-stores.ts";

describe("two replicas", () => {
  transactionSuite({
    test,
    open: async () => {
      const opener = await SharedKhonsu.open({ maxThreads: 2 });
      return storesOf(await SharedKhonsu.join(opener.handle), opener);
    },
  });
});

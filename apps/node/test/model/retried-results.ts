/** The results of a body as a live query gives them, but from transactions that wait with `retry`. */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { TransactionContext } from "@khonsu/core";
import type { Subject } from "./subjects.ts";

export interface Results {
  next(): Promise<{ readonly value?: unknown }>;
  return(): Promise<unknown>;
}

/** A transaction is waiting at all times, so that a commit has to wake it. */
export function retriedResults(
  store: Subject["store"],
  body: (tx: TransactionContext) => Promise<unknown>,
): Results {
  const controller = new AbortController();
  const resultAfter = (last: unknown) => {
    const changed = async (tx: TransactionContext) => {
      const result = await body(tx);
      return isDeepStrictEqual(result, last) ? tx.retry() : result;
    };
    const result = store.transact(changed, { signal: controller.signal });
    // The next call reports a failure.
    result.catch(() => {});
    return result;
  };
  let waiting = resultAfter(undefined);
  return {
    async next() {
      const value = await waiting;
      waiting = resultAfter(value);
      return { value };
    },
    return() {
      controller.abort();
      return waiting.catch((error) => assert.equal(error.code, "KHONSU_ABORTED", error));
    },
  };
}

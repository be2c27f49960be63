/** Savepoints and `orElse` after an error that the body has caught. */
import { expect, test } from "vitest";
import { Khonsu, type Transaction } from "../src/index.ts";

const fail = () => {
  throw new Error("the hook fails");
};
const withCode = (code: string) => expect.objectContaining({ code });

test("savepoints stay in order after a rollback hook has failed", async () => {
  await using db = await Khonsu.open();
  using tx = db.begin();
  tx.savepoint("outer");
  expect(() => tx.nested((inner) => [inner.onRollback(fail), fail()])).toThrow(
    withCode("KHONSU_HOOK_FAILED"),
  );
  tx.savepoint("later");
  tx.onRollback(fail);
  expect(() => tx.rollbackTo("outer")).toThrow(withCode("KHONSU_HOOK_FAILED"));
  expect(() => tx.rollbackTo("later")).toThrow(withCode("KHONSU_SAVEPOINT_UNKNOWN"));
});

test("orElse reports a rollback hook of its first body that fails", async () => {
  await using db = await Khonsu.open();
  const first = (tx: Transaction) => {
    tx.onRollback(fail);
    tx.check(tx.has("key"));
  };
  const result = db.transact((tx) => tx.orElse(first, () => {}), { timeout: 2000 });
  await expect(result).rejects.toEqual(withCode("KHONSU_HOOK_FAILED"));
});

test("orElse does not cancel an earlier retry that the body has caught", async () => {
  await using db = await Khonsu.open();
  const body = (tx: Transaction) => {
    expect(() => tx.check(tx.has("key"))).toThrow();
    return tx.orElse(
      () => 1,
      () => 2,
    );
  };
  await expect(db.transact(body, { timeout: 20 })).rejects.toEqual(withCode("KHONSU_TIMEOUT"));
});

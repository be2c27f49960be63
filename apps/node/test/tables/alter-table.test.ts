/** Tests ALTER TABLE in the built command, whose SQL package has its own copy of apache-arrow. */
import { expect, test } from "vitest";
import { TemporaryDirectory } from "../../src/demo/temporary-directory.ts";
import { runKhonsuWith } from "../run-khonsu.ts";

test("a directory opens again after ADD COLUMN with a default and RENAME TO", async () => {
  using directory = new TemporaryDirectory("khonsu-alter-");
  const run = (...args: string[]) => runKhonsuWith({ env: { KHONSU_DIR: directory.path } }, ...args);
  const altered = await run(
    "sql",
    `create table stock (sku int primary key, n int); insert into stock values (1, 10);
     alter table stock add column reserved int default 4; alter table stock rename to goods`,
  );
  expect(altered.status, altered.stderr).toBe(0);
  expect(await run("get", "goods")).toMatchObject({ status: 0, stdout: "sku,n,reserved\n1,10,4\n" });
});

/** Tests ALTER TABLE in the built command, whose SQL package has its own copy of apache-arrow. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { unpacked } from "../../../../packages/storage-level/test/earlier-stores.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { quickKhonsu } from "../quick-khonsu.ts";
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

test("backup saves what is readable in a directory that an earlier ALTER TABLE has damaged", async () => {
  using directory = new TemporaryDirectory("khonsu-alter-");
  const damaged = await unpacked("altered tables", directory.path);
  const [file, restored] = [join(directory.path, "saved.khonsu"), join(directory.path, "new")];
  const run = (...args: string[]) => quickKhonsu({}, ...args);
  const refused = await run("get", "other", "--dir", damaged);
  expect([refused.status, refused.stderr]).toEqual([1, expect.stringContaining("--skip-unreadable")]);
  const types = ["--column-types", "goods=sku: int32, price: float64"];
  const saved = await run("backup", file, "--dir", damaged, "--skip-unreadable", ...types);
  expect(saved.status, saved.stderr).toBe(1);
  expect(saved.stderr).toContain('skipped "prices": the types of the columns "price" are lost');
  await run("restore", file, "--dir", restored);
  expect((await run("get", "other", "--dir", restored)).stdout).toBe("id,n\n1,5\n");
  expect((await run("get", "goods", "--dir", restored)).stdout).toBe("sku,price\n1,1.5\n2,2.5\n3,\n");
});

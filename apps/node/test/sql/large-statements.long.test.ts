/** `khonsu sql` on a node, with tables that are larger than a message. */
import { expect, onTestFinished, test } from "vitest";
import { LocalCluster } from "../node/local-cluster.ts";
import { quickKhonsu } from "../quick-khonsu.ts";

test("a statement writes more rows than a message holds", async () => {
  const cluster = await LocalCluster.open(1);
  onTestFinished(() => cluster.close());
  const sql = (input: string) =>
    quickKhonsu({ env: { KHONSU_ADDRESS: cluster.node(1).address }, input }, "sql");
  const rows = "select range::int as no, repeat('x', 1000) as text from range(6000)";
  const script = `create table wide as ${rows}; update wide set text = text || 'y' where no = 1;
    alter table wide add primary key (no); insert into wide select no + 6000, text from wide;
    update wide set text = text || 'z'; alter table wide add n int default 2; alter table wide rename to wider;
    select sum(length(text) + n) as total from wider where no >= 0`;
  expect(await sql(script)).toMatchObject({ status: 0, stdout: `total\n${12_000 * 1003 + 2}\n` });
  expect((await sql("insert into wider (no) values (1)")).stderr).toContain("KHONSU_CONSTRAINT_VIOLATED");
});

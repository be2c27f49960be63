/** Commands on a shard with more keys than one request may name. */
import { expect, onTestFinished, test } from "vitest";
import { LocalCluster } from "./node/local-cluster.ts";
import { quickKhonsu } from "./quick-khonsu.ts";

test("scan --keys and SQL read 90,000 keys", { timeout: 240_000 }, async () => {
  const cluster = await LocalCluster.open(1, { placement: { shards: 1 } });
  onTestFinished(() => cluster.close());
  const env = { KHONSU_ADDRESS: cluster.node(1).address };
  const input = `id,n\n${Array.from({ length: 90_000 }, (_, id) => `${id},1\n`).join("")}`;
  expect((await quickKhonsu({ env, input }, "import", "-", "--prefix", "k/", "--by", "id")).status).toBe(0);
  const { stdout, stderr } = await quickKhonsu({ env }, "scan", "--keys");
  expect([stderr, stdout.match(/^k\/\d+,1,\d+$/gm)?.length]).toEqual(["", 90_000]);
  const script = 'update "k/*" set n = 2 where id = 7; select sum(n) as total from "k/*"';
  expect(await quickKhonsu({ env, input: script }, "sql")).toMatchObject({
    status: 0,
    stdout: "total\n90001\n",
  });
});

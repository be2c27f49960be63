/** AP-56, AP-57: the WebSocket of an app while the only node of another shard is down. */
import { connectApp, type QueryState } from "@khonsu/app/client";
import { PartitionLayout } from "@khonsu/core/tables";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { LONG_TIMEOUTS } from "../node/calm.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { testPath } from "../run-khonsu.ts";
import type shops from "./shops.ts";

const WAIT = { timeout: 30_000 };
const layout = PartitionLayout.of("tills", { by: ["shop"], count: 16 });
let cluster: LocalCluster;
/** Of the node that stays up. */
let shop: number;

beforeAll(async () => {
  cluster = await LocalCluster.open(2, {
    ...LONG_TIMEOUTS,
    app: { module: testPath("app/shops.ts") },
    placement: { shards: 2, replicas: 1, delimiter: "/" },
    log: { level: "silent" },
  });
  const { shard } = cluster
    .node(1)
    .status()
    .shards.find(({ here }) => here?.role === "leader")!;
  shop = [...Array(100).keys()].find((each) => Math.floor(layout.numberOfKey("shop", each)! / 8) === shard)!;
  await cluster.node(2).stop({ force: true });
});
afterAll(() => cluster.close());

function connect(timeoutMs?: number) {
  const api = connectApp<typeof shops>({
    addresses: [cluster.node(1).address],
    ...(timeoutMs && { timeoutMs }),
  });
  return { api, [Symbol.dispose]: () => api.close() };
}

test("a stale subscription leaves the other one on its connection current", async () => {
  using client = connect();
  const [own, all]: [QueryState<number>[], QueryState<number>[]] = [[], []];
  client.api.till.subscribe({ shop }, (state) => own.push(state));
  client.api.shopCount.subscribe(undefined, (state) => all.push(state));
  await vi.waitFor(() => expect(all.at(-1)?.connected).toBe(false), WAIT);
  await client.api.sell({ shop });
  expect(own.map(({ connected, data }) => connected && data)).toEqual([0, 1]);
});

test("a query that gets no reply in time is not in doubt", async () => {
  using client = connect(3000);
  await expect(client.api.shopCount()).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
});

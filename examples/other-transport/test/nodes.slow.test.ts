/** Nodes that are connected by the TCP transport run transactions while leaders stop and return. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RunningNode, startNode } from "@khonsu/node";
import { expect, test } from "vitest";
import { one, valueIn } from "../src/numbers.ts";
import { transport } from "../src/plugin.ts";
import { freePorts } from "../src/ports.ts";

const accounts = ["a", "b", "c", "d"];

function total(node: RunningNode): Promise<number> {
  return node.transact(
    async (tx) => {
      let sum = 0;
      for await (const [, batch] of tx.scan()) sum += valueIn(batch);
      return sum;
    },
    { readOnly: true },
  );
}

test("money moves between shards, through all nodes, while leaders are stopped; the total is preserved", async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), "other-transport-"));
  await using running = new AsyncDisposableStack();
  const bootstrap = (await freePorts(3)).map((port, i) => ({ node: i + 1, address: `127.0.0.1:${port}` }));
  const settings = { cluster: "tcp", bootstrap, placement: { shards: 3 }, log: { level: "silent" } } as const;
  const nodes = new Map<number, RunningNode>();
  const start = async (node: number): Promise<void> => {
    const data = join(directory.path, String(node));
    const started = await startNode({ ...settings, node, data }, { transport });
    nodes.set(
      node,
      running.adopt(started, () => started.stop({ force: true })),
    );
  };
  for (const { node } of bootstrap) await start(node);
  for (const node of nodes.values()) await node.ready();
  await nodes.get(1)!.transact((tx) => {
    for (const key of accounts) tx.write(key, one(100));
  });
  for (let round = 0; round < 3; round++) {
    for (let i = 0; i < 12; i++) {
      const [from, to] = [accounts[i % 4]!, accounts[(i + 1 + (i % 3)) % 4]!];
      await nodes.get(1 + (i % 3))!.transact(async (tx) => {
        const [before, after] = [valueIn(await tx.read(from)), valueIn(await tx.read(to))];
        tx.write(from, one(before - 5));
        tx.write(to, one(after + 5));
      });
    }
    const leader = nodes.get(1)!.status().shards[round]!.leader ?? 1;
    await nodes.get(leader)!.stop({ force: true });
    nodes.delete(leader);
    for (const node of nodes.values()) expect(await total(node)).toBe(400);
    await start(leader);
    expect(await total(nodes.get(leader)!)).toBe(400);
  }
});

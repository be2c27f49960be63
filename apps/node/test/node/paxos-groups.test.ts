/** The messages that the Paxos groups of a node give to its links. */
import { join } from "node:path";
import { systemRuntime } from "@khonsu/core";
import { expect, onTestFinished, test } from "vitest";
import { PaxosGroups } from "../../src/node/consensus/paxos-groups.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";

test("the retries of a large message have its key, so that a slow link carries it once", async () => {
  const directory = new TemporaryDirectory("khonsu-groups-");
  const keys: (string | undefined)[] = [];
  const nodes: PaxosGroups[] = [1, 2].map(
    (node) =>
      new PaxosGroups({
        ...{ runtime: systemRuntime, directory: join(directory.path, `${node}`), tickMs: 5 },
        limits: { electionTimeoutTicks: 100 },
        // Large messages never arrive.
        send: (to, group, message, options) => {
          const copy = message.slice();
          if (options?.bulk) keys.push(options.key);
          else setImmediate(() => nodes[to - 1]!.receive(group, copy));
        },
        ...{ onSync: () => {}, onDamaged: () => {}, onFenced: () => {} },
      }),
  );
  onTestFinished(async () => {
    await Promise.all(nodes.map((each) => each.close()));
    directory[Symbol.dispose]();
  });
  const application = { apply: () => {}, save: () => [], restore: () => {} };
  const voters = [1, 2].map((node) => ({ node, incarnation: 1 }));
  const logs = await Promise.all(
    nodes.map(async (groups, index) => {
      await groups.start();
      return groups.open(0, application, { self: voters[index]!, start: { kind: "found", voters } });
    }),
  );
  const leader = () => logs.find((log) => log.status().isLeader);
  await expect.poll(leader, { timeout: 20_000 }).toBeDefined();
  leader()!
    .propose(new Uint8Array(2 ** 18))
    .catch(() => {});
  await expect.poll(() => keys.length, { timeout: 20_000 }).toBeGreaterThan(2);
  expect(keys.slice(0, 3)).toEqual(Array(3).fill(keys[0]));
  expect(keys[0]).toMatch(/^accept /);
});

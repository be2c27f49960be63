/** Tests when the leader of a shard without keys requests its removal. */
import { expect, test } from "vitest";
import { bootstrapped, migrated } from "../../../test/directory-arbitraries.ts";
import { ManualRuntime } from "../../../test/manual-runtime.ts";
import { ShardDriver } from "../../../test/shard-driver.ts";
import { keysOf } from "../../directory/migration-changes.ts";
import { ShardRemoval } from "./shard-removal.ts";

const state = migrated(bootstrapped(3, 2), { kind: "merge", shard: 1, into: 0 });
const give = { kind: "give", layout: keysOf(state), round: 1 } as const;

function watch({ machine }: ShardDriver) {
  const runtime = new ManualRuntime();
  const commands: unknown[] = [];
  const replica = { log: { machine }, consensus: { status: () => ({ isLeader: true }) } };
  new ShardRemoval({
    directory: { state, listen: () => () => {} },
    node: { replicaOf: () => replica as never },
    runtime,
    outcomeMs: 120_000,
    change: async (command) => void commands.push(command),
    onProblem: (_, error) => commands.push(error),
  });
  return { commands, runtime };
}

test("SH-15: outcomes are kept for their retention time, and the expiry threshold is above every commit", async () => {
  const shard = new ShardDriver(1);
  shard.commit({ birth: 40, puts: { a: "1" } });
  shard.machine.apply(give);
  shard.commit({ birth: 50, puts: { a: "refused" } });
  const { commands, runtime } = watch(shard);
  await runtime.pass(119_000);
  expect(commands).toEqual([]);
  await runtime.pass(40_000);
  expect(commands[0]).toEqual({ kind: "removeShard", shard: 1, epoch: 1, idFloor: 40 });
});

test("SH-15: a home shard is kept until all participants have applied its commits", async () => {
  const shard = new ShardDriver(1);
  const id = { birth: 40, random: 0, home: 1 };
  const request = shard.requestOf({ puts: { a: "1" } });
  shard.machine.apply({ kind: "commit", id, participants: [0, 1], request, votes: undefined });
  shard.machine.apply(give);
  const { commands, runtime } = watch(shard);
  await runtime.pass(600_000);
  expect(commands).toEqual([]);
  shard.machine.apply({ kind: "acknowledge", id, participants: [0] });
  await runtime.pass(20_000);
  expect(commands[0]).toMatchObject({ kind: "removeShard" });
});

test("SH-15: a replica that has not applied the migration does not know the last commits, and waits", async () => {
  const { commands, runtime } = watch(new ShardDriver(1));
  await runtime.pass(600_000);
  expect(commands).toEqual([]);
});

/** A node learns the newest state of the directory before it relies on knowing all members. */
import { systemRuntime } from "@khonsu/core";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Consensus } from "../ports/consensus.ts";
import { Directory } from "./directory.ts";
import { DIRECTORY_GROUP, type DirectoryState } from "./state.ts";

function stateOf(version: number, keepers: readonly number[]) {
  const groups = new Map([[DIRECTORY_GROUP, { replicas: keepers.map((node) => ({ node })) }]]);
  return { clusterId: "c", version, groups, members: new Map() } as unknown as DirectoryState;
}

/** Node 1, with a state of version 1. Each other node has the version of its number. */
function directoryOf(keepers: readonly number[]) {
  const call = async (node: number) => ({ kind: "state", state: stateOf(node, keepers) }) as const;
  const directory = new Directory({ self: 1, runtime: systemRuntime, call, pollMs: 60_000 });
  onTestFinished(() => directory.close());
  directory.learn(stateOf(1, keepers));
  return directory;
}

test("a node without the directory's log takes the newest state of those that have it", async () => {
  const directory = directoryOf([2, 4, 3]);
  await directory.catchUp();
  expect(directory.state!.version).toBe(4);
});

test("a node with the log refuses while it replays, and then reads behind a barrier", async () => {
  const directory = directoryOf([1]);
  await expect(directory.catchUp()).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
  const readBarrier = vi.fn(async () => directory.learn(stateOf(7, [1, 2])));
  directory.host({ readBarrier } as unknown as Consensus);
  await directory.catchUp();
  expect(directory.state!.version).toBe(7);
});

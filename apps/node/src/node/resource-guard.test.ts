/** Tests that a node without free space rejects writes that add data, and accepts everything else. */
import type { CommitCoordinator } from "@khonsu/cluster";
import type { ShardTransaction } from "@khonsu/cluster/internal";
import { KhonsuError } from "@khonsu/core";
import { expect, test } from "vitest";
import { ResourceGuard, withResourceGuard } from "./resource-guard.ts";

const MIB = 2 ** 20;

function commitOf(kind: "put" | "merge" | "delete" | "ensure") {
  const request = {
    writes: [{ key: "a", operation: { kind, value: new Uint8Array(8), steps: [] } }],
  } as unknown as ShardTransaction;
  return new Map([[0, request]]);
}

test("a node near its memory or disk limit accepts only deletions, until there is room", async () => {
  const state = { now: 0, usedBytes: 89 * MIB, disk: undefined as KhonsuError | undefined };
  const resources = new ResourceGuard({
    memoryPercent: 90,
    memory: () => ({ usedBytes: state.usedBytes, limitBytes: 100 * MIB }),
    disk: { refusal: () => state.disk },
    now: () => state.now,
  });
  const done = { kind: "inDoubt" } as const;
  const inner: CommitCoordinator = { commit: async () => done, recover: async () => done };
  const { commit, recover } = withResourceGuard(inner, resources);
  const id = { birth: 1, random: 1, home: 0 };
  const outcomes = () =>
    Promise.all(
      (["put", "merge", "delete", "ensure"] as const).map((kind) =>
        commit(id, commitOf(kind)).then(
          () => "taken",
          ({ code, message }) => `${code} ${message}`,
        ),
      ),
    );
  expect(await outcomes()).toEqual(Array(4).fill("taken"));
  state.usedBytes = 91 * MIB;
  state.now = 99;
  expect((await outcomes())[0]).toBe("taken");
  state.now = 100;
  const full = expect.stringMatching(/^KHONSU_STORAGE_FULL .* 91 MiB of 100 MiB of memory/);
  expect(await outcomes()).toEqual([full, full, "taken", "taken"]);
  expect(await recover(id, [0])).toBe(done);
  state.usedBytes = MIB;
  state.disk = new KhonsuError("KHONSU_STORAGE_FULL", "the disk is full");
  state.now = 200;
  expect((await outcomes())[1]).toBe("KHONSU_STORAGE_FULL the disk is full");
  state.disk = undefined;
  state.now = 300;
  expect(await outcomes()).toEqual(Array(4).fill("taken"));
});

test("this process has room by default", () => {
  const disk = { refusal: () => undefined };
  expect(new ResourceGuard({ memoryPercent: 90, disk, now: () => 0 }).refusal()).toBeUndefined();
  expect(new ResourceGuard({ memoryPercent: 0, disk, now: () => 0 }).refusal()?.code).toBe(
    "KHONSU_STORAGE_FULL",
  );
});

test.each([
  [{ put: new Uint8Array(8) }, "KHONSU_STORAGE_FULL"],
  [{ deleted: new Uint8Array(8) }, "inDoubt"],
])("a node without room rejects new rows but allows deletes (%#)", async (step, result) => {
  const inner = { commit: async () => ({ kind: "inDoubt" }) } as unknown as CommitCoordinator;
  const resources = new ResourceGuard({ memoryPercent: 0, disk: { refusal: () => undefined }, now: () => 0 });
  const writes = [{ key: "a", operation: { kind: "rows", steps: [step] } }];
  const requests = new Map([[0, { writes } as unknown as ShardTransaction]]);
  const commit = withResourceGuard(inner, resources).commit({ birth: 1, random: 1, home: 0 }, requests);
  expect(
    await commit.then(
      ({ kind }) => kind,
      ({ code }) => code,
    ),
  ).toBe(result);
});

test("UP-5: an upload is rejected once its pieces or its commit would not fit, with the limit", () => {
  const memory = () => ({ usedBytes: 40 * MIB, limitBytes: 100 * MIB });
  const guardOf = (memoryPercent: number) =>
    new ResourceGuard({ memoryPercent, memory, disk: { refusal: () => undefined }, now: () => 0 });
  expect(guardOf(90).uploadRefusal(20 * MIB, 20 * MIB)).toBeUndefined();
  expect(guardOf(90).uploadRefusal(MIB, 30 * MIB)).toMatch(
    /30 MiB of rows needs 61 MiB .* 40 MiB of 100 MiB/,
  );
  expect(guardOf(50).uploadRefusal(11 * MIB, 11 * MIB)).toContain("limits.memoryPercent is 50");
});

test("SH-24: memory that is retained has to stay below the percentage at which writes are refused", () => {
  const memory = () => ({ usedBytes: 80 * MIB, limitBytes: 100 * MIB });
  const resources = new ResourceGuard({
    memoryPercent: 90,
    memory,
    disk: { refusal: () => undefined },
    now: () => 0,
  });
  const fits = (mebibytes: number, isRetained: boolean) =>
    resources.hasMemoryFor({ heapBytes: 0, bufferBytes: mebibytes * MIB, isRetained });
  expect([fits(15, false), fits(15, true), fits(5, true)]).toEqual([true, false, true]);
});

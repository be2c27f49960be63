/** Tests which keys a split or merge migrates, and which requests the directory rejects. */

import { describe, expect, test } from "vitest";
import { bootstrapped, done, migrated } from "../../test/directory-arbitraries.ts";
import { applyCommand } from "../directory/apply.ts";
import { decodeState, encodeState } from "../directory/codec.ts";
import { keysOf, migrationsOf, shardsOf } from "../directory/migration-changes.ts";
import { planMigration } from "./plan-migration.ts";

const END = 2 ** 32;

describe("a split", () => {
  test("moves the upper half of the hashes to a new shard on separate nodes", () => {
    const state = done(bootstrapped(5, 1), planMigration(bootstrapped(5, 1), { kind: "split", shard: 0 })!);
    expect(migrationsOf(state).inFlight).toEqual({
      number: 1,
      source: 0,
      target: 1,
      spans: [{ from: END / 2, to: END }],
    });
    expect(state.groups.get(1)!.replicas).toHaveLength(3);
  });

  test("uses a shard that has no keys before it adds one", () => {
    const two = migrated(bootstrapped(3, 1), { kind: "split", shard: 0 });
    const merged = migrated(two, { kind: "merge", shard: 0, into: 1 });
    const again = migrated(merged, { kind: "split", shard: 1 });
    expect(shardsOf(again)).toEqual([0, 1]);
    expect(migrationsOf(again).done.at(-1)).toMatchObject({ source: 1, target: 0 });
  });

  test("makes equal parts", () => {
    let state = bootstrapped(3, 1);
    for (const parts of [4, 3, 2]) state = migrated(state, { kind: "split", shard: 0, parts });
    const sizes = shardsOf(state).flatMap((shard) =>
      keysOf(state)
        .spansOf(shard)
        .map(({ from, to }) => to - from),
    );
    expect(sizes).toEqual(Array(4).fill(END / 4));
  });

  test("happens once, however often and late it is requested", () => {
    const change = { kind: "split", shard: 0, epoch: 0 } as const;
    const command = planMigration(bootstrapped(3, 1), change)!;
    const begun = done(bootstrapped(3, 1), command);
    expect(done(begun, planMigration(begun, change)!)).toBe(begun);
    const ended = done(begun, { kind: "endMigration", migrationNumber: 1, isDone: true });
    expect(done(ended, command)).toBe(ended);
    expect(planMigration(ended, change)).toBeUndefined();
    expect(() => planMigration(begun, { ...change, epoch: 1 })).toThrow(/does not know yet/);
  });

  test("rejects a shard without keys, and a second concurrent migration", () => {
    const merged = migrated(bootstrapped(3, 2), { kind: "merge", shard: 0, into: 1 });
    expect(() => planMigration(merged, { kind: "split", shard: 0 })).toThrow(/Shard 0 .* has no keys/);
    const begun = done(merged, planMigration(merged, { kind: "split", shard: 1 })!);
    const second = planMigration(begun, { kind: "split", shard: 1, parts: 3 })!;
    expect(applyCommand(begun, second).outcome).toMatchObject({
      kind: "refused",
      refusal: { code: "KHONSU_SHIFT_REFUSED" },
    });
  });
});

test("merging a shard without keys, or cancelling without a migration, is a no-op", () => {
  const merged = migrated(bootstrapped(3, 2), { kind: "merge", shard: 0, into: 1 });
  expect(planMigration(merged, { kind: "merge", shard: 0, into: 1 })).toBeUndefined();
  expect(planMigration(merged, { kind: "cancel" })).toBeUndefined();
});

describe("SH-15: removing", () => {
  const merged = migrated(bootstrapped(3, 2), { kind: "merge", shard: 1, into: 0 });
  const removal = { kind: "removeShard", shard: 1, epoch: 1, idFloor: 2 ** 52 } as const;
  const split = { kind: "split", shard: 0 } as const;

  test("dissolves the group, and its number is not reused", () => {
    const state = decodeState(encodeState(done(merged, removal)));
    expect(shardsOf(state)).toEqual([0]);
    expect(done(state, { ...removal, idFloor: 1 })).toBe(state);
    const again = migrated(state, split);
    expect(shardsOf(again)).toEqual([0, 2]);
    expect(migrationsOf(again).removed).toEqual([{ shard: 1, idFloor: 2 ** 52 }]);
  });

  test.each([
    ["has keys", bootstrapped(3, 2), { epoch: 0 }],
    ["is about to get keys", done(merged, planMigration(merged, split)!), {}],
    ["has had keys again", migrated(migrated(merged, split), { kind: "merge", shard: 1, into: 0 }), {}],
    [
      "grants advisory locks",
      migrated(bootstrapped(3, 2), { kind: "merge", shard: 0, into: 1 }),
      { shard: 0 },
    ],
  ])("is rejected for a shard that %s", (_, state, other) => {
    expect(() => done(state, { ...removal, ...other })).toThrow(/cannot be removed/);
  });
});

test("changing one growth setting leaves the other unchanged", () => {
  const off = done(bootstrapped(3, 1), { kind: "setGrowth", isAutomatic: false });
  const limited = decodeState(encodeState(done(off, { kind: "setGrowth", bytesMax: 2 ** 33 })));
  expect(limited.growth).toEqual({ isAutomatic: false, bytesMax: 2 ** 33 });
});

test("a stored state with a removed shard and growth settings can be read", () => {
  const stored =
    "CAUSB2NsdXN0ZXIYAigDMAE6JwgBEgxob3N0LTE6NTAwNTEhAAAAAAAA8D8oATIIZGlzay0xLTE4AUIGEgQIARABQgoIgIBAEgQIARABShwIARISCAEQASIMCICAgIAIEICAgIAQKgQIARBNUggIABCAgICAIA==";
  expect(decodeState(Buffer.from(stored, "base64"))).toMatchObject({
    migrations: { removed: [{ shard: 1, idFloor: 77 }] },
    growth: { isAutomatic: false, bytesMax: 2 ** 33 },
  });
});

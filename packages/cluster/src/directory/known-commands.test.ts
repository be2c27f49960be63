/** Tests that no command reaches the directory's log while a member does not support it. */
import { expect, test } from "vitest";
import { bootstrapped, done, migrated } from "../../test/directory-arbitraries.ts";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import { planMigration } from "../migration/plan-migration.ts";
import type { CallNode } from "./directory.ts";
import { ensureKnown } from "./known-commands.ts";

const fresh = bootstrapped(3, 2);
const merged = migrated(fresh, { kind: "merge", shard: 1, into: 0 });
const split = planMigration(fresh, { kind: "split", shard: 0 })!;
const removal = { kind: "removeShard", shard: 1, epoch: 1, idFloor: 0 } as const;
const off = { kind: "setGrowth", isAutomatic: false } as const;
const lost = { kind: "cancelMove", group: 0, add: { node: 4, incarnation: 3 }, isLost: true } as const;
const admission = { node: 4, nonce: "disk-4-1", address: "host-4:1", zone: undefined, weight: 1 };
const leaving = done(done(fresh, { kind: "admit", admission }), { kind: "remove", node: 3 });

test.each([
  ["the first migration", split, fresh, [], false],
  ["the first migration", split, fresh, ["supportsMigrations"], true],
  ["a later migration", split, merged, [], true],
  ["the first removal", removal, merged, ["supportsMigrations"], false],
  ["the first removal", removal, merged, ["usage"], true],
  ["the first setting", off, fresh, ["supportsMigrations"], false],
  ["a setting after a removal", off, done(merged, removal), [], true],
  ["a lost new replica", lost, done(merged, removal), ["supportsMigrations", "usage"], false],
  ["a leaving host of the directory that is older", split, leaving, ["fetch"], false],
  ["a leaving host of the directory that is down", lost, leaving, [], true],
  ["a lost new replica", lost, fresh, ["supportsLostReplicas"], true],
])("%s, case %#", async (_, command, state, answered: string[], isLetThrough) => {
  const runtime = new ManualRuntime();
  const call: CallNode = async (node, { kind }) => {
    if (node === 3 && !answered.includes(kind)) throw new Error("a request has unknown fields");
    return { kind: "nothingNew" };
  };
  const refusal = ensureKnown(command, state, { runtime, call, isClosed: () => false }).catch(String);
  await runtime.pass(10_000);
  expect(await refusal).toEqual(isLetThrough ? undefined : expect.stringContaining("Node 3"));
});

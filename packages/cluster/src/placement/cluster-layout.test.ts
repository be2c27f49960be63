/** Tests the default layout of a cluster, and that the directory and the key map have the same limits. */
import { expect, test } from "vitest";
import { admissionOf } from "../../test/directory-arbitraries.ts";
import { applyCommand } from "../directory/apply.ts";
import { bootstrapState } from "../directory/membership/bootstrap.ts";
import { REPLICAS_DEFAULT, REPLICAS_MAX, SHARDS_DEFAULT, SHARDS_MAX } from "./cluster-layout.ts";
import { KeyMap } from "./key-map.ts";
import { ShardMapPlacement } from "./shard-map-placement.ts";

const nodes = [1, 2, 3, 4, 5];
const state = bootstrapState(
  "cluster",
  nodes.map((node) => admissionOf(node)),
  {},
);

test("a cluster bootstrapped without a layout has the default number of shards and replicas", () => {
  expect(state).toMatchObject({ shardCount: SHARDS_DEFAULT, replicas: REPLICAS_DEFAULT });
  const fixed = new ShardMapPlacement({ shardCount: 1, nodes: nodes.map((id) => ({ id })) });
  expect(fixed.replicasOf(0)).toHaveLength(REPLICAS_DEFAULT);
});

test("the directory and the key map enforce the same limits", () => {
  const outcomeOf = (replicas: number) => applyCommand(state, { kind: "setReplicas", replicas }).outcome.kind;
  expect([REPLICAS_MAX, REPLICAS_MAX + 1].map(outcomeOf)).toEqual(["done", "refused"]);
  expect(new KeyMap({ shardCount: SHARDS_MAX }).shardCount).toBe(SHARDS_MAX);
  expect(() => new KeyMap({ shardCount: SHARDS_MAX + 1 })).toThrow(RangeError);
});

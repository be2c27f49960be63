/** Random members, commands and states of the directory, for property tests. */
import * as fc from "fast-check";
import { applyCommand } from "../src/directory/apply.ts";
import type { Admission, DirectoryCommand } from "../src/directory/command.ts";
import { bootstrapState } from "../src/directory/membership/bootstrap.ts";
import { keysOf, migrationsOf, shardsOf, spareShards } from "../src/directory/migration-changes.ts";
import { DIRECTORY_GROUP, type DirectoryState } from "../src/directory/state.ts";
import { planMigration, type ShardChange } from "../src/migration/plan-migration.ts";

export const admissionOf = (node: number, life = 1): Admission => ({
  node,
  nonce: `disk-${node}-${life}`,
  address: `host-${node}:5005${node}`,
  zone: node % 2 === 0 ? "even" : undefined,
  weight: 1,
});

export function bootstrapped(nodes: number, shards: number, replicas = 3): DirectoryState {
  const founders = Array.from({ length: nodes }, (_, index) => admissionOf(index + 1));
  return bootstrapState("cluster", founders, { shardCount: shards, replicas });
}

const node = fc.integer({ min: 1, max: 7 });
const group = fc.oneof(fc.integer({ min: 0, max: 3 }), fc.constant(DIRECTORY_GROUP));

/** Commands that are sometimes valid: `which` picks among the existing replicas. */
export const intention = fc.record({
  kind: fc.constantFrom(
    "admit",
    "wipe",
    "update",
    "remove",
    "beginMove",
    "endMove",
    "cancelMove",
    "retire",
    "setReplicas",
    "split",
    "merge",
    "cancelMigration",
    "endMigration",
    "removeShard",
    "setGrowth",
  ),
  node,
  group,
  which: fc.nat(9),
  hasAdd: fc.boolean(),
  hasRemove: fc.boolean(),
});

export type Intention = typeof intention extends fc.Arbitrary<infer T> ? T : never;

/** The command that an intention stands for in a state. */
export function commandFor(
  state: DirectoryState,
  { kind, node, group, which, hasAdd, hasRemove }: Intention,
): DirectoryCommand {
  const record = state.groups.get(group) ?? state.groups.get(DIRECTORY_GROUP)!;
  const replica = record.replicas[which % Math.max(1, record.replicas.length)];
  switch (kind) {
    case "admit":
      return {
        kind: "admit",
        admission: { ...admissionOf(node), nonce: state.members.get(node)?.nonce ?? `disk-${node}-1` },
      };
    case "wipe":
      return { kind: "admit", admission: admissionOf(node, 1 + which) };
    case "update":
      return { kind: "update", node, address: `moved-${which}:1`, weight: hasAdd ? 1 + which : undefined };
    case "remove":
      return { kind: "remove", node };
    case "retire":
      return { kind: "retire", node };
    case "setReplicas":
      return { kind: "setReplicas", replicas: which };
    case "split":
    case "merge":
      return beginningOf(state, kind, which, node);
    case "removeShard": {
      const shard = spareShards(state)[0] ?? group;
      return { kind, shard, epoch: keysOf(state).epochOf(shard), idFloor: which * 2 ** 48 };
    }
    case "setGrowth":
      return {
        kind,
        isAutomatic: hasAdd ? hasRemove : undefined,
        bytesMax: hasRemove ? which * 2 ** 32 : undefined,
      };
    case "cancelMigration":
      return { kind, migrationNumber: migrationsOf(state).last + (which % 2) };
    case "endMigration":
      return { kind, migrationNumber: migrationsOf(state).last + (which % 2), isDone: hasAdd };
    case "beginMove":
      return {
        kind: "beginMove",
        group: record.group,
        add: hasAdd ? node : undefined,
        remove: hasRemove ? replica : undefined,
      };
    case "endMove":
      return {
        kind: "endMove",
        group: record.group,
        move: record.move ?? { add: undefined, remove: replica },
      };
    default:
      return {
        kind: "cancelMove",
        group: record.group,
        add: record.move?.add ?? { node, incarnation: 1 },
        isLost: node % 2 === 0,
      };
  }
}

/** A migration as `khonsu shards` starts it, or one that moves arbitrary keys. */
function beginningOf(
  state: DirectoryState,
  kind: "split" | "merge",
  which: number,
  node: number,
): DirectoryCommand {
  const shards = shardsOf(state);
  const [shard, into] = [shards[which % shards.length]!, shards[node % shards.length]!];
  const spans = [{ from: which * 1000, to: 2 ** 31 + which }];
  const odd = { kind: "beginMigration", source: shard, target: into, spans, founders: [node] } as const;
  try {
    return planMigration(state, kind === "split" ? { kind, shard } : { kind, shard, into }) ?? odd;
  } catch {
    return odd;
  }
}

/** Every state that a list of intentions leads to, with the command and the previous state. */
export function* history(start: DirectoryState, intentions: readonly Intention[]) {
  let before = start;
  for (const each of intentions) {
    const command = commandFor(before, each);
    const { state, outcome } = applyCommand(before, command);
    const after = state!;
    yield { before, command, after, outcome };
    before = after;
  }
}

/** The state after a command that must not be rejected. */
export function done(state: DirectoryState, command: DirectoryCommand): DirectoryState {
  const { outcome, state: next } = applyCommand(state, command);
  if (outcome.kind === "refused") throw new Error(outcome.refusal.message);
  return next!;
}

/** The state after a complete migration. */
export function migrated(state: DirectoryState, change: ShardChange): DirectoryState {
  const begun = done(state, planMigration(state, change)!);
  return done(begun, { kind: "endMigration", migrationNumber: migrationsOf(begun).last, isDone: true });
}

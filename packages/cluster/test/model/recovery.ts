/**
 * Recovery in the model. If an unfinished transaction blocks a client or a shard, they ask its home shard for
 * the outcome, and pass it on to the participants. If the home shard has not decided yet, it may be told to
 * abort (TX-14, TX-15).
 */
import type { TransactionId } from "@khonsu/2pc";
import type { World } from "./world.ts";

const ABORT = { kind: "aborted", reason: { kind: "recovery" } } as const;

/** Queries home, occasionally makes it abort an undecided transaction, and passes the outcome to `shard`. */
export function* help(world: World, id: TransactionId, shard: number): Generator<void, void, undefined> {
  const before = world.statusAtHome(id).kind;
  yield;
  const isOpen = before === "unknown" || before === "prepared";
  if (isOpen && world.random.chance(40)) world.send(id.home, { kind: "decide", id, outcome: ABORT });
  yield;
  yield* spread(world, id, shard);
}

/** Sends home's decision, if there is one, to a participant, and acknowledges it to home. */
export function* spread(world: World, id: TransactionId, shard: number): Generator<void, void, undefined> {
  if (shard === id.home) return;
  const outcome = world.statusAtHome(id);
  if (outcome.kind !== "committed" && outcome.kind !== "aborted" && outcome.kind !== "expired") return;
  yield;
  const status = world.send(shard, { kind: "decide", id, outcome });
  if (status?.kind !== "committed") return;
  yield;
  const item = { id, participants: [shard] };
  const isCollected = world.random.chance(50);
  world.send(
    id.home,
    isCollected ? { kind: "acknowledgements", items: [item] } : { kind: "acknowledge", ...item },
  );
}

/** Runs recovery for the unfinished transactions of a shard. */
export function* recoverOne(world: World): Generator<void, void, undefined> {
  const { leader } = world.random.pick(world.shards);
  const unfinished = [...leader.unfinished()];
  if (unfinished.length === 0) return;
  const entry = world.random.pick(unfinished);
  if (entry.state === "prepared") yield* help(world, entry.id, leader.shard);
  else for (const shard of entry.unacknowledged) yield* spread(world, entry.id, shard);
}

/** After the faults have stopped, finishes all unfinished transactions. */
export function heal(world: World): void {
  for (const { leader } of world.shards) {
    for (const entry of [...leader.unfinished()]) {
      const { id } = entry;
      for (let tries = 0; tries < 200 && leader.statusOf(id).kind === "prepared"; tries++) {
        for (const _ of help(world, id, leader.shard));
      }
    }
  }
  for (const replicas of world.shards) replicas.catchUpFully();
}

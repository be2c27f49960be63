/** A large change does not hold back the log, and has the same outcome on a follower (TB-17). */
import type { Runtime } from "@khonsu/core";
import { BEFORE_ANY } from "@khonsu/core/isolation";
import { defineOf, encodeTableChange } from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";
import { type RecordBatch, tableFromArrays } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { change, merge, put, range, verdictOf, writeOf } from "../../test/table-log.ts";
import type { Consensus } from "../ports/consensus.ts";
import { LATEST_VERSION } from "../shard/feature-versions.ts";
import type { KeyOperation, ShardTransaction } from "../shard/transaction.ts";
import { HybridClock } from "../time/hybrid-clock.ts";
import { toBatch } from "../values/stored-value.ts";
import { encodeCommand } from "../wire/command-codec.ts";
import { stateHash } from "../wire/state-hash.ts";
import { ShardLog } from "./shard-log.ts";
import { DEFAULT_TIMEOUTS, ShardReplica } from "./shard-replica.ts";

function seats(from: number, count: number, seatOf = (id: number): number => id): RecordBatch {
  const id = Int32Array.from({ length: count }, (_, i) => from + i);
  return tableFromArrays({ id, seat: id.map(seatOf) }).batches[0]!;
}

/** A leader whose clock ends a slice after every step, and a follower that never pauses. */
class Shard {
  readonly follower = new ShardLog(0, vi.fn());
  readonly leader: ShardLog;
  /** The pauses of the leader so far, and those for which its log has waited. */
  pauses = 0;
  logPauses = 0;
  readonly #replica: ShardReplica;
  #entries = 0;
  #ids = 0;
  #applied: Promise<unknown> = Promise.resolve();

  constructor() {
    let now = 0;
    const schedule = (_: number, run: () => void) => {
      this.pauses++;
      const timer = setImmediate(run);
      return () => clearImmediate(timer);
    };
    const runtime = { now: () => (now += 10), schedule } as unknown as Runtime;
    this.leader = new ShardLog(0, vi.fn(), vi.fn(), runtime);
    const consensus = { status: () => ({ isLeader: true }), propose: this.propose } as unknown as Consensus;
    const [clock, callHome] = [new HybridClock(() => 1), vi.fn()];
    const timeouts = DEFAULT_TIMEOUTS;
    this.#replica = new ShardReplica({ log: this.leader, consensus, runtime, clock, callHome, timeouts });
  }

  readonly propose = (entry: Uint8Array): Promise<unknown> => {
    this.#applied = this.#applied.then(async () => {
      const before = this.pauses;
      await this.leader.prepare(entry);
      this.logPauses += this.pauses - before;
      const applied = this.leader.apply(++this.#entries, entry);
      expect(applied.status).toEqual(this.follower.apply(this.#entries, entry).status);
      return applied;
    });
    return this.#applied;
  };

  async commit(operation: KeyOperation, key = "table", more: Partial<ShardTransaction> = {}) {
    const times = { snapshot: this.leader.machine.clock, proposed: BEFORE_ANY, observed: BEFORE_ANY };
    const parts = { reads: [], ranges: [], writes: [writeOf(operation, key)], readBack: [] };
    const request = { isolation: "serializable", supportsTables: true, ...times, ...parts, ...more } as const;
    const id = { birth: ++this.#ids, random: this.#ids, home: 0 };
    const commit = { kind: "commit", id, participants: [0], request, votes: undefined } as const;
    return verdictOf((await this.#replica.participate(commit))!);
  }

  /** As the recovery of another node does to the last commit. */
  async abort() {
    const id = { birth: this.#ids, random: this.#ids, home: 0 };
    const outcome = { kind: "aborted", reason: { kind: "recovery" } } as const;
    return verdictOf((await this.#replica.participate({ kind: "decide", id, outcome }))!);
  }

  async afterPauses(count: number): Promise<void> {
    for (const end = this.pauses + count; this.pauses < end && this.leader.isPreparing;)
      await new Promise(setImmediate);
  }

  expectSameRows(): void {
    const [own, other] = [this.leader, this.follower].map(({ machine }) =>
      Buffer.from(encodeBatches([toBatch(machine.versions.newest("table")!.value!.decode())])),
    );
    expect(own!.equals(other!)).toBe(true);
    expect(stateHash(this.leader.machine)).toBe(stateHash(this.follower.machine));
  }
}

async function loaded(): Promise<Shard> {
  const shard = new Shard();
  await shard.propose(encodeCommand({ kind: "featureVersion", version: LATEST_VERSION }));
  await shard.commit(put(seats(0, 80_000)));
  const define = defineOf({ key: "id", indexes: { bySeat: { on: ["seat"], unique: true } } });
  await shard.commit({ kind: "merge", steps: [{ ...encodeTableChange(define), keyColumn: undefined }] });
  shard.pauses = shard.logPauses = 0;
  return shard;
}

const CHANGES = [
  [
    "an update",
    merge(
      seats(0, 30_000, (id) => -id),
      "id",
    ),
    "committed",
  ],
  [
    "a duplicate",
    merge(
      seats(0, 30_000, (id) => id + 1),
      "id",
    ),
    "KHONSU_CONSTRAINT_VIOLATED",
  ],
  ["a deletion in a copy", change(undefined, range(0, 30_000)), "committed"],
  ["a deletion in place", change(undefined, range(0, 9000)), "committed"],
] as const;

const readWhole = ({ leader }: Shard) => ({
  reads: [{ key: "table", version: leader.machine.versions.identity("table") }],
});

test.for(CHANGES)("another table is written while %s is computed", async ([, operation, verdict]) => {
  const shard = await loaded();
  let isDone = false;
  const large = shard.commit(operation, "table", readWhole(shard)).finally(() => (isDone = true));
  await shard.afterPauses(3);
  expect([await shard.commit(put(seats(0, 1)), "other"), isDone]).toEqual(["committed", false]);
  expect(await large).toBe(verdict);
  expect(shard.logPauses).toBeLessThan(4);
  shard.expectSameRows();
});

test("an abort does not overtake a commit that is being computed", async () => {
  const shard = await loaded();
  const large = shard.commit(CHANGES[0][1]);
  await shard.afterPauses(3);
  expect([await shard.abort(), await large]).toEqual(["committed", "committed"]);
});

test.for(CHANGES)("a write of the table outdates the result of %s", async ([, operation, verdict]) => {
  for (const isRead of [false, true]) {
    const shard = await loaded();
    const large = shard.commit(operation, "table", isRead ? readWhole(shard) : {});
    await shard.afterPauses(7);
    const small = shard.commit(change(seats(70_000, 1, () => 1e6)));
    expect([await small, await large]).toEqual(["committed", isRead ? "conflict" : verdict]);
    shard.expectSameRows();
  }
});

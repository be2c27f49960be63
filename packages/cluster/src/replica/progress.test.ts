/** Tests that no request of a replica waits for an endless chain of transactions (TX-50, TX-51). */
import type { TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import { change, cities, merge, TableLog, writeOf } from "../../test/table-log.ts";
import type { Consensus } from "../ports/consensus.ts";
import { LATEST_VERSION } from "../shard/feature-versions.ts";
import type { KeyOperation } from "../shard/transaction.ts";
import { HybridClock } from "../time/hybrid-clock.ts";
import { decodeCommand } from "../wire/command-codec.ts";
import { ShardLog } from "./shard-log.ts";
import { DEFAULT_TIMEOUTS, ShardReplica } from "./shard-replica.ts";

const NONE = 0 as CommitTimestamp;

/** A table of which a row is always prepared: each decision is followed by another prepare. */
function setUp() {
  const [source, log, runtime] = [
    new TableLog(LATEST_VERSION),
    new ShardLog(0, () => {}),
    new ManualRuntime(),
  ];
  let row = 0;
  const prepareNext = () => {
    if (row++ > 20) throw new Error("The request does not end");
    source.prepare(change(cities([row])));
    for (const entry of source.entries.splice(0)) log.apply(0, entry);
  };
  for (const id of [100, 101]) source.commit(change(cities([id])));
  prepareNext();
  const propose = async (entry: Uint8Array) => {
    const applied = log.apply(0, entry);
    if (decodeCommand(entry).kind === "decide") prepareNext();
    return applied;
  };
  const consensus = { propose, readBarrier: async () => {}, status: () => ({ isLeader: true }) };
  const callHome = async (id: TransactionId) => {
    const value = { timestamp: log.machine.preparedAs(id)!.timestamp, ignored: [] };
    return { kind: "committed", value } as const;
  };
  const clock = new HybridClock(() => 1);
  const services = { callHome, clock, consensus: consensus as unknown as Consensus, log, runtime };
  return { replica: new ShardReplica({ ...services, timeouts: DEFAULT_TIMEOUTS }), runtime };
}

test("read committed ends although a writer of the table is always prepared", async () => {
  const [time, request] = [{ kind: "newest", timestamp: NONE } as const, { keys: ["table"], ranges: [] }];
  const response = await setUp().replica.serve({ kind: "read", time, isFresh: false, request });
  expect(response.kind).toBe("read");
});

test("a rival that may have locks in another shard gives way, and one without locks waits", async () => {
  const { replica, runtime } = setUp();
  const results: unknown[] = [];
  const submit = (birth: number, participants: number[], operation: KeyOperation) => {
    const times = { snapshot: NONE, proposed: NONE, observed: NONE };
    const writes = [writeOf(operation)];
    const request = {
      isolation: "serializable",
      ...times,
      reads: [],
      ranges: [],
      readBack: [],
      writes,
    } as const;
    const id = { birth, random: 0, home: 1 };
    void replica
      .certify({ kind: "prepare", id, participants, request })!
      .then(({ kind }) => results.push([birth, kind]));
  };
  submit(50, [0, 1], merge(cities([50])));
  await runtime.pass(DEFAULT_TIMEOUTS.lockMs + 1);
  submit(51, [0, 1], change(cities([51])));
  submit(52, [0, 1, 2], change(cities([52])));
  await runtime.pass(DEFAULT_TIMEOUTS.lockMs + 1);
  expect(results).toEqual([[52, "refused"]]);
});

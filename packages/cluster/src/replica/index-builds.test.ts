/**
 * Tests that a commit uses the indexes that were built for it (TB-15), and needs no memory for them (TX-54).
 */
import { rowType } from "@khonsu/core";
import { alterOf, defineOf, encodeTableChange, type TableChange } from "@khonsu/core/tables";
import { Int32 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import { change, put, range, TableLog, writeOf } from "../../test/table-log.ts";
import type { Command } from "../shard/command.ts";
import { LATEST_VERSION } from "../shard/feature-versions.ts";
import type { ShardStatus } from "../shard/state-machine.ts";
import type { KeyOperation, ShardTransaction } from "../shard/transaction.ts";
import type { Rows } from "../values/rows.ts";
import { tableBy } from "../values/stored-value.ts";
import { IndexBuilds, writesToBuild } from "./index-builds.ts";
import { estimateMemory } from "./memory-estimate.ts";
import { ShardLog } from "./shard-log.ts";

const Seat = rowType({ id: new Int32(), seat: new Int32() }, { key: "id" });
const seats = Seat.toBatch(range(0, 30_000).map((id) => ({ id, seat: id })));
const BY_SEAT = { key: "id", indexes: { bySeat: { on: ["seat"] } } };

function transactionOf(tableChange: TableChange): ShardTransaction {
  const steps = [{ ...encodeTableChange(tableChange), keyColumn: undefined }];
  const times = { snapshot: 1, proposed: 0, observed: 0 } as Pick<
    ShardTransaction,
    "snapshot" | "proposed" | "observed"
  >;
  const writes = [writeOf({ kind: "merge", steps })];
  return {
    isolation: "serializable",
    ...times,
    reads: [],
    ranges: [],
    writes,
    readBack: [],
    supportsTables: true,
  };
}

function loaded() {
  const [runtime, log] = [new ManualRuntime(), new TableLog(LATEST_VERSION)];
  log.commit(put(seats));
  const builds = new IndexBuilds(runtime);
  const apply = (command: Extract<Command, { id: unknown }>) => {
    const status = log.machine.apply(command).status!;
    builds.note(command, status);
    return status;
  };
  let birth = 100;
  const commit = (request: ShardTransaction) => {
    const id = { birth: birth++, random: 0, home: 0 };
    return apply({ kind: "commit", id, participants: [0], request, votes: undefined }).kind;
  };
  return { runtime, apply, commit, machine: log.machine, builds };
}

test.each([
  ["with", { ...BY_SEAT, schema: Seat.schema }],
  ["without", BY_SEAT],
])("a definition %s columns takes over its build, and a retry is not charged for it", async (_, options) => {
  const shard = loaded();
  const { builds, machine, runtime, commit } = shard;
  const transaction = transactionOf(defineOf(options));
  expect(estimateMemory(transaction, false, shard)).toBeDefined();
  const [write] = writesToBuild(transaction, machine);
  builds.start(write!, machine);
  await runtime.pass(0);
  expect(estimateMemory(transaction, false, shard)).toBeUndefined();
  await builds.offerTo(transaction.writes);
  using adopting = vi.spyOn(Object.getPrototypeOf(tableBy(seats, "id", "")) as Rows, "adoptingIndexesOf");
  expect([builds.has(write!), commit(transaction), builds.has(write!)]).toEqual([true, "committed", false]);
  expect(adopting.mock.calls.map(([built]) => built.isIndexed)).toEqual([false]);
});

test.each(["aborted", "committed"] as const)(
  "the indexes of a prepared transaction that is %s serve only a retry",
  async (kind) => {
    const { apply, builds, machine, runtime } = loaded();
    const [first, retry] = [0, 1].map(() => transactionOf(defineOf(BY_SEAT))) as [
      ShardTransaction,
      ShardTransaction,
    ];
    const [write] = writesToBuild(first, machine);
    builds.start(write!, machine);
    await runtime.pass(0);
    await builds.offerTo(first.writes);
    const id = { birth: 50, random: 0, home: 1 };
    const vote = apply({ kind: "prepare", id, participants: [0, 1], request: first });
    const prepared = machine.preparedAs(id)!.installs[0]!.value!.table!;
    const { value } = vote as Extract<ShardStatus, { kind: "prepared" }>;
    apply({
      kind: "decide",
      id,
      outcome: kind === "aborted" ? { kind, reason: { kind: "recovery" } } : { kind, value },
    });
    expect(builds.has(write!)).toBe(kind === "aborted");
    await builds.offerTo(retry.writes);
    apply({
      kind: "commit",
      id: { ...id, home: 0 },
      participants: [0],
      request: { ...retry, snapshot: machine.clock },
      votes: undefined,
    });
    expect([prepared.isIndexed, machine.versions.newest(write!.key)!.value!.table!.isIndexed]).toEqual([
      kind === "committed",
      true,
    ]);
  },
);

/** Builds `bySeat` for a declared table, lets `meanwhile` commit, and counts what the commit has to do. */
async function indexedAfter(meanwhile: KeyOperation) {
  const { builds, machine, runtime, commit } = loaded();
  commit(transactionOf(defineOf({ key: "id" })));
  const transaction = transactionOf(defineOf(BY_SEAT));
  builds.start(writesToBuild(transaction, machine)[0]!, machine);
  await runtime.pass(0);
  expect(commit({ ...transaction, snapshot: machine.clock, writes: [writeOf(meanwhile)] })).toBe("committed");
  await builds.offerTo(transaction.writes);
  const before = machine.versions.newest("table")!.value!.table!;
  using declaring = vi.spyOn(Object.getPrototypeOf(before) as Rows, "redefined");
  expect(commit({ ...transaction, snapshot: machine.clock })).toBe("committed");
  const copies = declaring.mock.calls.filter(([, copiesIndexes]) => copiesIndexes).length;
  const table = machine.versions.newest("table")!.value!.table!;
  const [low, high] = [
    { values: [], isAfter: false },
    { values: [7], isAfter: true },
  ];
  const firstIds = ["", "bySeat"].map((index) =>
    table.selectCells({ index, low, high, isReverse: false, limit: 100 }, "").map(([id]) => id),
  );
  return { copies, firstIds, isEarlierIndexed: before.isIndexed };
}

test("the commit takes the existing indexes from its build too, without the rows deleted since", async () => {
  const firstIds = [0, 1, 2, 4, 6, 7];
  expect(await indexedAfter(change(undefined, [3, 5]))).toEqual({
    copies: 0,
    firstIds: [firstIds, firstIds],
    isEarlierIndexed: true,
  });
});

test("the commit copies an existing index that its build cannot supply", async () => {
  expect(await indexedAfter(put(seats.slice(5)))).toEqual({
    copies: 1,
    firstIds: [range(5, 8), range(5, 8)],
    isEarlierIndexed: true,
  });
});

test("dropping an index needs no build, and little memory", () => {
  const shard = loaded();
  shard.commit(transactionOf(defineOf(BY_SEAT)));
  const transaction = transactionOf(alterOf({ dropIndexes: ["bySeat"] }));
  expect(writesToBuild(transaction, shard.machine)).toEqual([]);
  expect(estimateMemory(transaction, false, shard)).toBeUndefined();
});

test("a build that finds nothing missing leaves the indexes to the table that snapshots read", async () => {
  const { builds, machine, runtime, commit } = loaded();
  const define = () => transactionOf(defineOf({ ...BY_SEAT, reuseNames: true }));
  commit(define());
  const read = machine.versions.newest("table")!.value!.decode() as Rows;
  const transaction = define();
  const [write] = writesToBuild(transaction, machine);
  builds.start(write!, machine);
  await runtime.pass(0);
  expect(commit(transactionOf(alterOf({ dropIndexes: ["bySeat"] })))).toBe("committed");
  await builds.offerTo(transaction.writes);
  expect([commit(transaction), read.isIndexed]).toEqual(["committed", true]);
});

test.each([true, false])("only a leader runs two builds of one table: %s", async (isLeader) => {
  const [runtime, source] = [new ManualRuntime(), new TableLog(LATEST_VERSION)];
  source.commit(put(seats));
  const writes = [BY_SEAT, { key: "id" }].map((options) => transactionOf(defineOf(options)).writes[0]!);
  for (const write of writes) source.apply({ kind: "build", write });
  const log = new ShardLog(
    0,
    () => {},
    undefined,
    runtime,
    () => isLeader,
  );
  for (const entry of source.entries) log.apply(0, entry);
  await runtime.pass(0);
  expect(writes.map((write) => log.builds!.has(write))).toEqual([isLeader, true]);
});

test.each([true, false])(
  "a duplicate counts only for its own build, without a prepared writer: %s",
  async (isLocked) => {
    const [runtime, log] = [new ManualRuntime(), new TableLog(LATEST_VERSION)];
    log.commit(put(seats));
    log.commit(change(Seat.toBatch([{ id: 1, seat: 2 }])));
    if (isLocked) log.prepare(change(undefined, [1]));
    const indexes = { bySeat: { on: ["seat"], unique: true } };
    const [write] = transactionOf(defineOf({ key: "id", indexes })).writes;
    const builds = new IndexBuilds(runtime);
    const started = [0, 1].map(() => builds.start(write!, log.machine));
    await runtime.pass(0);
    expect(started.map((build) => builds.violationOf(write!, [build]) !== undefined)).toEqual([
      !isLocked,
      false,
    ]);
  },
);

test("concurrent builds take one slice in a turn of the event loop, and all of them end", async () => {
  const { machine } = loaded();
  const due: (() => void)[] = [];
  let time = 0;
  const schedule = (_: number, run: () => void) => {
    due.push(run);
    return () => {};
  };
  const builds = new IndexBuilds({ now: () => (time += 10), random: () => 0, schedule });
  for (const name of ["a", "b", "c"]) {
    const request = transactionOf(defineOf({ key: "id", indexes: { [name]: { on: ["seat"] } } }));
    void builds.start(writesToBuild(request, machine)[0]!, machine);
  }
  while (builds.isBuilding) {
    expect(due).toHaveLength(1);
    due.pop()!();
    await new Promise((resolve) => setImmediate(resolve));
  }
});

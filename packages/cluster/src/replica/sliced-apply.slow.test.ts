/**
 * Tests that a replica builds indexes in slices, with the outcomes of one that never pauses (TB-13, TX-41).
 */
import type { Runtime } from "@khonsu/core";
import { RowStore } from "@khonsu/core/internal";
import { BEFORE_ANY, type CommitTimestamp } from "@khonsu/core/isolation";
import { defineOf, encodeQuery, encodeTableChange, FIRST, LAST } from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";
import { Int32, type RecordBatch, Schema, Table, tableFromArrays, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test, vi } from "vitest";
import {
  change,
  merge,
  pictures,
  put,
  range,
  restored,
  TableLog,
  verdictOf,
  writeOf,
} from "../../test/table-log.ts";
import { toPieces } from "../migration/pieces.ts";
import { KeyMap } from "../placement/key-map.ts";
import { LATEST_VERSION, SAVED_TABLES_VERSION } from "../shard/feature-versions.ts";
import { readAt } from "../shard/read.ts";
import { summaryOf } from "../shard/tables/table-summary.ts";
import type { KeyOperation, RowsRead } from "../shard/transaction.ts";
import type { Rows } from "../values/rows.ts";
import { chunksOf, toBatch } from "../values/stored-value.ts";
import { encodeCommand } from "../wire/command-codec.ts";
import { stateHash } from "../wire/state-hash.ts";
import { ShardLog } from "./shard-log.ts";

const ROWS = 80_000;

/** Its clock ends a slice after every step. */
class SteppingRuntime {
  pauses = 0;
  onPause = (): void => {};
  #now = 0;
  now = (): number => (this.#now += 1000);
  schedule = (_: number, run: () => void): (() => void) => {
    this.pauses++;
    this.onPause();
    queueMicrotask(run);
    return () => {};
  };
}

function seats(from: number, count: number, seatOf = (id: number): number => id): RecordBatch {
  const id = Int32Array.from({ length: count }, (_, i) => from + i);
  return tableFromArrays({ id, seat: id.map(seatOf) }).batches[0]!;
}

const DEFINE: KeyOperation = {
  kind: "merge",
  steps: [
    {
      ...encodeTableChange({
        kind: "define",
        schema: seats(0, 1).schema,
        key: ["id"],
        indexes: [{ name: "bySeat", on: ["seat"], unique: true }],
      }),
      keyColumn: undefined,
    },
  ],
};

/** One replica that never pauses, and one that prepares each entry. */
class Replicas {
  readonly direct = new TableLog(LATEST_VERSION, { supportsTables: true });
  readonly runtime = new SteppingRuntime();
  sliced = this.#newLog();
  #applied = 0;

  #newLog(): ShardLog {
    return new ShardLog(0, vi.fn(), vi.fn(), this.runtime as unknown as Runtime);
  }

  get table(): Rows {
    return this.sliced.machine.versions.newest("table")!.value!.decode() as Rows;
  }

  /**
   * @param cellsMax how many cells `apply` may read
   * @returns the verdict, and whether the replica paused several times and left no indexing to `apply`
   */
  async commit(operation: KeyOperation, cellsMax = 0): Promise<[string | undefined, boolean]> {
    this.direct.commit(operation);
    const { machine, entries } = this.direct;
    for (const entry of entries.slice(this.#applied, -1)) this.sliced.apply(++this.#applied, entry);
    const [entry, hash] = [entries.at(-1)!, stateHash(this.sliced.machine)];
    this.runtime.pauses = 0;
    await this.sliced.prepare(entry);
    expect(stateHash(this.sliced.machine)).toBe(hash);
    const cell = vi.spyOn(RowStore.prototype, "cell");
    const { status } = this.sliced.apply(++this.#applied, entry);
    const isSliced = this.runtime.pauses > 3 && cell.mock.calls.length <= cellsMax;
    cell.mockRestore();
    expect(stateHash(this.sliced.machine)).toBe(stateHash(machine));
    return [verdictOf(status), isSliced];
  }

  async catchUp(): Promise<void> {
    for (const entry of this.direct.entries.slice(this.#applied)) {
      await this.sliced.prepare(entry);
      this.sliced.apply(++this.#applied, entry);
    }
    expect(stateHash(this.sliced.machine)).toBe(stateHash(this.direct.machine));
  }

  /** The most cells that the action reads without a pause. */
  async longestStep(action: () => unknown): Promise<number> {
    const { cell } = RowStore.prototype;
    const counts = [0];
    this.runtime.onPause = () => void counts.push(0);
    // A spy would keep the arguments of every call.
    RowStore.prototype.cell = function (rowId, column) {
      counts[counts.length - 1]!++;
      return cell.call(this, rowId, column);
    };
    try {
      await action();
    } finally {
      RowStore.prototype.cell = cell;
    }
    return Math.max(...counts);
  }

  async read(read: Partial<RowsRead>, at = this.sliced.machine.clock): Promise<void> {
    const { keyIndexes, machine } = this.sliced;
    const rows = [{ key: "table", keyColumn: "id", rows: [], ...read }];
    await keyIndexes!.forReads(rows, machine.versions, at);
    expect(readAt(machine, at, { keys: [], ranges: [], rows })).toMatchObject({
      rows: [{ found: expect.any(Uint8Array) }],
    });
  }

  async restart(): Promise<void> {
    const pieces = [...this.sliced.save()];
    this.sliced = this.#newLog();
    await this.sliced.restoreFrom(
      (async function* () {
        yield* pieces;
      })(),
    );
  }
}

/** A step that indexes a whole table of this size reads at least as many cells. */
const INDEXED_ROWS = 40_000;

async function loaded(...operations: KeyOperation[]): Promise<Replicas> {
  const replicas = new Replicas();
  for (const each of [put(seats(0, INDEXED_ROWS)), ...operations]) replicas.direct.commit(each);
  await replicas.catchUp();
  return replicas;
}

const FIRST_ROW = encodeQuery({ index: "", low: FIRST, high: LAST, isReverse: false, limit: 1 });
const DONE = ["committed", true];
const VIOLATED = ["KHONSU_CONSTRAINT_VIOLATED", true];

test("an index, a write, an append and an upsert are computed before their entry is applied", async () => {
  const replicas = new Replicas();
  await replicas.commit(put(seats(0, 20_000)));
  expect(await replicas.commit(DEFINE)).toEqual(DONE);
  expect(await replicas.commit(put(seats(0, 20_000, (id) => id % 19_999)))).toEqual(VIOLATED);
  expect(await replicas.commit(put(seats(0, 20_000, (id) => -id)))).toEqual(DONE);
  expect(await replicas.commit(merge(seats(19_999, 20_000)))).toEqual(VIOLATED);
  expect(await replicas.commit(merge(seats(20_000, 20_000)))).toEqual(DONE);
  expect(await replicas.commit(merge(seats(0, 20_000), "id"))).toEqual(DONE);
  expect(
    Buffer.from(encodeBatches([toBatch(replicas.table)])).equals(encodeBatches([seats(0, 40_000)])),
  ).toBe(true);
});

test("many changes of rows are made before their entry is applied, with the results of one step", async () => {
  const replicas = new Replicas();
  for (const each of [put(seats(0, 2 * ROWS)), DEFINE]) replicas.direct.commit(each);
  await replicas.catchUp();
  const twice = seats(0, 17_000);
  twice.data.children[0]!.values[16_999] = 0;
  const cases: [string, KeyOperation, string, boolean][] = [
    ["a deletion in place", change(undefined, range(150_000, 159_000)), "committed", true],
    ["an update in place", change(seats(0, 17_000, (id) => -id)), "committed", true],
    ["a swap across steps", change(seats(0, 17_000, (id) => id - 16_999)), "committed", false],
    ["a taken value", change(seats(0, 17_000, (id) => id + 1)), "KHONSU_CONSTRAINT_VIOLATED", false],
    ["a repeated key", change(twice), "KHONSU_CONSTRAINT_VIOLATED", false],
    ["a deletion in a copy", change(undefined, range(40_000, 165_000)), "committed", true],
    ["an update in a copy", change(seats(10_000, 17_000, (id) => 1e6 + id)), "committed", true],
  ];
  for (const [what, operation, verdict, isSliced] of cases) {
    // The entry itself makes the changes of the last step.
    const [found, wasSliced] = await replicas.commit(operation, 8192);
    expect(found, what).toBe(verdict);
    if (isSliced) expect(wasSliced, what).toBe(true);
    const [sliced, direct] = [toBatch(replicas.table), replicas.direct.rows].map((rows) =>
      encodeBatches([rows]),
    );
    expect(Buffer.from(sliced!).equals(direct!), what).toBe(true);
  }
  expect(idsBySeat(replicas.table)).toBe(idsBySeat(replicas.direct.value.decode() as Rows));
});

test.each([
  ["a taken value", seats(0, 17_000, (id) => (id === 16_999 ? 20_000 : -id))],
  ["a repeated value", seats(0, 17_000, (id) => -(id % 16_999))],
])("a large change that is refused for %s leaves the table as it was", async (_, rows) => {
  const replicas = new Replicas();
  for (const each of [put(seats(0, 2 * ROWS)), DEFINE]) replicas.direct.commit(each);
  await replicas.catchUp();
  const store = replicas.table.store();
  expect((await replicas.commit(change(rows)))[0]).toBe("KHONSU_CONSTRAINT_VIOLATED");
  // Otherwise the next commit would copy it.
  expect(replicas.table.store() === store).toBe(true);
});

test.each([
  ["committed", ROWS - 8192, merge(seats(0, 1), "id")],
  ["KHONSU_KEY_COLUMN_MISSING", ROWS, merge(seats(0, 1), "absent")],
])("a large change is made in place only if the other writes pass: %s", async (verdict, numRows, other) => {
  const replicas = new Replicas();
  for (const each of [put(seats(0, ROWS)), change(seats(0, 1))]) replicas.direct.commit(each);
  await replicas.catchUp();
  const store = replicas.table.store();
  const deletion = change(undefined, range(0, 9000));
  const writes = [writeOf(deletion), writeOf(other, "zone")];
  expect(replicas.direct.commit(deletion, { writes })).toBe(verdict);
  await replicas.sliced.prepare(replicas.direct.entries.at(-1)!);
  // The last step is applied with the entry.
  expect(store.numRows).toBe(numRows);
});

test("a vote changes no rows in place, since another commit may precede its decision", async () => {
  const replicas = new Replicas();
  for (const each of [put(seats(0, ROWS)), change(seats(0, 1))]) replicas.direct.commit(each);
  await replicas.catchUp();
  const store = replicas.table.store();
  replicas.direct.prepare(change(undefined, range(0, 9000)));
  await replicas.catchUp();
  expect(store.numRows).toBe(ROWS);
});

const FEW = seats(5, 1, () => -1);

test.each([
  ["a change", change(FEW)],
  ["a deletion", change(undefined, [5])],
  ["an upsert", merge(FEW, "id")],
])("TB-16: the key of an undeclared table is indexed before %s, also after a restart", async (_, first) => {
  const replicas = new Replicas();
  await replicas.commit(put(seats(0, 20_000)));
  expect(await replicas.commit(first, 10)).toEqual(DONE);
  await replicas.restart();
  expect(replicas.direct.commit(change(seats(6, 1)))).toBe("committed");
  expect(await replicas.longestStep(() => replicas.catchUp())).toBeLessThan(10);
  await replicas.commit(change(seats(7, 1)));
  expect(replicas.runtime.pauses).toBe(0);
});

test("TB-16: decoding indexes the key in steps before the first change", () => {
  const log = new TableLog(LATEST_VERSION, { supportsTables: true });
  for (const each of [put(seats(0, 20_000)), change(FEW)]) log.commit(each);
  const cell = vi.spyOn(RowStore.prototype, "cell");
  const reads = [];
  for (const _ of restored(log.machine).versions.newest("table")!.value!.decoding())
    reads.push(cell.mock.calls.splice(0).length);
  cell.mockRestore();
  expect(reads.reduce((sum, count) => sum + count)).toBeGreaterThanOrEqual(20_000);
  expect(Math.max(...reads)).toBeLessThan(10_000);
});

test("TB-16: a duplicate key is reported by the entry, and the replica tries only once", async () => {
  const replicas = new Replicas();
  for (const each of [put(seats(0, 20_000)), merge(FEW)]) await replicas.commit(each);
  for (const hasPaused of [true, false]) {
    const [verdict] = await replicas.commit(change(FEW));
    expect([verdict, replicas.runtime.pauses > 0]).toEqual(["KHONSU_KEY_COLUMN_DUPLICATE", hasPaused]);
  }
});

test("TB-7: an upsert is checked as a whole although it is applied in steps", () => {
  const log = new TableLog(LATEST_VERSION, { supportsTables: true });
  log.commit(put(seats(0, ROWS)));
  log.commit(DEFINE);
  const twice = seats(0, 9000);
  twice.data.children[0]!.values[8999] = 0;
  expect([
    log.commit(
      merge(
        seats(0, 9000, (id) => 8999 - id),
        "id",
      ),
    ),
    log.commit(
      merge(
        seats(0, 9000, (id) => id + 1),
        "id",
      ),
    ),
    log.commit(merge(twice, "id")),
    log.commit(merge(seats(ROWS, 9000), "id")),
  ]).toEqual(["committed", "KHONSU_CONSTRAINT_VIOLATED", "KHONSU_CONSTRAINT_VIOLATED", "committed"]);
  expect([log.rows.numRows, log.rows.get(0)!.seat, log.rows.get(ROWS)!.seat]).toEqual([89_000, 8999, ROWS]);
});

test("the indexes of all retained versions are built before a checkpoint replaces the state", async () => {
  const replicas = new Replicas();
  for (const each of [put(seats(0, 20_000)), DEFINE, change(seats(5, 1, () => -1))])
    await replicas.commit(each);
  replicas.runtime.pauses = 0;
  await replicas.restart();
  expect(replicas.runtime.pauses).toBeGreaterThan(3);
  const { versions, clock } = replicas.sliced.machine;
  const older = versions.at("table", (clock - 1) as CommitTimestamp)!.value!.decode() as Rows;
  expect([older.isIndexed, replicas.table.isIndexed]).toEqual([true, true]);
});

test("SH-22: the target of a migration builds indexes at the end of a pass, and later only follows changes", async () => {
  const { direct: source, runtime, sliced: target } = new Replicas();
  const layout = {
    shardCount: 2,
    delimiter: undefined,
    migrations: [{ number: 1, source: 1, target: 0, spans: new KeyMap({ shardCount: 2 }).spansOf(1) }],
  };
  let piece = 0;
  const endPass = (after: CommitTimestamp | undefined) => {
    const { clock, versions } = source.machine;
    const sent = [...versions.everythingAfter(after ?? BEFORE_ANY, () => true)];
    runtime.pauses = 0;
    for (const each of [...toPieces(sent, after, clock, 2 ** 20), []]) {
      const ids = {
        migrationNumber: 1,
        attempt: 1,
        piece: ++piece,
        layout: piece === 1 ? layout : undefined,
      };
      const entry = encodeCommand({
        kind: "receive",
        ...ids,
        versions: each,
        upTo: each.length === 0 ? clock : undefined,
      });
      // The entries of the target's own keys would wait behind it.
      expect(target.prepare(entry)).toBeUndefined();
      target.apply(piece, entry);
    }
  };
  const pausesOfPass = async (after: CommitTimestamp | undefined) => {
    endPass(after);
    const value = target.machine.versions.newest("table")!.value!;
    expect(value.isDecoded).toBe(false);
    await target.whenArrivedIndexed();
    expect(value.isDecoded && (value.decode() as Rows).isIndexed).toBe(true);
    return runtime.pauses;
  };
  for (const each of [put(seats(0, 20_000)), DEFINE]) source.commit(each);
  const [first, { clock }] = [await pausesOfPass(undefined), source.machine];
  source.commit(change(seats(5, 1, () => -1)));
  expect(3 * (await pausesOfPass(clock))).toBeLessThan(first);
  // The build of a migration that is withdrawn ends after its next step.
  const { clock: before } = source.machine;
  source.commit(put(seats(0, 20_000)));
  const withdrawal = encodeCommand({ kind: "withdraw", migrationNumber: 1, round: 1 });
  endPass(before);
  target.apply(++piece, withdrawal);
  await target.whenArrivedIndexed();
  expect(runtime.pauses).toBe(1);
});

function idsBySeat(rows: Rows): string {
  const all = { index: "bySeat", low: FIRST, high: LAST, isReverse: false, limit: rows.numRows };
  return rows.select(all, "").getChild("id")!.toArray().join();
}

test.each([
  [
    "updates, a swap and a deletion",
    change(
      seats(4, 2, (id) => 9 - id),
      [7],
    ),
    "committed",
  ],
  ["an append", merge(seats(20_000, 5, (id) => -id)), "committed"],
  ["a duplicate", change(seats(4, 2, (id) => 19_000 - id)), "KHONSU_CONSTRAINT_VIOLATED"],
  ["a write of other rows", put(seats(20_001, 20_000, (id) => -id)), "committed"],
])("TB-15: a commit takes over the index that was built before %s", async (_, during, verdict) => {
  const replicas = new Replicas();
  const { direct, runtime, sliced } = replicas;
  await replicas.commit(put(seats(0, 20_000)));
  sliced.apply(0, encodeCommand({ kind: "build", write: writeOf(DEFINE) }));
  expect([sliced.builds!.isBuilding, sliced.isPreparing]).toEqual([true, false]);
  await sliced.builds!.offerTo([writeOf(DEFINE)]);
  await replicas.commit(during);
  const cell = vi.spyOn(RowStore.prototype, "cell");
  const counted = vi.spyOn(sliced, "prepare").mockImplementationOnce(async (entry) => {
    cell.mockClear();
    await ShardLog.prototype.prepare.call(sliced, entry);
    // Only the tree reads cells, and a duplicate is found before that is built.
    expect(cell.mock.calls.length > 1000).toBe(during.kind === "put");
    cell.mockRestore();
  });
  expect((await replicas.commit(DEFINE))[0]).toBe(verdict);
  expect([counted.mock.calls.length, runtime.pauses > 0]).toEqual([1, true]);
  // The index is kept only for a retry.
  expect(sliced.builds!.offerTo([writeOf(DEFINE)]) === undefined).toBe(verdict === "committed");
  if (verdict !== "committed") return;
  const expected = direct.value.decode() as Rows;
  expect(idsBySeat(replicas.table) === idsBySeat(expected)).toBe(true);
  for (const id of [0, 4, 7, 20_001]) expect(replicas.table.find(id, "")).toBe(expected.find(id, ""));
});

test("TB-15: new rows are found by their keys if the table was cut short during a build", async () => {
  const replicas = new Replicas();
  const { direct, sliced } = replicas;
  await replicas.commit(put(seats(0, 200)));
  sliced.apply(0, encodeCommand({ kind: "build", write: writeOf(DEFINE) }));
  await sliced.builds!.offerTo([writeOf(DEFINE)]);
  for (const each of [put(seats(0, 100)), DEFINE, change(seats(500, 1))]) await replicas.commit(each);
  for (const table of [direct.value.decode() as Rows, replicas.table])
    expect([table.find(500, ""), table.find(100, "")]).toEqual([100, -1]);
  expect((await replicas.commit(merge(seats(500, 1, () => -1))))[0]).toBe("KHONSU_CONSTRAINT_VIOLATED");
});

test("TB-15: rows whose text has changed during a build get new entries", async () => {
  const { direct, sliced } = new Replicas();
  const named = (ids: readonly number[], name: string) =>
    new Table({
      id: vectorFromArray([...ids], new Int32()),
      seat: vectorFromArray(
        ids.map((id) => (id === 1 && name === "a" ? null : name + id)),
        new Utf8(),
      ),
    }).batches[0]!;
  const common = { kind: "define", schema: new Schema([]), key: ["id"] } as const;
  const step = encodeTableChange({ ...common, indexes: [{ name: "bySeat", on: ["seat"], unique: false }] });
  const define: KeyOperation = { kind: "merge", steps: [{ ...step, keyColumn: undefined }] };
  for (const each of [put(named(range(0, 9), "b")), change(named([1, 5], "a")), define]) direct.commit(each);
  for (const [i, entry] of direct.entries.entries()) {
    await sliced.prepare(entry);
    sliced.apply(i, entry);
    if (i === 1) sliced.apply(i, encodeCommand({ kind: "build", write: writeOf(define) }));
    await sliced.builds!.offerTo([writeOf(define)]);
  }
  const rows = sliced.machine.versions.newest("table")!.value!.decode() as Rows;
  expect(idsBySeat(rows)).toBe("5,0,2,3,4,6,7,8,1");
});

test("large new rows are not kept in the undo log, which is in the heap", () => {
  const log = new TableLog(LATEST_VERSION, { supportsTables: true });
  for (const id of [-1, 0]) log.commit(change(pictures([id], 1)));
  const isLogged = (ids: readonly number[]) => {
    const before = log.value.decode() as Rows;
    log.commit(change(pictures(ids, 2 ** 19)));
    return (log.value.decode() as Rows).changesRange(before, { index: "", low: FIRST, high: LAST }, "");
  };
  expect([isLogged([1]), isLogged([2, 3, 4])]).toEqual([true, undefined]);
});

test.each([0, 5])("decoding in steps skips what a read has decoded, up to %i versions before", (behind) => {
  const log = new TableLog(SAVED_TABLES_VERSION - 1);
  log.commit(put(seats(0, 1000)));
  for (const id of range(0, 200)) log.commit(change(seats(id, 1, () => -1)));
  let version = restored(log.machine).versions.newest("table")!;
  const steps = version.value!.decoding();
  for (let i = 0; i < 10; i++) steps.next();
  for (let i = 0; i < behind; i++) version = version.older!;
  version.value!.decode();
  // Each further step on a version that has a successor would copy the table.
  let [step, count] = [steps.next(), 0];
  for (; step.done !== true; step = steps.next()) count++;
  expect(count).toBeLessThanOrEqual(behind + 1);
  expect(encodeBatches([toBatch(step.value)])).toEqual(encodeBatches([log.rows]));
});

const MANY = change(seats(INDEXED_ROWS, 17_000));

test.each<[string, string, (log: TableLog) => unknown]>([
  ["commit", "committed", (log) => log.commit(MANY)],
  [
    "refusal",
    "KHONSU_CONSTRAINT_VIOLATED",
    (log) => log.commit(change(seats(INDEXED_ROWS, 17_000, (id) => id % 56_999))),
  ],
  ["decision", "committed", (log) => log.decide(log.prepare(MANY).id)],
  [
    "late decision",
    "committed",
    (log) => {
      const [first, second] = [log.prepare(change(FEW)), log.prepare(MANY)];
      log.decide(first.id);
      log.commit(change(undefined, [7]));
      return log.decide(second.id);
    },
  ],
])("the %s of many new rows by key indexes the table in slices", async (_, verdict, write) => {
  const replicas = await loaded(DEFINE);
  expect(write(replicas.direct)).toBe(verdict);
  expect(await replicas.longestStep(() => replicas.catchUp())).toBeLessThan(INDEXED_ROWS);
  expect(idsBySeat(replicas.table) === idsBySeat(replicas.direct.value.decode() as Rows)).toBe(true);
});

test.each([
  ["a change", change(FEW)],
  ["the deletion of most rows", change(undefined, range(9, INDEXED_ROWS))],
])("TB-16: a restore decodes an undeclared table after %s", async (_, last) => {
  const replicas = await loaded(change(FEW), last);
  await replicas.restart();
  const { value } = replicas.sliced.machine.versions.newest("table")!;
  expect(await replicas.longestStep(() => summaryOf(value!))).toBe(0);
});

test("TB-15: a restore prepares the memory for the indexes that a later definition copies", async () => {
  const steps = [{ ...encodeTableChange(defineOf({ key: "id" })), keyColumn: undefined }];
  const replicas = await loaded({ kind: "merge", steps }, change(FEW), DEFINE);
  using slices = vi.spyOn(Object.getPrototypeOf(Int32Array.prototype) as Int32Array, "slice");
  await replicas.restart();
  expect(replicas.table.isIndexed).toBe(true);
  expect(slices.mock.contexts.filter((array) => (array as Int32Array).length > INDEXED_ROWS)).toHaveLength(0);
});

test("TB-16: upserts by alternating columns index them in slices", async () => {
  const replicas = await loaded(change(FEW));
  for (const each of [merge(FEW, "seat"), change(FEW)]) replicas.direct.commit(each);
  expect(await replicas.longestStep(() => replicas.catchUp())).toBeLessThan(INDEXED_ROWS);
});

test.each<[string, (replicas: Replicas) => Promise<unknown>]>([
  ["change", (replicas) => replicas.commit(change(FEW))],
  ["read of a row", (replicas) => replicas.read({ rows: [5] })],
  ["range read", (replicas) => replicas.read({ query: FIRST_ROW })],
])("TB-16: the chunks of a value are copied into a table in slices before the first %s", async (_, first) => {
  const replicas = await loaded(merge(seats(INDEXED_ROWS, INDEXED_ROWS)));
  const value = replicas.sliced.machine.versions.newest("table")!.value!.decode();
  const chunkCounts: number[] = [];
  replicas.runtime.onPause = () => void chunkCounts.push(chunksOf(value).length);
  await first(replicas);
  expect([chunkCounts.slice(0, 3), chunkCounts.at(-1)]).toEqual([[2, 2, 2], 3]);
});

test("TB-16: the first range read sorts the keys in slices, also if a commit arrives", async () => {
  const replicas = await loaded(change(FEW));
  replicas.runtime.pauses = 0;
  await replicas.read({ query: FIRST_ROW, isCountOnly: true });
  expect(replicas.runtime.pauses).toBe(0);
  for (const id of range(0, 20)) replicas.direct.commit(change(undefined, [id]));
  const both = () => Promise.all([replicas.read({ query: FIRST_ROW }), replicas.catchUp()]);
  expect(await replicas.longestStep(both)).toBeLessThan(INDEXED_ROWS);
});

test.each([
  ["declared", [DEFINE, change(FEW)]],
  ["undeclared", []],
])("TB-16: an old snapshot of a restored, %s table is indexed in slices", async (_, operations) => {
  const replicas = await loaded(...operations, put(seats(0, 10)));
  await replicas.restart();
  const at = (replicas.sliced.machine.clock - 1) as CommitTimestamp;
  expect(await replicas.longestStep(() => replicas.read({ rows: [5] }, at))).toBeLessThan(INDEXED_ROWS);
});

test.each([
  ["definition", [], DEFINE],
  ["first change", [], change(FEW)],
  ["change of many rows", [DEFINE], MANY],
])("a restore computes a prepared %s in slices", async (_, before, operation) => {
  const replicas = await loaded(...before);
  const { id } = replicas.direct.prepare(operation);
  await replicas.catchUp();
  expect(await replicas.longestStep(() => replicas.restart())).toBeLessThan(INDEXED_ROWS);
  expect([replicas.direct.commit(operation), replicas.direct.decide(id)]).toEqual(["busy", "committed"]);
  await replicas.catchUp();
});

test("many rows that are all ignored commit, even over a value that cannot be decoded", async () => {
  const replicas = new Replicas();
  const { direct } = replicas;
  direct.commit(put(seats(0, 5)));
  const snapshot = direct.machine.clock;
  direct.commit({ kind: "put", value: new Uint8Array(16).fill(7) });
  const rows = MANY as Extract<KeyOperation, { kind: "rows" }>;
  const steps = rows.steps.map((step) => ({ ...step, onConflict: "ignore", baseline: "snapshot" }) as const);
  expect(direct.commit({ ...rows, steps }, { snapshot })).toBe("committed");
  await replicas.catchUp();
});

/** Tests row-level changes in a shard: conflicts, their resolution, checkpoints and many changes. */
import type { TransactionId } from "@khonsu/2pc";
import { RowCodec, rowType } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { encodeBatches } from "@khonsu/core/values";
import { howMany } from "@khonsu/properties/how-many";
import { Field, Int32, Schema } from "apache-arrow";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { toBatch } from "../values/stored-value.ts";
import { decodeCheckpoint, encodeCheckpoint } from "../wire/checkpoint-codec.ts";
import { decodeCommand, encodeCommand } from "../wire/command-codec.ts";
import { stateHash } from "../wire/state-hash.ts";
import type { Command } from "./command.ts";
import { readAt, readNewest } from "./read.ts";
import { ShardStateMachine } from "./state-machine.ts";
import type { Baseline, RowsStep, ShardTransaction } from "./transaction.ts";
import { validate } from "./validate.ts";
import { ShardValue } from "./values/shard-value.ts";

const Place = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });
const Key = new RowCodec(new Schema([new Field("id", new Int32(), false)]));

type Rows = Readonly<Record<number, number>>;
type Step = Partial<Omit<RowsStep, "put" | "deleted">> & { put?: Rows; deleted?: readonly number[] };

const toRows = (rows: Rows) => Object.entries(rows).map(([id, n]) => ({ id: Number(id), n }));

function toStep({ put, deleted, ...rest }: Step): RowsStep {
  return {
    put: put && encodeBatches([Place.toBatch(toRows(put))]),
    deleted: deleted && encodeBatches([Key.toBatch(deleted.map((id) => ({ id })))]),
    onConflict: "fail",
    baseline: "snapshot",
    isReadBack: false,
    ...rest,
  };
}

function rowsIn(value: ShardValue | undefined): Rows {
  if (value === undefined) return {};
  return Object.fromEntries(Place.rows(toBatch(value.decode())).map(({ id, n }) => [id, n]));
}

class Table {
  readonly machine: ShardStateMachine;
  #startTimes: number;

  constructor(machine = new ShardStateMachine(0), startTimes = 0) {
    this.machine = machine;
    this.#startTimes = startTimes;
  }

  get clock(): CommitTimestamp {
    return this.machine.clock;
  }

  /** Changes rows as of `snapshot`. */
  change(steps: Step | readonly Step[], snapshot = this.clock, more: Partial<ShardTransaction> = {}) {
    return this.#apply(this.command(steps, snapshot, more));
  }

  /** The log entry that changes rows. */
  command(steps: Step | readonly Step[], snapshot = this.clock, more: Partial<ShardTransaction> = {}) {
    const operation = {
      kind: "rows",
      keyColumn: "id",
      steps: [steps].flat().map((each) => toStep(each as Step)),
    } as const;
    return this.#commit({ operation, baseline: undefined }, snapshot, more);
  }

  put(rows: Rows, baseline: Baseline = undefined, snapshot = this.clock) {
    const value = encodeBatches([Place.toBatch(toRows(rows))]);
    return this.#apply(this.#commit({ operation: { kind: "put", value }, baseline }, snapshot, {}));
  }

  #commit(
    write: Pick<ShardTransaction["writes"][number], "operation" | "baseline">,
    snapshot: CommitTimestamp,
    more: Partial<ShardTransaction>,
  ) {
    const id: TransactionId = { birth: ++this.#startTimes, random: 0, home: 0 };
    const request: ShardTransaction = {
      isolation: "serializable",
      snapshot,
      proposed: snapshot,
      observed: snapshot,
      reads: [],
      ranges: [],
      writes: [{ key: "t", onConflict: "fail", mergeBy: undefined, isConditional: false, ...write }],
      readBack: [],
      ...more,
    };
    return { kind: "commit", id, participants: [0], request, votes: undefined } as const;
  }

  #apply(command: Command) {
    return this.machine.apply(decodeCommand(encodeCommand(command))).status;
  }

  rows(): Rows {
    return rowsIn(this.machine.versions.newest("t")?.value);
  }

  /** The same table in a shard restored from a checkpoint. */
  restored(): Table {
    const checkpoint = decodeCheckpoint(encodeCheckpoint(this.machine.checkpoint(), 4096));
    return new Table(new ShardStateMachine(0, checkpoint), this.#startTimes);
  }
}

const CONFLICT = { kind: "aborted", reason: { reason: { kind: "conflict", conflict: "write-write" } } };

test("TX-37: transactions conflict only if they change the same row", () => {
  const table = new Table();
  table.change({ put: { 1: 0, 2: 0, 3: 0 } });
  const before = table.clock;
  expect(table.change({ put: { 1: 1 } }, before)).toMatchObject({ kind: "committed" });
  expect(table.change({ put: { 2: 1 } }, before)).toMatchObject({ kind: "committed" });
  expect(table.change({ deleted: [3] }, before)).toMatchObject({ kind: "committed" });
  expect(table.change({ put: { 1: 2 } }, before)).toMatchObject(CONFLICT);
  expect(table.change({ put: { 3: 2 } }, before)).toMatchObject(CONFLICT);
  expect(table.change({ deleted: [2] }, before)).toMatchObject(CONFLICT);
  expect(table.rows()).toEqual({ 1: 1, 2: 1 });
});

test("a whole-table write conflicts with every row, and the first change by key counts as a whole-table write", () => {
  const table = new Table();
  table.put({ 1: 0, 2: 0 });
  const before = table.clock;
  expect(table.change({ put: { 1: 1 } }, before)).toMatchObject({ kind: "committed" });
  expect(table.change({ put: { 2: 1 } }, before)).toMatchObject(CONFLICT);
  const later = table.clock;
  table.put({ 7: 7 });
  expect(table.change({ put: { 1: 2 } }, later)).toMatchObject(CONFLICT);
  expect(table.put({ 8: 8 }, "snapshot", later)).toMatchObject(CONFLICT);
  expect(table.rows()).toEqual({ 7: 7 });
});

test("conflicts are resolved row by row", () => {
  const table = new Table();
  table.change({ put: { 1: 0, 2: 0, 3: 0 } });
  const before = table.clock;
  table.change({ put: { 1: 1, 2: 1 } });
  const ignored = table.change({ put: { 1: 5, 3: 5 }, deleted: [2], onConflict: "ignore" }, before);
  expect(ignored).toMatchObject({ kind: "committed", value: { ignored: ["t"] } });
  expect(table.rows()).toEqual({ 1: 1, 2: 1, 3: 5 });
  const replaced = table.change({ put: { 1: 6 }, deleted: [2], onConflict: "replace" }, before);
  expect(replaced).toMatchObject({ kind: "committed", value: { ignored: [] } });
  expect(table.rows()).toEqual({ 1: 6, 3: 5 });
  expect(table.change({ deleted: [1], onConflict: "append" }, before)).toMatchObject(CONFLICT);
  expect(table.change({ put: { 1: 7 }, onConflict: "replace", isReadBack: true }, before)).toMatchObject(
    CONFLICT,
  );
  const steps = [{ put: { 1: 8 }, onConflict: "ignore" }, { put: { 4: 8 } }] as const;
  expect(table.change(steps, before)).toMatchObject({ kind: "committed" });
  expect(table.rows()).toEqual({ 1: 6, 3: 5, 4: 8 });
});

test("a shard restored from a checkpoint has the same hash, finds the same conflicts and behaves the same", () => {
  const table = new Table();
  table.machine.apply({ kind: "featureVersion", version: 2 });
  table.put({ 0: 0 });
  const snapshots: CommitTimestamp[] = [];
  // Enough changes that they are compacted into a whole table several times.
  for (let i = 0; i < 300; i++) {
    table.change({ put: { [i % 50]: i }, ...(i % 7 === 0 && { deleted: [49 - (i % 50)] }) });
    if (i % 30 === 0) snapshots.push(table.clock);
    if (i === 150) {
      table.machine.apply({ kind: "floors", gcFloor: snapshots[3]!, idFloor: 0 });
      table.machine.versions.purge(100);
    }
  }
  const other = table.restored();
  expect(other.machine.featureVersion).toBe(2);
  expect(stateHash(other.machine)).toBe(stateHash(table.machine));
  expect(other.rows()).toEqual(table.rows());
  for (const [at, snapshot] of snapshots.entries()) {
    const step = { put: { [at]: -1, [at + 20]: -1 }, onConflict: "ignore" } as const;
    expect(other.change(step, snapshot)).toEqual(table.change(step, snapshot));
    expect(stateHash(other.machine)).toBe(stateHash(table.machine));
  }
  expect(other.rows()).toEqual(table.rows());
});

test("mismatched rows get a no vote and change nothing", () => {
  const table = new Table();
  table.change({ put: { 1: 0 } });
  const Other = rowType({ id: new Int32() }, { key: "id" });
  const put = encodeBatches([Other.toBatch([{ id: 1 }])]);
  const operation = { kind: "rows", keyColumn: "id", steps: [{ ...toStep({}), put }] } as const;
  const write = { key: "t", onConflict: "fail", mergeBy: undefined, isConditional: false } as const;
  const status = table.change({ put: { 1: 1 } }, table.clock, {
    writes: [{ ...write, operation, baseline: undefined }],
  });
  expect(status).toMatchObject({
    reason: { reason: { kind: "unmergeable", code: "KHONSU_SCHEMA_MISMATCH" } },
  });
  expect(table.rows()).toEqual({ 1: 0 });
});

test("a large table is stored in parts, and restored from them", () => {
  const table = new Table();
  const rows = Object.fromEntries(Array.from({ length: 9000 }, (_, id) => [id, id]));
  table.put(rows);
  const all = Array.from({ length: 4000 }, (_, id) => id);
  for (let at = 0; at < 20; at++) table.change({ put: Object.fromEntries(all.map((id) => [id, at])) });
  const before = table.clock;
  table.change({ put: { 3: -1 } });
  const value = table.machine.versions.newest("t")!.value!;
  expect(value.chunkCount).toBeLessThan(20);
  const other = table.restored();
  expect(stateHash(other.machine)).toBe(stateHash(table.machine));
  expect(other.rows()).toEqual({ ...rows, ...Object.fromEntries(all.map((id) => [id, 19])), 3: -1 });
  for (const each of [table, other]) {
    expect(each.change({ put: { 4: 1 } }, before)).toMatchObject({ kind: "committed" });
    expect(each.change({ put: { 3: 1 } }, before)).toMatchObject(CONFLICT);
  }
  expect(stateHash(other.machine)).toBe(stateHash(table.machine));
});

const readOf = (...rows: number[]) => [{ key: "t", keyColumn: "id", rows }];

test("TX-37: rows that were read are certified and validated, whether or not they exist", () => {
  const table = new Table();
  table.change({ put: { 1: 0, 2: 0 } });
  const before = table.clock;
  table.change({ put: { 2: 1, 5: 1 } });
  const commit = (row: number) => table.change({ put: { 1: row } }, before, { rows: readOf(row) });
  const valid = (row: number) =>
    validate(table.machine, { snapshot: before, reads: [], ranges: [], rows: readOf(row) }).kind;
  for (const row of [2, 5]) {
    expect(commit(row)).toMatchObject({ reason: { reason: { kind: "conflict", conflict: "read-write" } } });
    expect(valid(row)).toBe("outdated");
  }
  expect([valid(1), valid(9)]).toEqual(["valid", "valid"]);
  expect(commit(9)).toMatchObject({ kind: "committed" });
  expect([valid(1), valid(9)]).toEqual(["outdated", "valid"]);
});

test("TX-18, TX-39: a read waits only for transactions that have prepared the row or the table", () => {
  const table = new Table();
  table.change({ put: { 1: 0, 2: 0 } });
  const { request } = table.command({ put: { 1: 1 } });
  const id = { birth: 99, random: 0, home: 1 };
  table.machine.apply({ kind: "prepare", id, participants: [0, 1], request });
  const asked = (rows: readonly number[], keys: readonly string[] = []) => ({
    keys,
    ranges: [],
    rows: rows.length === 0 ? undefined : readOf(...rows),
  });
  const { clock } = table;
  expect(readAt(table.machine, clock, asked([1]))).toEqual({ kind: "blocked", holders: [id] });
  expect(readAt(table.machine, clock, asked([], ["t"]))).toEqual({ kind: "blocked", holders: [id] });
  const read = readAt(table.machine, clock, asked([2, 7]));
  const found = read.kind === "read" ? read.rows?.[0]?.found : undefined;
  expect(rowsIn(found && ShardValue.of(found))).toEqual({ 2: 0 });
  // Its home shard may still commit it below the newest version, which a later write could not detect.
  const open = () => ({ kind: "prepared", value: { timestamp: clock, ignored: [] } }) as const;
  expect(readNewest(table.machine, asked([1]), open).kind).toBe("blocked");
  expect(readNewest(table.machine, asked([2]), open).kind).toBe("read");
});

/** The action of a random step. Numbers select among the possible choices. */
const step = fc.record({
  kind: fc.constantFrom(
    "commit",
    "commit",
    "prepare",
    "prepare",
    "decide",
    "decide",
    "abort",
    "floor",
    "restart",
  ),
  rows: fc.uniqueArray(fc.nat({ max: 7 }), { minLength: 1, maxLength: 2 }),
  isDeletion: fc.boolean(),
  onConflict: fc.constantFrom("fail" as const, "replace" as const),
  choice: fc.nat({ max: 7 }),
});

interface Committed {
  readonly timestamp: number;
  readonly put: Rows;
  readonly deleted: readonly number[];
}

/** The rows at a timestamp, if the commits up to then were applied in timestamp order. */
function rowsAt(commits: readonly Committed[], timestamp: number): Rows {
  const rows = new Map<number, number>();
  for (const { put, deleted } of commits
    .filter((commit) => commit.timestamp <= timestamp)
    .sort((a, b) => a.timestamp - b.timestamp)) {
    for (const [id, n] of Object.entries(put)) rows.set(Number(id), n);
    for (const id of deleted) rows.delete(id);
  }
  return Object.fromEntries(rows);
}

test("TX-39: prepared rows are visible from their commit timestamp on, whatever was committed meanwhile", async () => {
  let late = 0;
  const property = fc.property(fc.array(step, { minLength: 10, maxLength: 25 }), (steps) => {
    const table = new Table();
    table.machine.apply({ kind: "featureVersion", version: 2 });
    table.change({ put: { 9: 9 } });
    let others = [table.restored(), table.restored()];
    const commits: Committed[] = [{ timestamp: table.clock, put: { 9: 9 }, deleted: [] }];
    const prepared = new Map<number, Omit<Committed, "timestamp"> & { id: TransactionId; at: number }>();
    const apply = (command: Command) => {
      const { status } = table.machine.apply(command);
      for (const other of others) expect(other.machine.apply(command).status).toEqual(status);
      return status;
    };
    for (const [n, { choice, isDeletion, kind, onConflict, rows }] of steps.entries()) {
      const change = isDeletion ? { put: {}, deleted: rows } : { put: toPut(rows, n), deleted: [] };
      const sent = isDeletion ? { deleted: rows } : { put: change.put };
      const snapshot = Math.max(
        table.machine.versions.gcThreshold,
        table.clock - (choice % 4),
      ) as CommitTimestamp;
      const { request } = table.command({ ...sent, onConflict }, snapshot);
      const [[open, of] = []] = [...prepared].slice(choice % Math.max(1, prepared.size));
      if (kind === "commit") {
        const id = { birth: 100 + n, random: 0, home: 0 };
        const status = apply({ kind: "commit", id, participants: [0], request, votes: undefined });
        if (status?.kind === "committed") commits.push({ timestamp: status.value.timestamp, ...change });
      } else if (kind === "prepare") {
        const id = { birth: 100 + n, random: 0, home: 1 };
        const status = apply({ kind: "prepare", id, participants: [0, 1], request });
        if (status?.kind !== "prepared") continue;
        prepared.set(n, { id, at: status.value.timestamp, ...change });
      } else if (kind === "decide" && open !== undefined && of !== undefined) {
        const timestamp = (of.at + (choice % 3)) as CommitTimestamp;
        if (timestamp < table.clock) late++;
        apply({
          kind: "decide",
          id: of.id,
          outcome: { kind: "committed", value: { timestamp, ignored: [] } },
        });
        prepared.delete(open);
        commits.push({ timestamp, put: of.put, deleted: of.deleted });
      } else if (kind === "abort" && open !== undefined && of !== undefined) {
        apply({ kind: "decide", id: of.id, outcome: { kind: "aborted", reason: { kind: "cancelled" } } });
        prepared.delete(open);
      } else if (kind === "floor") {
        apply({ kind: "floors", gcFloor: (table.clock - choice) as CommitTimestamp, idFloor: 0 });
        others[0]!.machine.versions.purge(100);
      } else if (kind === "restart") others = [others[0]!, table.restored()];
      for (const { machine } of others) expect(stateHash(machine)).toBe(stateHash(table.machine));
    }
    for (const { machine } of [table, ...others]) {
      const { clock, versions, watermark } = machine;
      for (let at = versions.gcThreshold; at <= Math.min(clock, watermark); at++) {
        const value = versions.at("t", at)?.value;
        expect(rowsIn(value)).toEqual(rowsAt(commits, at));
      }
    }
  });
  await fc.assert(property, { numRuns: howMany(40, 3000) });
  expect(late).toBeGreaterThan(3);
});

const toPut = (rows: readonly number[], n: number): Rows => Object.fromEntries(rows.map((id) => [id, n]));

test.each([
  ["KHONSU_STORAGE_CORRUPT", new Uint8Array(40)],
  [
    "KHONSU_KEY_COLUMN_MISSING",
    encodeBatches([rowType({ n: new Int32() }, { key: "n" }).toBatch([{ n: 1 }])]),
  ],
])(
  "rows without keys are refused with %s, even if the table has changed since their snapshot",
  (code, put) => {
    const table = new Table();
    table.change({ put: { 1: 0 } });
    const before = table.clock;
    table.change({ put: { 2: 0 } });
    const [write] = table.command({ put: { 3: 0 } }).request.writes;
    const operation = { kind: "rows", keyColumn: "id", steps: [{ ...toStep({}), put }] } as const;
    expect(table.change([], before, { writes: [{ ...write!, operation }] })).toMatchObject({
      reason: { reason: { kind: "unmergeable", code } },
    });
    expect(table.rows()).toEqual({ 1: 0, 2: 0 });
  },
);

test("a shard tracks the size of its newest values, of those that were replaced as a whole, and of changes", () => {
  const table = new Table();
  const { versions } = table.machine;
  table.put({ 1: 0 });
  const size = versions.byteLength;
  table.put({ 1: 1 });
  table.change({ put: { 2: 0 } });
  const late = table.clock;
  table.change({ put: { 3: 0 } });
  versions.change("t", late, [{ ...toStep({ put: { 4: 0 } }), keyColumn: "id" }]);
  expect(versions.byteLength).toBe(versions.newest("t")!.value!.byteLength);
  const [, ...changes] = versions.newest("t")!.value!.chunks();
  const changed = changes.reduce((sum, { length }) => sum + length, 0);
  expect(table.restored().machine.versions.supersededBytes).toBe(size + changed);
  // The late decision has added a change to a version that was already counted.
  expect(versions.supersededBytes).toBe(size + changed - changes[1]!.length);
  versions.raiseThreshold(table.clock);
  versions.purge(100);
  expect(versions.supersededBytes).toBe(0);
});

/**
 * Compares a replica whose tables change in place (TX-55) with one that has a version and the undo records of
 * each commit, because it never learns that a commit is final.
 */
import type { TransactionId } from "@khonsu/2pc";
import { rowType } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { defineOf, encodeQuery, encodeTableChange } from "@khonsu/core/tables";
import { decodeBatches } from "@khonsu/core/values";
import { howMany } from "@khonsu/properties/how-many";
import { Int32 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { Random } from "../../../../testkit/src/values/random.ts";
import { merge, put, range, restored, TableLog, verdictOf } from "../../../test/table-log.ts";
import { encodeList } from "../../../test/values/row-changes.ts";
import { toPieces } from "../../migration/pieces.ts";
import { toBatch } from "../../values/stored-value.ts";
import { decodeCheckpoint, encodeCheckpoint } from "../../wire/checkpoint-codec.ts";
import { decodeCommand } from "../../wire/command-codec.ts";
import { stateHash } from "../../wire/state-hash.ts";
import { changesAfter } from "../changes.ts";
import { HELD_ROWS_VERSION, SAVED_TABLES_VERSION } from "../feature-versions.ts";
import { readAt } from "../read.ts";
import { ShardStateMachine } from "../state-machine.ts";
import type { KeyOperation, RowsRead, RowsStep } from "../transaction.ts";
import { ShardValue } from "./shard-value.ts";

const EVERYTHING = { low: "", high: undefined, isHighIncluded: false };
const Item = rowType({ id: new Int32(), count: new Int32() }, { key: "id" });
const items = (ids: readonly number[], count: number) => Item.toBatch(ids.map((id) => ({ id, count })));
const READ = { key: "table", keyColumn: "id", rows: [] };

function record(ids: readonly number[], count: number, more: Partial<RowsStep> = {}): KeyOperation {
  const rows = encodeList(items(ids, count));
  const step = { onConflict: "fail", baseline: "snapshot", isReadBack: false } as const;
  const parts = count < 0 ? { put: undefined, deleted: rows } : { put: rows, deleted: undefined };
  return { kind: "rows", keyColumn: "id", steps: [{ ...step, ...parts, ...more }] };
}

function logOf(isDeclared: boolean, version = HELD_ROWS_VERSION): TableLog {
  const log = new TableLog(version, { supportsTables: true });
  log.commit(put(items(range(0, 20), 0)));
  const define = encodeTableChange(defineOf({ key: "id", indexes: { byCount: { on: ["count"] } } }));
  log.commit(isDeclared ? { kind: "merge", steps: [{ ...define, keyColumn: undefined }] } : record([0], 0));
  return log;
}

function shown(value: ShardValue | undefined): string | undefined {
  const rows = value && Item.rows(toBatch(value.decode())).map(({ id, count }) => `${id}:${count}`);
  return value && [value.hash, value.chunkCount, ...rows!].join(" ");
}

function versionCount({ versions }: ShardStateMachine): number {
  let count = 0;
  for (let at = versions.newest("table"); at !== undefined; at = at.older) count++;
  return count;
}

/** What clients learn about the time since `at`. */
function answersOf(machine: ShardStateMachine, at: CommitTimestamp, rows: readonly RowsRead[]): unknown {
  const read = readAt(machine, at, { keys: [], ranges: [], rows });
  const found = read.kind === "read" ? read.rows! : [];
  const changes = changesAfter(machine, at, EVERYTHING, undefined, at, true);
  return {
    // How far `since` goes back below the GC threshold depends on what is purged.
    rows: found.map(({ found, since, version }) => [
      found && decodeBatches(found).flatMap((batch) => Item.rows(batch)),
      Math.max(since, machine.versions.gcThreshold),
      version,
    ]),
    table: shown(machine.versions.at("table", at)?.value),
    commits: ("commits" in changes ? changes.commits.slice(0, 5) : []).map(
      ({ timestamp, changes: [change] }) => [timestamp, change!.value?.hash, change!.rows?.length],
    ),
  };
}

test.each(range(0, howMany(8, 120)))(
  "TX-55, TX-68, TX-69: no verdict, hash or read shows the difference (seed %i)",
  (seed) => {
    const random = new Random(seed);
    const log = logOf(seed % 2 === 0, seed % 8 < 6 ? SAVED_TABLES_VERSION : HELD_ROWS_VERSION);
    const { machine } = log;
    const plain = new ShardStateMachine(0);
    const install = plain.versions.install.bind(plain.versions);
    plain.versions.install = (key, timestamp, value) => install(key, timestamp, value);
    for (const entry of log.entries) plain.apply(decodeCommand(entry));
    let copy = restored(machine);
    let applied = log.entries.length;
    const prepared: TransactionId[] = [];
    const held: [ShardValue | undefined, string | undefined][] = [];
    const rarely = [12, 60, 1500][seed % 3]!;
    const ids = () => [...new Set(range(0, 1 + random.below(2)).map(() => random.below(40)))];
    const past = () =>
      Math.max(
        machine.versions.gcThreshold,
        machine.clock - random.below(random.pick([2, 2, 6, 400])),
      ) as CommitTimestamp;
    const reads = (): RowsRead[] => {
      const [low, high] = [false, true].map((isAfter) => ({ values: [count], isAfter }));
      const query = encodeQuery({
        index: "byCount",
        low: low!,
        high: high!,
        isReverse: false,
        limit: Infinity,
      });
      return [seed % 2 === 0 && random.chance(2) ? { ...READ, query } : { ...READ, rows: ids() }];
    };
    let count = 0;
    for (let step = 0; step < 500; step++) {
      count = random.below(12);
      const onConflict = random.pick(["fail", "ignore", "replace"] as const);
      const operation = record(ids(), random.chance(5) ? -1 : random.below(12), { onConflict });
      const request = { snapshot: past(), rows: random.chance(3) ? reads() : undefined };
      let verdict: string | undefined;
      if (prepared.length > 0 && random.chance(3))
        verdict = log.decide(prepared.splice(random.below(prepared.length), 1)[0]!);
      else if (random.chance(rarely)) {
        const vote = log.prepare(operation, request);
        verdict = vote.verdict;
        if (verdict === "prepared") prepared.push(vote.id);
      } else if (random.chance(2 * rarely)) {
        const whole = [
          { kind: "ensure" },
          merge(items([100 + step], 1)),
          merge(items(ids(), 2), "id"),
          put(items(range(0, 20), 3)),
        ] as const;
        verdict = log.commit(random.pick(whole));
      } else if (random.chance(rarely / 3))
        verdict = log.apply({ kind: "floors", gcFloor: past(), idFloor: 0 });
      // These push the undo records of the others out of the log.
      else if (random.chance(12)) verdict = log.commit(record(range(200, 300 + step / 2), count - 2));
      else verdict = log.commit(operation, request);
      for (const other of [plain, copy])
        expect(verdictOf(other.apply(decodeCommand(log.entries[applied]!)).status)).toBe(verdict);
      applied++;
      if (random.chance(4)) random.pick([machine, copy]).versions.purge(random.below(30));
      if (!random.chance(8)) continue;
      const [at, rows] = [past(), reads()];
      const expected = answersOf(plain, at, rows);
      for (const other of [machine, copy]) expect(answersOf(other, at, rows)).toEqual(expected);
      if (at <= machine.watermark)
        held.push([machine.versions.at("table", at)?.value, shown(plain.versions.at("table", at)?.value)]);
      if (random.chance(6)) copy = restored(random.pick([machine, copy]));
      if (random.chance(3)) expect([machine, copy].map(stateHash)).toEqual([plain, plain].map(stateHash));
    }
    for (const id of prepared) log.decide(id);
    for (const entry of log.entries.slice(applied)) plain.apply(decodeCommand(entry));
    expect(versionCount(machine)).toBeLessThan(versionCount(plain) / 2);
    expectMigrated(machine, plain, past());
    log.apply({ kind: "floors", gcFloor: machine.clock, idFloor: 0 });
    machine.versions.purge(Number.POSITIVE_INFINITY);
    expect([versionCount(machine), machine.versions.supersededBytes]).toEqual([1, 0]);
    for (const [value, expected] of held) expect(shown(value)).toBe(expected);
  },
);

/** Sends the versions in two passes, of which the first ends at `middle`. */
function expectMigrated(
  source: ShardStateMachine,
  expected: ShardStateMachine,
  middle: CommitTimestamp,
): void {
  const { clock, versions } = source;
  const target = new ShardStateMachine(1);
  const first = toPieces(versions.retained(), undefined, middle, 1000);
  const later = toPieces(
    versions.everythingAfter(middle, () => true),
    middle,
    clock,
    1000,
  );
  for (const version of [...first, ...later].flat()) target.versions.receive(version);
  const commitsOf = (machine: ShardStateMachine) =>
    machine.versions
      .retained()
      .map(({ timestamp, value }) => `${timestamp} ${value!.hash} ${value!.isByRow}`);
  expect(commitsOf(target).slice(1)).toEqual(commitsOf(expected).slice(1));
  for (const at of [middle, clock])
    expect(shown(target.versions.at("table", at)?.value)).toBe(
      shown(expected.versions.at("table", at)?.value),
    );
}

test("TX-55: commits of rows add no version, unless a transaction is prepared on the table", () => {
  const log = logOf(true);
  for (const count of range(0, 600)) log.commit(record([count % 10], count));
  expect(versionCount(log.machine)).toBe(2 + 3);
  const { id } = log.prepare(record([15], 1));
  for (const count of range(0, 3)) log.commit(record([1], count));
  log.decide(id);
  expect(versionCount(log.machine)).toBe(5 + 4);
  expect(shown(log.value)).toContain(" 15:1 ");
});

test("TX-55: a checkpoint has the rows of its moment, although commits follow while it is written", () => {
  const log = logOf(true);
  for (const count of range(0, 5)) log.commit(record([count], 7));
  const [hash, rows] = [stateHash(log.machine), shown(log.value)];
  const capture = log.machine.capture();
  for (const count of range(0, 5)) log.commit(record([count], 8));
  const copy = new ShardStateMachine(0, decodeCheckpoint(encodeCheckpoint(capture, 2 ** 16)));
  expect([stateHash(copy), shown(copy.versions.newest("table")?.value)]).toEqual([hash, rows]);
});

test("a reader that keeps a copy gets the changed rows, although it reads before the newest commit", () => {
  const log = logOf(true);
  const differenceAt = (at: number, changedSince: number) => {
    const rows = [{ ...READ, query: "", changedSince }];
    const read = readAt(log.machine, at as CommitTimestamp, { keys: [], ranges: [], rows });
    return read.kind === "read" ? read.rows![0]!.positions : expect.unreachable();
  };
  const first = log.machine.clock;
  differenceAt(first, 0);
  for (const id of range(0, 8)) log.commit(record([id], 1));
  expect([differenceAt(first + 3, first), differenceAt(first + 5, first + 3)]).toEqual([
    "[[0,1,2],[]]",
    "[[3,4],[]]",
  ]);
});

test("TX-45: `ignore` finds the changed rows without decoding each commit since its snapshot", () => {
  const log = logOf(true);
  const snapshot = log.machine.clock;
  for (const count of range(0, 300)) log.commit(record([count % 10], 1));
  log.commit(merge(items([30], 1), "id"));
  const changes = vi.spyOn(ShardValue.prototype, "changes");
  log.commit(record([3, 15, 30], 2, { onConflict: "ignore" }), { snapshot });
  const decoded = changes.mock.calls.length;
  changes.mockRestore();
  expect(shown(log.value)).toMatch(/ 3:1 .* 15:2 .* 30:1$/);
  expect(decoded).toBe(0);
});

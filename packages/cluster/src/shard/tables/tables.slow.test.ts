/**
 * Tests that a shard's votes are honoured, depend only on its log, and keep chunks small (TX-40 to TX-43).
 */
import { decodeBatches } from "@khonsu/core/values";
import { howMany, isLong } from "@khonsu/properties/how-many";
import {
  BinaryView,
  Int32,
  makeData,
  makeVector,
  type RecordBatch,
  Table,
  vectorFromArray,
} from "apache-arrow";
import { describe, expect, test } from "vitest";
import { TableGenerator } from "../../../../testkit/src/values/index.ts";
import { Random } from "../../../../testkit/src/values/random.ts";
import { describeRows } from "../../../../testkit/src/values/read-models.ts";
import {
  change,
  cities,
  merge,
  pictures,
  put,
  range,
  restored,
  TableLog,
  verdictOf,
} from "../../../test/table-log.ts";
import { toBatch } from "../../values/stored-value.ts";
import { decodeCommand, encodeCommand } from "../../wire/command-codec.ts";
import { stateHash } from "../../wire/state-hash.ts";
import { LATEST_VERSION, ROWS_VERSION, WIDENING_VERSION } from "../feature-versions.ts";
import { ShardStateMachine } from "../state-machine.ts";

const indicesOf = ({ schema }: RecordBatch): string => String(schema.fields[1]!.type.indices);

describe("TX-40: a prepared change is applied", () => {
  test.each([ROWS_VERSION, WIDENING_VERSION])(
    "when prepared rows together overflow a dictionary, at version %i",
    (version) => {
      const log = new TableLog(version);
      log.commit(change(cities(range(0, 126))));
      const votes = range(126, 134).map((id) => log.prepare(change(cities([id]))));
      expect(votes.map(({ verdict }) => verdict)).toEqual(new Array(8).fill("prepared"));
      for (const { id } of votes.reverse()) {
        expect(log.decide(id)).toBe("committed");
        log.machine = restored(log.machine);
      }
      expect([...log.rows.getChild("city")!].sort()).toEqual(
        range(0, 134)
          .map((id) => `city ${id}`)
          .sort(),
      );
      expect(indicesOf(log.rows)).toBe("Int16");
    },
  );

  // It copies over 2 GB.
  if (isLong)
    test("because rows that may exceed 32-bit offsets together with prepared ones are refused as busy", () => {
      // Views that overlap reach the limit with little memory.
      const views = (ids: readonly number[], bytes: number): RecordBatch => {
        const headers = new Int32Array(4 * ids.length).map((_, at) => (at % 4 === 0 ? bytes : 0));
        const parts = { views: new Uint8Array(headers.buffer), variadicBuffers: [new Uint8Array(bytes)] };
        const view = makeVector(makeData({ type: new BinaryView(), length: ids.length, ...parts }));
        return new Table({ id: vectorFromArray([...ids], new Int32()), view }).batches[0]!;
      };
      const log = new TableLog(WIDENING_VERSION);
      log.commit(change(views([0], 20)));
      const [first, second] = [1, 200].map((from) => change(views(range(from, from + 100), 11e6)));
      const { id } = log.prepare(first!);
      expect([log.prepare(second!).verdict, log.commit(second!)]).toEqual(["busy", "busy"]);
      expect(log.commit(change(views([0], 30)))).toBe("committed");
      log.apply({ kind: "decide", id, outcome: { kind: "aborted", reason: { kind: "recovery" } } });
      expect(log.prepare(second!).verdict).toBe("prepared");
    });

  test("when it names a row twice", () => {
    const log = new TableLog(WIDENING_VERSION);
    log.commit(change(cities([1, 2, 3])));
    expect(log.decide(log.prepare(change(cities([1]), [1, 2, 2])).id)).toBe("committed");
    expect([...log.rows.getChild("id")!]).toEqual([3]);
  });
});

describe("TX-41: replicas agree", () => {
  test.each([ROWS_VERSION, WIDENING_VERSION])(
    "on a row that is changed between reads, at version %i",
    (version) => {
      const log = new TableLog(version);
      log.commit(put(cities(range(0, 1000), () => "new")));
      for (const step of range(0, 140)) {
        expect(log.commit(change(cities([7], () => `step ${step}`)))).toBe("committed");
        log.value.rows();
      }
      expect(indicesOf(log.rows)).toBe("Int8");
    },
  );

  test("on generated tables, regardless of their reads and restarts", () => {
    for (const seed of range(0, howMany(2, 40))) {
      const random = new Random(seed);
      const columns =
        seed % 2 === 0 ? (["tags", "ordered", "blob"] as const) : (["blob", "nested", "any"] as const);
      const generator = new TableGenerator(seed, { columns, blobBytesMax: 60_000 });
      const log = new TableLog(WIDENING_VERSION);
      let other = new ShardStateMachine(0);
      const verdicts: (string | undefined)[] = [undefined];
      const prepared = [];
      for (const stamp of range(0, 70)) {
        const ids = random.shuffle(range(0, 24)).slice(0, 1 + random.below(3));
        const rows = generator.batch(ids.map((id) => ({ id, stamp })));
        const operation = random.pick([
          change(rows),
          change(rows),
          change(undefined, ids),
          merge(rows, "id"),
        ]);
        const vote = random.chance() ? log.prepare(operation) : undefined;
        verdicts.push(vote?.verdict ?? log.commit(operation));
        if (vote?.verdict === "prepared") prepared.push(vote.id);
        while (prepared.length > 0 && random.chance()) {
          verdicts.push(log.decide(prepared.splice(random.below(prepared.length), 1)[0]!));
        }
      }
      for (const [index, entry] of log.entries.entries()) {
        expect(verdictOf(other.apply(decodeCommand(entry)).status), `seed ${seed}`).toBe(verdicts[index]);
        if (random.chance(8)) other = restored(other);
        if (random.chance(3)) other.versions.newest("table")?.value?.rows();
      }
      const value = other.versions.newest("table")!.value!;
      const rows = toBatch(value.decode());
      generator.check(rows);
      expect(
        [stateHash(other), value.chunkCount, String(rows.schema), describeRows(rows)],
        `seed ${seed}`,
      ).toEqual([
        stateHash(log.machine),
        log.value.chunkCount,
        String(log.rows.schema),
        describeRows(log.rows),
      ]);
    }
  });

  test.each([false, true])("on a duplicate key from an append; rows were read by key: %s", (isRead) => {
    const log = new TableLog(WIDENING_VERSION);
    log.commit(put(cities([4, 1, 2, 3])));
    log.commit(change(cities([4])));
    if (isRead) log.value.find([1, 2, 3], "id", "table");
    expect(log.commit(merge(cities([4])))).toBe("KHONSU_KEY_COLUMN_DUPLICATE");
    expect(log.value.decode().numRows).toBe(4);
  });

  test("on a transaction that was prepared before the feature version changed", () => {
    const log = new TableLog(ROWS_VERSION);
    log.commit(put(cities([1, 2])));
    const { id } = log.prepare(
      merge(
        cities([2], () => "other"),
        "id",
      ),
    );
    log.apply({ kind: "featureVersion", version: WIDENING_VERSION });
    const other = restored(log.machine);
    log.decide(id);
    other.apply(decodeCommand(log.entries.at(-1)!));
    expect(stateHash(other)).toBe(stateHash(log.machine));
  });

  test("on the feature version, which is part of the state hash", () => {
    const hashes = [1, 2, 3].map((version) => stateHash(new TableLog(version).machine));
    expect(new Set(hashes).size).toBe(3);
    const unknown = decodeCommand(encodeCommand({ kind: "featureVersion", version: LATEST_VERSION + 1 }));
    expect(() => new ShardStateMachine(0).apply(unknown)).toThrow(
      expect.objectContaining({ code: "KHONSU_ENTRY_UNSUPPORTED" }),
    );
  });
});

describe("TX-42: chunks", () => {
  test("of a table with wide rows are bounded in bytes", () => {
    const log = new TableLog(WIDENING_VERSION);
    for (const from of range(0, 6)) log.commit(change(pictures(range(20 * from, 20 * from + 20), 5000)));
    log.commit(change(pictures([0], 10)));
    expect(log.value.changes()).toHaveLength(1);
    expect(log.value.chunkCount).toBeGreaterThan(4);
    expect(Math.max(...log.value.chunks().map(({ length }) => length))).toBeLessThan(140_000);
  });

  test.each([
    ["single rows", change],
    ["upserts of the whole table", (rows: RecordBatch) => merge(rows, "id")],
  ])("grow with the bytes that were sent and not with the table, for %s", (_, operationOf) => {
    const log = new TableLog(WIDENING_VERSION);
    log.commit(change(pictures(range(0, 20), 70_000)));
    for (const _step of range(0, 40)) log.commit(operationOf(pictures([3], 70_000)));
    const buffers = new Set(
      log.machine.versions.retained().flatMap(({ value }) => value!.chunks().map(({ buffer }) => buffer)),
    );
    expect([...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(3 * 60 * 70_000);
  });
});

describe("TX-43: the feature version selects the rules", () => {
  test.each([
    ["an append", merge],
    ["single rows", change],
  ])("for %s beyond the limit of a dictionary", (_, operationOf) => {
    const log = new TableLog(ROWS_VERSION);
    log.commit(put(cities(range(0, 128))));
    const operations = [operationOf(cities([128])), operationOf(cities([129], () => "city 0", new Int32()))];
    expect(operations.map((each) => log.commit(each))).toEqual([
      "KHONSU_UNSUPPORTED_TYPE",
      "KHONSU_SCHEMA_MISMATCH",
    ]);
    log.apply({ kind: "featureVersion", version: WIDENING_VERSION });
    expect(operations.map((each) => log.commit(each))).toEqual(["committed", "committed"]);
    // Released clients cannot combine chunks whose dictionaries need wider indices.
    expect(
      log.value
        .rows()
        .flatMap(decodeBatches)
        .map((rows) => [rows.numRows, indicesOf(rows)]),
    ).toEqual([[130, "Int16"]]);
  });
});

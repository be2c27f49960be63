/** Tests the votes on a declared table while other transactions are prepared (TB-6, TX-40). */
import { encodeQuery, encodeTableChange } from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";
import { Field, Int32, makeData, RecordBatch, Schema, Struct, vectorFromArray } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { change, range, restored, TableLog, writeOf } from "../../../test/table-log.ts";
import { LATEST_VERSION } from "../feature-versions.ts";
import type { KeyOperation, ShardTransaction } from "../transaction.ts";

/** Rows of integers, in columns that are not nullable. */
function rows(columns: Record<string, number[]>): RecordBatch {
  const fields = Object.keys(columns).map((name) => new Field(name, new Int32(), false));
  const children = Object.values(columns).map((values) => vectorFromArray(values, new Int32()).data[0]!);
  const data = makeData({ type: new Struct(fields), length: children[0]!.length, children });
  return new RecordBatch(new Schema(fields), data);
}

function define(schema: Schema): KeyOperation {
  const indexes = [{ name: "bySeat", on: ["seat"], unique: true }];
  const step = encodeTableChange({ kind: "define", schema, key: ["id"], indexes });
  return { kind: "merge", steps: [{ ...step, keyColumn: undefined }] };
}

const TICKETS = rows({ id: [1, 2], seat: [10, 20], price: [5, 5] });

function tickets(): TableLog {
  const log = new TableLog(LATEST_VERSION, { supportsTables: true });
  expect([log.commit(define(TICKETS.schema)), log.commit(change(TICKETS))]).toEqual([
    "committed",
    "committed",
  ]);
  return log;
}

describe("next to a prepared transaction", () => {
  test.each([false, true])(
    "its unique values are locked if an ignored row does not match (restart: %s)",
    (isRestarted) => {
      const log = tickets();
      const snapshot = log.machine.clock;
      log.commit(change(undefined, [2]));
      // Row 2 would be a new row without a price, but the conflict drops it.
      const put = encodeBatches([rows({ id: [1, 2], seat: [11, 21] })]);
      const step = {
        put,
        deleted: undefined,
        onConflict: "ignore",
        baseline: "snapshot",
        isReadBack: false,
      } as const;
      const { id, verdict } = log.prepare({ kind: "rows", keyColumn: "id", steps: [step] }, { snapshot });
      expect(verdict).toBe("prepared");
      if (isRestarted) log.machine = restored(log.machine);
      const sameSeat = change(rows({ id: [3], seat: [11], price: [5] }));
      expect([log.commit(sameSeat), log.decide(id)]).toEqual(["busy", "committed"]);
      expect(log.commit(sameSeat)).toBe("KHONSU_CONSTRAINT_VIOLATED");
    },
  );

  test.each([
    ["lack the key", encodeBatches([rows({ seat: [1] })])],
    ["are damaged", Uint8Array.of(1, 2, 3)],
  ])("a duplicate is refused if the rows of a later write %s", (_, put) => {
    const log = tickets();
    const elsewhere = (operation: KeyOperation) => writeOf(operation, "tickets");
    log.commit(change(TICKETS), { writes: [elsewhere(change(TICKETS))] });
    expect(log.prepare(change(rows({ id: [3], seat: [30], price: [5] }))).verdict).toBe("prepared");
    const duplicate = change(rows({ id: [4], seat: [10], price: [5] }));
    const step = {
      put,
      deleted: undefined,
      onConflict: "fail",
      baseline: undefined,
      isReadBack: false,
    } as const;
    const writes = [writeOf(duplicate), elsewhere({ kind: "rows", keyColumn: "id", steps: [step] })];
    expect(log.commit(duplicate, { writes })).toBe("KHONSU_CONSTRAINT_VIOLATED");
  });

  test("the unique values that it adds and removes are locked, and no others", () => {
    const log = tickets();
    const { id } = log.prepare(change(rows({ id: [1], seat: [11], price: [5] })));
    const take = (seat: number) => log.commit(change(rows({ id: [seat], seat: [seat], price: [5] })));
    expect([take(11), take(10), take(12), log.decide(id)]).toEqual([
      "busy",
      "busy",
      "committed",
      "committed",
    ]);
    expect([take(11), take(10)]).toEqual(["KHONSU_CONSTRAINT_VIOLATED", "committed"]);
  });

  test("a partial upsert of a row that it adds is busy", () => {
    const log = tickets();
    const { id } = log.prepare(change(rows({ id: [3], seat: [30], price: [5] })));
    const partial = change(rows({ id: [3], seat: [31] }));
    expect([log.commit(partial), log.decide(id), log.commit(partial)]).toEqual([
      "busy",
      "committed",
      "committed",
    ]);
  });

  test("a write of a column that it adds is busy", () => {
    const log = tickets();
    const { id } = log.prepare(define(new Schema([new Field("gate", new Int32(), true)])));
    const wider = change(rows({ id: [3], seat: [30], price: [5], gate: [1] }));
    expect([log.commit(wider), log.decide(id), log.commit(wider)]).toEqual([
      "busy",
      "committed",
      "committed",
    ]);
  });
});

describe.each([false, true])("TB-8: range locks (restart: %s)", (isRestarted) => {
  const elsewhere = change(TICKETS);
  const seat = (id: number, number: number) => change(rows({ id: [id], seat: [number], price: [5] }));

  /** A transaction that has read a range of seats, and writes another key. */
  function reading(low: number, high: number): Partial<ShardTransaction> {
    const bounds = { low: { values: [low], isAfter: false }, high: { values: [high], isAfter: true } };
    const query = encodeQuery({ index: "bySeat", ...bounds, isReverse: false, limit: 10 });
    return {
      rows: [{ key: "table", keyColumn: "id", rows: [], query }],
      writes: [writeOf(elsewhere, "other")],
    };
  }

  test("as in earlier releases, a very large change affects the range, also if most of it is elsewhere", () => {
    const log = tickets();
    const many = (count: number) => {
      const ids = range(100, 100 + count);
      return writeOf(change(rows({ id: ids, seat: ids, price: ids })), "large");
    };
    log.commit(elsewhere, { writes: [many(1)] });
    log.prepare(elsewhere, reading(5, 15));
    if (isRestarted) log.machine = restored(log.machine);
    const outside = seat(3, 30);
    const commit = (count: number) => log.commit(outside, { writes: [many(count), writeOf(outside)] });
    expect([commit(5000), commit(4000)]).toEqual(["busy", "committed"]);
  });

  test("a prepared reader excludes the writes that affect its range, and no others", () => {
    const log = tickets();
    const { id } = log.prepare(elsewhere, reading(5, 15));
    if (isRestarted) log.machine = restored(log.machine);
    const affecting = [
      seat(3, 12),
      seat(2, 12),
      seat(1, 30),
      change(undefined, [1]),
      change(rows({ id: [1], price: [6] })),
      { kind: "delete" } as const,
      define(new Schema([new Field("gate", new Int32(), true)])),
    ];
    expect(affecting.map((each) => log.commit(each))).toEqual(affecting.map(() => "busy"));
    const others = [seat(3, 16), seat(3, 4), change(rows({ id: [2], price: [6] })), change(undefined, [2])];
    expect(others.map((each) => log.commit(each))).toEqual(others.map(() => "committed"));
    expect([log.decide(id), log.commit(seat(3, 12))]).toEqual(["committed", "committed"]);
  });

  test("a prepared writer excludes the readers of the ranges that its row leaves and enters", () => {
    const log = tickets();
    log.prepare(seat(1, 30));
    if (isRestarted) log.machine = restored(log.machine);
    const read = (low: number, high: number) => log.commit(elsewhere, reading(low, high));
    expect([read(10, 10), read(25, 35), read(11, 29)]).toEqual(["busy", "busy", "committed"]);
  });
});

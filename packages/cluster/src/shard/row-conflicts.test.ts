/** Tests which rows `ignore` drops after a concurrent write of the whole table (TX-45). */
import { encodeBatches, fromChunks } from "@khonsu/core/values";
import { howMany } from "@khonsu/properties/how-many";
import { RecordBatch } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { TableGenerator } from "../../../testkit/src/values/index.ts";
import { TYPE_CASES } from "../../../testkit/src/values/types.ts";
import { byRow, type Logins, logins, loginsIn } from "../../test/logins.ts";
import { cities, merge, put, range, restored, TableLog } from "../../test/table-log.ts";
import { toBatch } from "../values/stored-value.ts";
import { stateHash } from "../wire/state-hash.ts";
import { APPENDED_KEYS_VERSION, TABLES_VERSION } from "./feature-versions.ts";
import { keptSteps } from "./row-conflicts.ts";
import { changedRows } from "./rows-change.ts";
import type { KeyOperation } from "./transaction.ts";

const MINE = byRow({ b: 9, c: 9 }, "ignore");
const keyed = byRow({ a: 0 });
const appended = merge(logins({ b: 1 }));

/** The rows after `MINE`, which is concurrent with `others`. A restored replica has to agree. */
function rowsAfter(
  first: KeyOperation | undefined,
  others: readonly KeyOperation[],
  version: number,
): Logins {
  const [log, other] = [false, true].map((isRestored) => {
    const each = new TableLog(version, { supportsTables: true });
    if (first !== undefined) each.commit(first);
    const snapshot = each.machine.clock;
    for (const operation of others) expect(each.commit(operation)).toBe("committed");
    if (isRestored) {
      each.apply({ kind: "floors", gcFloor: snapshot, idFloor: 0 });
      each.machine.versions.purge(100);
      each.machine = restored(each.machine);
    }
    expect(each.commit(MINE, { snapshot })).toBe("committed");
    each.apply({ kind: "floors", gcFloor: snapshot, idFloor: 0 });
    return each;
  });
  expect(stateHash(other!.machine)).toBe(stateHash(log!.machine));
  return loginsIn(log!);
}

test.each<[string, KeyOperation | undefined, KeyOperation[], Logins]>([
  ["an append", keyed, [appended], { a: 0, b: 1, c: 9 }],
  ["an append to a table without a key", put(logins({ a: 0 })), [appended], { a: 0, b: 1, c: 9 }],
  ["an append that creates the table", undefined, [appended], { b: 1, c: 9 }],
  [
    "an append between row changes",
    keyed,
    [byRow({ a: 1 }), merge(logins({ d: 2 })), byRow({ b: 3 })],
    { a: 1, b: 3, c: 9, d: 2 },
  ],
  ["a large upsert", keyed, [merge(logins({ a: 2, b: 1 }), "email")], { a: 2, b: 1, c: 9 }],
])("%s drops only the rows with its keys", (_, first, others, expected) => {
  expect(rowsAfter(first, others, APPENDED_KEYS_VERSION)).toEqual(expected);
  // The entries of earlier feature versions keep their verdicts.
  expect(rowsAfter(first, others, TABLES_VERSION)).toEqual({ ...expected, c: undefined });
});

test("large upserts drop only the rows with their keys, even if they compact the table", () => {
  const many = Object.fromEntries(Array.from({ length: 5000 }, (_, i) => [`user ${i}`, i]));
  const upserts = [1, 2, 3, 4, 5, 6, 7].map((b) => merge(logins({ ...many, b }), "email"));
  const { b, c } = rowsAfter(keyed, upserts, APPENDED_KEYS_VERSION);
  expect({ b, c }).toEqual({ b: 7, c: 9 });
});

test.each<[string, KeyOperation[]]>([
  ["a replacement", [put(logins({ a: 0 })), appended]],
  ["a deletion", [{ kind: "delete" }, appended]],
  ["an ensure", [{ kind: "ensure" }, appended]],
  ["an upsert by another column", [merge(logins({ b: 0 }), "id")]],
])("%s drops all rows", (_, others) => {
  expect(rowsAfter(keyed, others, APPENDED_KEYS_VERSION)).not.toHaveProperty("c");
});

test.each<KeyOperation>([put(cities([1])), { kind: "put", value: new Uint8Array(40) }])(
  "a new value without the key column drops all rows: %#",
  (operation) => {
    const log = new TableLog(APPENDED_KEYS_VERSION);
    const snapshot = log.machine.clock;
    log.commit(operation);
    const { value } = log;
    expect(log.commit(MINE, { snapshot })).toBe("committed");
    expect(log.value).toBe(value);
  },
);

test("an append still conflicts with all rows that do not ignore it", () => {
  const log = new TableLog(APPENDED_KEYS_VERSION, { supportsTables: true });
  log.commit(keyed);
  const snapshot = log.machine.clock;
  log.commit(appended);
  expect(log.commit(byRow({ c: 9 }), { snapshot })).toBe("conflict");
});

function withoutRows(bytes: Uint8Array, rows: readonly number[]): Uint8Array | undefined {
  const step = {
    put: bytes,
    deleted: undefined,
    onConflict: "ignore",
    baseline: "snapshot",
    isReadBack: false,
  } as const;
  return keptSteps("t", { kind: "rows", keyColumn: "id", steps: [step] }, [{ key: "t", step: 0, rows }])[0]
    ?.put;
}

test.each([2, howMany(80, 600)])(
  "of %i rows, those that are kept have the bytes that every release hashes",
  (count) => {
    for (const { make } of TYPE_CASES) {
      const rows = range(0, count).map((id) => ({ id, stamp: id }));
      const bytes = encodeBatches([new TableGenerator(1, { columns: [make] }).batch(rows)]);
      const isDropped = (row: number) => row % 7 === 0;
      const kept = range(0, count).flatMap((row) =>
        isDropped(row) ? [] : [changedRows(bytes).slice(row, row + 1)],
      );
      const expected = encodeBatches([toBatch(fromChunks(kept))]);
      expect(Buffer.compare(withoutRows(bytes, range(0, count).filter(isDropped))!, expected)).toBe(0);
    }
  },
);

test("dropping a row makes no batch for each of the others", () => {
  using slice = vi.spyOn(RecordBatch.prototype, "slice");
  expect(changedRows(withoutRows(encodeBatches([logins({ a: 1, b: 2, c: 3, d: 4 })]), [1])!).numRows).toBe(3);
  expect(slice).not.toHaveBeenCalled();
});

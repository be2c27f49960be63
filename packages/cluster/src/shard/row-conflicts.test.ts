/** Tests which rows `ignore` drops after a concurrent write of the whole table (TX-45). */
import { expect, test } from "vitest";
import { byRow, type Logins, logins, loginsIn } from "../../test/logins.ts";
import { cities, merge, put, restored, TableLog } from "../../test/table-log.ts";
import { stateHash } from "./state-hash.ts";
import { APPENDED_KEYS_VERSION, type KeyOperation, TABLES_VERSION } from "./transaction.ts";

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

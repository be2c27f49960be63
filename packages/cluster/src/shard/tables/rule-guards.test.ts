/** Tests how a shard certifies what the rules of a table have relied on (TB-19, TB-23). */
import { encodeQuery, encodeTableChange, NO_RULES } from "@khonsu/core/tables";
import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { change, restored, TableLog, writeOf } from "../../../test/table-log.ts";
import { GUARDS_VERSION, LATEST_VERSION } from "../feature-versions.ts";
import { type KeyOperation, type RuleGuard, requiredVersion, type ShardTransaction } from "../transaction.ts";
import { hashOfRules } from "./rule-guards.ts";

type RowsOperation = Extract<KeyOperation, { kind: "rows" }>;

const shows = (id: number, price = 5) =>
  tableFromArrays({ id: Int32Array.of(id), price: Int32Array.of(price) }).batches[0]!;

const queryOf = (id: number, limit = 1) =>
  encodeQuery({
    index: "",
    low: { values: [id], isAfter: false },
    high: { values: [id], isAfter: true },
    isReverse: false,
    limit,
  });

function define(referrers?: string[]): KeyOperation {
  const rules = referrers && { rules: { ...NO_RULES, referrers } };
  const step = encodeTableChange({
    kind: "define",
    schema: shows(1).schema,
    key: ["id"],
    indexes: [],
    ...rules,
  });
  return { kind: "merge", steps: [{ ...step, keyColumn: undefined }] };
}

function guarded(log: TableLog, more: Partial<RuleGuard> = {}): Partial<ShardTransaction> {
  const definition = hashOfRules(log.value.definition);
  return { guards: [{ key: "table", definition, ranges: [], parents: [], ...more }] };
}

/** A table with the show 1, to which another one refers. */
function parents(): TableLog {
  const log = new TableLog(LATEST_VERSION, { supportsTables: true, isolation: "read-committed" });
  log.commit(define());
  log.commit(change(shows(1)));
  log.commit(define(["tickets"]), guarded(log));
  return log;
}

const elsewhere = { writes: [writeOf(change(shows(1)), "other")] };
const child = (log: TableLog) => ({ ...guarded(log, { parents: [queryOf(1)] }), ...elsewhere });

test("a client that names no rules, as a released one, is refused only on tables that have some", () => {
  const log = parents();
  for (const operation of [change(shows(2)), change(undefined, [1]), define(), { kind: "delete" } as const])
    expect(log.commit(operation)).toBe("KHONSU_STORAGE_FORMAT");
  expect(log.commit(change(shows(2)), elsewhere)).toBe("committed");
  expect(log.commit(change(shows(2)), guarded(log))).toBe("committed");
});

test("a write that was checked under other rules is refused", () => {
  const log = parents();
  const before = guarded(log);
  expect(log.commit(define(["tickets", "gifts"]), before)).toBe("committed");
  expect(log.commit(change(shows(2)), before)).not.toBe("committed");
  expect(log.rows.numRows).toBe(1);
});

test("only a transaction with guards needs their feature version", () => {
  const versionOf = (more: Partial<ShardTransaction>) => requiredVersion({ ...elsewhere, ...more } as never);
  expect(versionOf({})).toBeLessThan(GUARDS_VERSION);
  expect(versionOf(guarded(parents()))).toBe(GUARDS_VERSION);
});

test.each([false, true])(
  "a prepared child locks only its parent's existence (restart: %s)",
  (isRestarted) => {
    const log = parents();
    const { id, verdict } = log.prepare(change(shows(1)), child(log));
    expect(verdict).toBe("prepared");
    if (isRestarted) log.machine = restored(log.machine);
    expect(log.commit(change(shows(1, 6)), guarded(log))).toBe("committed");
    expect(log.commit(change(undefined, [1]), guarded(log))).toBe("busy");
    expect(log.commit({ kind: "delete" }, guarded(log))).toBe("busy");
    expect(log.decide(id)).toBe("committed");
    expect(log.commit(change(undefined, [1]), guarded(log))).toBe("committed");
  },
);

test("a child passes a prepared update of its parent, waits for a deletion, and fails after it", () => {
  const log = parents();
  const update = log.prepare(change(shows(1, 6)), guarded(log));
  expect([log.commit(change(shows(1)), child(log)), log.decide(update.id)]).toEqual([
    "committed",
    "committed",
  ]);
  const deletion = log.prepare(change(undefined, [1]), guarded(log));
  expect([log.commit(change(shows(1)), child(log)), log.decide(deletion.id)]).toEqual(["busy", "committed"]);
  expect(log.commit(change(shows(1)), child(log))).toBe("conflict");
});

test("a write that updates a parent and then deletes it waits for a prepared child", () => {
  const log = parents();
  log.prepare(change(shows(1)), child(log));
  const [update, deletion] = [change(shows(1, 6)), change(undefined, [1])] as [RowsOperation, RowsOperation];
  expect(log.commit({ ...update, steps: [...update.steps, ...deletion.steps] }, guarded(log))).toBe("busy");
});

test("a search for children is certified and locked below serializable too", () => {
  const log = parents();
  const search = (id: number) => ({ ...guarded(log, { ranges: [queryOf(id, Infinity)] }), ...elsewhere });
  const snapshot = log.machine.clock;
  log.commit(change(shows(2)), guarded(log));
  expect(log.commit(change(shows(1)), { ...search(2), snapshot })).toBe("conflict");
  expect(log.prepare(change(shows(1)), { ...search(3), snapshot }).verdict).toBe("prepared");
  expect([3, 4].map((id) => log.commit(change(shows(id)), guarded(log)))).toEqual(["busy", "committed"]);
});

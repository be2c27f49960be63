/**
 * Checks random schedules of transactions on the rows of a table. A brute-force search finds a serial order
 * for those that committed. Under repeatable read a transaction must be rejected if and only if another
 * transaction has changed one of its rows since it began. The rules are RW-1 to RW-11 in
 * docs/internals/spec/isolation.md.
 */

import { howMany } from "@khonsu/properties/how-many";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { Random } from "../../testkit/src/values/random.ts";
import { Khonsu, rowType } from "../src/index.ts";
import {
  apply,
  isRead,
  OTHER,
  observe,
  ROWS,
  type RowClient,
  type RowOp,
  type RowRun,
  runRows,
  type State,
  show,
  TABLE,
} from "./schedules/rows.ts";

/** Strictly serializable: the order must also respect real time for transactions that did not overlap. */
function isSerializable({ clients, initial, final }: RowRun): boolean {
  const extend = (left: readonly RowClient[], state: State): boolean => {
    if (left.length === 0) return state.other === final.other && show(state.table) === show(final.table);
    return left.some((next) => {
      const others = left.filter((other) => other !== next);
      if (others.some(({ endedAt }) => endedAt < next.begunAt)) return false;
      return outcomes(next, state).some((after) => extend(others, after));
    });
  };
  return extend(
    clients.filter(({ isCommitted }) => isCommitted),
    initial,
  );
}

/** The possible final states when the transaction runs on `before`; none if its reads would differ. */
function outcomes({ ops, seen, ignored }: RowClient, before: State): State[] {
  let state = before;
  let reads = 0;
  for (const op of ops) {
    if (!isRead(op)) state = apply(state, op);
    else if (observe(state, op) !== seen[reads++]) return [];
  }
  const isDropped = (op: RowOp) => ignored.includes(op.kind === "set" ? OTHER : TABLE);
  if (!ops.some((op) => !isRead(op) && isDropped(op))) return [state];
  // It is not known which of the rows were dropped, so any of them may have been.
  const kept = (rows: number) => (op: RowOp) =>
    !isDropped(op) || (op.kind !== "set" && (rows >> op.row) % 2 > 0);
  const choices = ops.some(({ kind }) => kind === "replace" || kind === "remove")
    ? [0, 15]
    : [0, 2, 4, 6, 8, 10, 12, 14];
  return choices.map((rows) => ops.filter(kept(rows)).reduce(apply, before));
}

function describe({ clients, initial, final }: RowRun): string {
  const lines = clients.map(({ ops, seen, begunAt, endedAt, isCommitted, ignored }) => {
    const steps = ops.map(({ kind, row, value }) => `${kind} ${row} ${value}`).join(", ");
    const end = isCommitted ? "commits" : "is refused";
    return `from ${begunAt}: ${steps}; saw ${seen.join(" ")}; ${end} at ${endedAt} ${ignored}`;
  });
  const both = ({ table, other }: State) => `${show(table)} ${other}`;
  return [`initially ${both(initial)}`, ...lines, `in the end ${both(final)}`].join("\n");
}

test.each(["fail", "replace", "ignore"] as const)(
  "serializable transactions on rows have a serial order, with onConflict %s",
  async (onConflict) => {
    const random = new Random(7);
    for (let run = 0; run < howMany(1000, 40_000); run++) {
      const result = await runRows(random, { isolation: "serializable", onConflict }, 2 + random.below(3));
      if (!isSerializable(result)) expect.fail(describe(result));
    }
  },
);

/**
 * The names that a transaction writes. A write of the whole table writes all its rows.
 *
 * @param countsDeletions whether a row is written by a deletion, which may have found no committed row
 */
function written({ ops, hasNames }: RowClient, countsDeletions: boolean): Set<string> {
  const names = new Set<string>();
  for (const [step, { kind, row }] of ops.entries()) {
    const isChangedLater = ops.some((op, at) => at > step && op.row === row && op.kind === "delete");
    if (kind === "put" && isChangedLater && !countsDeletions) continue;
    const isRow = kind === "put" || (kind === "delete" && countsDeletions);
    if (kind === "set") names.add(OTHER);
    else if (isRow && hasNames) names.add(`row ${row}`);
    else if (isRow || kind === "replace" || kind === "remove")
      for (const each of ROWS) names.add(`row ${each}`);
  }
  return names;
}

/** Whether a transaction that committed concurrently has written something that `client` writes. */
function meetsWrites({ clients }: RowRun, client: RowClient, countsDeletions: boolean): boolean {
  const own = written(client, countsDeletions);
  return clients.some(
    (other) =>
      other.isCommitted &&
      other.endedAt > client.begunAt &&
      other.endedAt < client.endedAt &&
      [...written(other, countsDeletions)].some((name) => own.has(name)),
  );
}

test("under repeatable read a transaction is rejected if and only if one of its rows was changed", async () => {
  const random = new Random(8);
  for (let run = 0; run < howMany(1000, 40_000); run++) {
    const result = await runRows(random, { isolation: "repeatable-read" }, 2 + random.below(3));
    if (result.clients.some(({ hasNames }) => hasNames === undefined)) continue;
    for (const client of result.clients) {
      const isRight = client.isCommitted
        ? !meetsWrites(result, client, false)
        : meetsWrites(result, client, true);
      if (!isRight) expect.fail(describe(result));
    }
  }
});

const Counter = rowType({ id: new Int32(), count: new Int32() }, { key: "id" });

test("under read committed no update of a row is lost, and a row that was not read is replaced", async () => {
  const random = new Random(9);
  for (let run = 0; run < howMany(300, 10_000); run++) {
    const db = await Khonsu.open({ detectLeaks: false, isolation: "read-committed" });
    await db.transact((tx) => tx.table("t", Counter).upsert({ id: 1, count: 0 }));
    await db.transact((tx) => tx.table("t", Counter).upsert({ id: 2, count: 0 }));
    let expected = 0;
    const open = Array.from({ length: 3 }, () => ({ tx: db.begin(), step: 0, count: 0 }));
    while (open.length > 0) {
      const each = random.pick(open);
      const rows = each.tx.table("t", Counter);
      if (each.step === 0) each.count = rows.get(1)!.count;
      else if (each.step === 1) rows.upsert({ id: 1, count: each.count + 1 });
      else if (each.step === 2 && random.chance()) expect([...rows.rows()]).toHaveLength(2);
      else if (each.step === 2) rows.upsert({ id: 2, count: run });
      else {
        each.tx.commit().catch(() => {});
        if (each.tx.status === "committed") expected++;
        open.splice(open.indexOf(each), 1);
      }
      each.step++;
    }
    expect(await db.transact((tx) => tx.table("t", Counter).get(1)!.count)).toBe(expected);
    const blind = [db.begin(), db.begin()];
    for (const [count, tx] of blind.entries()) tx.table("t", Counter).upsert({ id: 2, count });
    for (const tx of blind) await tx.commit();
    expect(await db.transact((tx) => tx.table("t", Counter).get(2)!.count)).toBe(1);
  }
});

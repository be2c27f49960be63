/** A commit that another overtakes skips work, such as its second certification, only if that is safe. */
import { type Khonsu, rowType, type Transaction, type TransactionOptions } from "@khonsu/core";
import { ReplicaHost } from "@khonsu/core/replication";
import { howMany } from "@khonsu/properties/how-many";
import { Float64, Int32, Utf8 } from "apache-arrow";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { SharedKhonsu } from "../src/index.ts";
import { SharedLog } from "../src/log/shared-log.ts";
import { Control, Field, SharedMemory } from "../src/log/shared-memory.ts";
import { commitNow } from "./data.ts";
import { beforeFirstSwap, beforeSwaps } from "./interception.ts";

type Body = (tx: Transaction) => unknown;

const Item = rowType(
  { id: new Int32(), price: new Float64(), name: new Utf8() },
  { key: "id", indexes: { byPrice: { on: ["price"] } } },
);
const items = (tx: Transaction) => tx.table("items", Item);
const itemsOf = (db: Khonsu) => db.transact((tx) => [...items(tx).rows()]);
const first = (id: number) => ({ id, price: id, name: "first" });
const reprice = (id: number) => (tx: Transaction) => items(tx).update(id, { price: 50 });

function reset(db: Khonsu): Promise<unknown> {
  return db.transact((tx) => {
    tx.delete("items");
    tx.defineTable("items", Item);
    for (let id = 0; id < 4; id++) items(tx).insert(first(id));
  });
}

let one: SharedKhonsu;
let other: SharedKhonsu;

beforeEach(async () => {
  one = await SharedKhonsu.open({ maxThreads: 3 });
  other = await SharedKhonsu.join(one.handle);
  await reset(one);
});
afterEach(async () => {
  vi.restoreAllMocks();
  await Promise.all([other.close(), one.close()]);
});

const SEEN_LATE = ["after staging", "after a lost swap"] as const;
type Seen = "before" | (typeof SEEN_LATE)[number];

/** Runs `body`, lets the other member commit `winner`, and returns the outcome of the first commit. */
async function overtaken(body: Body, winner: Body, seen: Seen, options?: TransactionOptions) {
  const tx = one.begin(options);
  body(tx);
  const win = () => void commitNow(other, winner);
  using _ = seen === "after a lost swap" ? beforeFirstSwap(win) : undefined;
  if (seen !== "after a lost swap") win();
  if (seen === "before") one.stats();
  return await tx.commit().then(
    () => "committed",
    (error) => error.code,
  );
}

const READS: Record<string, Body> = {
  nothing: () => {},
  "a row": (tx) => items(tx).get(1),
  "the last of many rows": (tx) =>
    [...Array.from({ length: 80 }, (_, i) => 20 + i), 1].map((id) => items(tx).get(id)),
  "an absent row": (tx) => items(tx).get(9),
  "a range": (tx) =>
    items(tx)
      .by("byPrice")
      .page({ from: [40] }),
  "the count": (tx) => items(tx).count(),
  "all rows": (tx) => tx.read("items"),
};
const WRITES: Record<string, Body> = {
  "one changed cell": (tx) => items(tx).upsert({ ...first(0), name: "loser" }),
  "an update": (tx) => items(tx).update(0, { name: "loser" }),
  "an insert": (tx) => items(tx).upsert({ id: 8, price: 8, name: "loser" }),
  "a deletion": (tx) => items(tx).delete(0),
  "two rows": (tx) => [0, 3].map((id) => items(tx).upsert({ ...first(id), name: "loser" })),
  "a batch": (tx) => tx.upsert("items", Item.toBatch([{ ...first(0), name: "loser" }]), { keyColumn: "id" }),
  "a protection": (tx) => tx.ensure("items"),
  "a row and a protection of another key": (tx) => [items(tx).delete(0), tx.ensure("other")],
  "a write that is undone": (tx) => {
    tx.ensure("items");
    tx.savepoint("before");
    items(tx).delete(0);
    tx.rollbackTo("before");
  },
};
const WINNERS: Record<string, Body> = {
  "row 0": reprice(0),
  "row 1": reprice(1),
  "row 2": reprice(2),
  "insert 8": (tx) => items(tx).insert(first(8)),
  "insert 9": (tx) => items(tx).insert(first(9)),
  "delete 0": (tx) => items(tx).delete(0),
  "delete 8": (tx) => items(tx).delete(8),
  "the table": (tx) => tx.write("items", Item.toBatch([3, 0].map(first))),
  "a protection": (tx) => tx.ensure("items"),
};

const OTHER_OPTIONS: readonly TransactionOptions[] = [
  { onConflict: "replace" },
  { isolation: "repeatable-read", onConflict: "replace" },
  { isolation: "repeatable-read", onConflict: "ignore" },
  { isolation: "read-committed" },
];

/** In the small size the other options divide the combinations among them. The defaults get all. */
const SHARES = howMany(OTHER_OPTIONS.length, 1);

test.each([{}, ...OTHER_OPTIONS])(
  "the result does not depend on when a commit sees the winner, with %j",
  async (options) => {
    const share = OTHER_OPTIONS.indexOf(options);
    let count = 0;
    const run = async (body: Body, winner: Body, seen: Seen) => {
      await reset(one);
      const code = await overtaken(body, winner, seen, options);
      return { code, here: await itemsOf(one), there: await itemsOf(other) };
    };
    const codes = new Set();
    for (const [readName, read] of Object.entries(READS)) {
      for (const [writeName, write] of Object.entries(WRITES)) {
        for (const [winnerName, winner] of Object.entries(WINNERS)) {
          if (share >= 0 && (share + count++) % SHARES !== 0) continue;
          const body: Body = (tx) => [read(tx), write(tx)];
          const { code, here } = await run(body, winner, "before");
          const name = `${readName}, ${writeName}, ${winnerName}`;
          for (const seen of SEEN_LATE)
            expect(await run(body, winner, seen), `${name}, ${seen}`).toEqual({ code, here, there: here });
          codes.add(code);
        }
      }
    }
    expect(codes).toContain("committed");
  },
);

test.each([0, 1, 2, 3])("a winner that changes read number %i refuses the commit", async (id) => {
  const body: Body = (tx) => [[0, 1, 2, 3].map((each) => items(tx).get(each)), items(tx).upsert(first(8))];
  for (const seen of SEEN_LATE) {
    await reset(one);
    expect(await overtaken(body, reprice(id), seen)).toBe("KHONSU_SERIALIZATION_FAILURE");
  }
});

test("a commit whose plain read misses the winner loses its swap, and then conflicts", async () => {
  const mayBeAtEnd = vi.spyOn(SharedLog.prototype, "mayBeAtEnd");
  const claim = vi.spyOn(SharedLog.prototype, "claim");
  const tx = one.begin();
  reprice(0)(tx);
  await commitNow(other, reprice(0));
  mayBeAtEnd.mockReturnValueOnce(true);
  await expect(tx.commit()).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
  expect(claim.mock.results.map(({ value }) => value)).toEqual([true, false]);
});

test("a commit is encoded once, and the winner leaves no undo record, if their rows differ", async () => {
  const compose = vi.spyOn(SharedLog.prototype, "compose");
  const undoRecords: number[] = [];
  using _ = beforeSwaps(() => {
    if (undoRecords.push(one.stats().trackedRows) === 1) void commitNow(other, reprice(2));
  });
  await commitNow(one, reprice(0));
  expect(undoRecords).toEqual([0, 0]);
  // One for each member.
  expect(compose).toHaveBeenCalledTimes(2);
});

const Seat = rowType(
  { id: new Int32(), seat: new Int32() },
  { key: "id", indexes: { bySeat: { on: ["seat"], unique: true } } },
);
const seats = (tx: Transaction) => tx.table("seats", Seat);
const sit = (id: number, seat: number) => (tx: Transaction) => seats(tx).upsert({ id, seat });

test.each(SEEN_LATE)("a unique value counts as the winner has left it, if that is seen %s", async (seen) => {
  await one.transact((tx) => [0, 1].map((id) => sit(id, id)(tx)));
  expect(await overtaken(sit(0, 7), sit(1, 7), seen)).toBe("KHONSU_CONSTRAINT_VIOLATED");
  expect(
    await other.transact((tx) =>
      seats(tx)
        .by("bySeat")
        .count({ prefix: [7] }),
    ),
  ).toBe(1);
});

test("a commit is not refused for a unique value that the log has freed", async () => {
  await one.transact((tx) => [0, 1].map((id) => sit(id, id)(tx)));
  expect(await overtaken(sit(0, 1), sit(1, 7), "after staging")).toBe("committed");
  expect(await other.transact((tx) => seats(tx).by("bySeat").get(1))).toEqual({ id: 0, seat: 1 });
});

test.each(SEEN_LATE)(
  "a commit is certified once if a winner that is seen %s has other rows",
  async (seen) => {
    const certify = vi.spyOn(ReplicaHost.prototype as unknown as { certify(): void }, "certify");
    expect(await overtaken(reprice(0), reprice(2), seen)).toBe("committed");
    // One for each member.
    expect(certify).toHaveBeenCalledTimes(2);
  },
);

test.each(SEEN_LATE)("a commit that conflicts %s does not keep its entry in memory", async (seen) => {
  const compose = vi.spyOn(SharedLog.prototype, "compose");
  const large: Body = (tx) => items(tx).update(0, { name: "x".repeat(2 ** 21) });
  expect(await overtaken(large, reprice(0), seen)).toBe("KHONSU_WRITE_CONFLICT");
  const held = compose.mock.results.map(({ value }) => value.bytes.length + value.allocated);
  expect(Math.max(...held)).toBeLessThan(2 ** 20);
});

test.each(["older", "the same", "newer"])("a reader whose snapshot is %s keeps its rows", async (age) => {
  const tick = () => other.transact(reprice(3));
  let reader = age === "newer" ? undefined : one.begin();
  if (age === "older") await tick();
  const tx = one.begin();
  reprice(0)(tx);
  if (age === "newer") await tick();
  reader ??= one.begin();
  using _ = beforeFirstSwap(() => void commitNow(other, reprice(2)));
  await tx.commit();
  expect(items(reader).get(2)).toEqual(first(2));
  reader.rollback();
});

test("a commit is encoded again after its member has appended a fence", async () => {
  await using _late = await SharedKhonsu.join(one.handle);
  const { control, records } = new SharedMemory(one.handle.layout, one.handle.buffer);
  const tx = one.begin();
  reprice(0)(tx);
  void commitNow(other, reprice(2));
  records[2]![Field.wantsCheckpoint] = 1;
  control[Control.attention] = 1;
  await tx.commit();
  expect((await itemsOf(other)).map(({ price }) => price)).toEqual([50, 1, 50, 3]);
});

test("an entry has only the cells that change, and the sign of zero is a change", async () => {
  const name = "x".repeat(500);
  await one.transact((tx) => items(tx).upsert({ id: 0, price: 0, name }));
  const compose = vi.spyOn(SharedLog.prototype, "compose");
  await one.transact((tx) => items(tx).upsert({ id: 0, price: -0, name }));
  expect(compose.mock.results[0]!.value.length).toBeLessThan(40);
  expect((await itemsOf(other))[0]).toEqual({ id: 0, price: -0, name });
});

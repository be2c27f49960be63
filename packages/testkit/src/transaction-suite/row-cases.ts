/** Cases with single rows of a table. */
import assert from "node:assert/strict";
import { optional, rowType, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { interleave } from "./interleave.ts";
import { type Cases, rejectsWith } from "./steps.ts";
import type { SuiteStores } from "./store.ts";

const Flight = rowType({ id: new Int32(), delay: new Int32(), gate: optional(new Utf8()) }, { key: "id" });
const flight = (id: number, delay = 0, gate: string | null = null) => ({ id, delay, gate });

export const ROW_CASES: Cases = {
  "rows of a table are added, read, changed and deleted by key": async (stores) => {
    await stores.settle(
      stores.first.transact((tx) => {
        const flights = tx.table("flights", Flight);
        for (const id of [1, 2, 3]) flights.upsert(flight(id));
      }),
    );
    const found = await stores.settle(
      stores.second.transact(async (tx) => {
        const flights = tx.table("flights", Flight);
        assert.deepEqual({ ...(await flights.get(2)) }, flight(2));
        assert.equal(await flights.get(9), undefined);
        assert.equal(await flights.update(2, { gate: "B7" }), true);
        assert.equal(await flights.update(9, { delay: 5 }), false);
        await flights.delete(1);
        await flights.delete(9);
        flights.upsert(flight(4, 15));
        return [...(await flights.rows())].map((row) => ({ ...row }));
      }),
    );
    const expected = [flight(2, 0, "B7"), flight(3), flight(4, 15)];
    assert.deepEqual(found, expected);
    const rows = await stores.settle(
      stores.first.transact(async (tx) => [...(await tx.table("flights", Flight).rows())]),
    );
    assert.deepEqual(
      rows.map((row) => ({ ...row })),
      expected,
    );
  },

  "no update of a row is lost": async (stores) => {
    await stores.settle(stores.first.transact((tx) => tx.table("flights", Flight).upsert(flight(1))));
    const delay = (store: typeof stores.first) =>
      store.transact(async (tx) => {
        const flights = tx.table("flights", Flight);
        const { delay: before } = (await flights.get(1))!;
        await flights.update(1, { delay: before + 1 });
      });
    await stores.settle(Promise.all([delay(stores.first), delay(stores.second), delay(stores.first)]));
    const last = await stores.settle(stores.first.transact(async (tx) => tx.table("flights", Flight).get(1)));
    assert.equal(last?.delay, 3);
  },

  "transactions that use different rows do not conflict, and those of one row do": async (stores) => {
    await fill(stores);
    for (const isolation of ["serializable", "repeatable-read", "read-committed"] as const) {
      for (const [other, attempts] of [
        [2, 1],
        [1, 2],
      ] as const) {
        let read: { id: number; delay: number; gate: string | null } | undefined;
        const runs = await interleave(stores, {
          before: async (tx) => {
            read = await flightsOf(tx).get(1);
          },
          other: async (tx) => void (await flightsOf(tx).update(other, { delay: 7 })),
          after: (tx) => flightsOf(tx).upsert({ ...read!, gate: "B7" }),
          options: { isolation },
        });
        assert.equal(runs, attempts, `${isolation}, row ${other}`);
      }
    }
  },

  "write skew between two rows is detected, even if one was absent": async (stores) => {
    await fill(stores);
    for (const second of [2, 9]) {
      const readBoth = async (tx: TransactionContext) => {
        await flightsOf(tx).get(1);
        await flightsOf(tx).get(second);
      };
      const runs = await interleave(stores, {
        before: readBoth,
        other: async (tx) => {
          await readBoth(tx);
          flightsOf(tx).upsert(flight(second, 5));
        },
        after: (tx) => flightsOf(tx).upsert(flight(1, 5)),
      });
      assert.equal(runs, 2, `row ${second}`);
    }
  },

  "a transaction that uses the whole table conflicts with changes of its rows": async (stores) => {
    await fill(stores);
    const skewed = await interleave(stores, {
      before: async (tx) => void (await flightsOf(tx).rows()),
      other: async (tx) => {
        await flightsOf(tx).get(1);
        flightsOf(tx).upsert(flight(2, 5));
      },
      after: (tx) => flightsOf(tx).upsert(flight(1, 5)),
    });
    assert.equal(skewed, 2);
    const replaced = await interleave(stores, {
      before: async (tx) => void (await flightsOf(tx).get(1)),
      other: (tx) => tx.write("flights", Flight.toBatch([flight(1), flight(2)])),
      after: (tx) => flightsOf(tx).upsert(flight(2, 5)),
    });
    assert.equal(replaced, 2);
  },

  "conflicts are resolved row by row": async (stores) => {
    await fill(stores);
    const delays = async () => {
      const rows = stores.second.transact(async (tx) => [...(await tx.table("flights", Flight).rows())]);
      return (await stores.settle(rows)).map(({ delay }) => delay);
    };
    const delaysWith = async (onConflict: "replace" | "ignore") => {
      const runs = await interleave(stores, {
        before: async (tx) => void (await tx.table("flights", Flight).get(3)),
        other: (tx) => tx.table("flights", Flight).upsert(flight(1, 6)),
        after: (tx) => {
          const flights = tx.table("flights", Flight, { onConflict });
          flights.upsert(flight(1, 8));
          flights.upsert(flight(2, 8));
        },
      });
      assert.equal(runs, 1);
      return delays();
    };
    assert.deepEqual(await delaysWith("replace"), [8, 8, 0]);
    assert.deepEqual(await delaysWith("ignore"), [6, 8, 0]);
  },

  "an upsert of a batch conflicts by its rows": async (stores) => {
    await fill(stores);
    for (const [other, runs] of [
      [2, 1],
      [1, 2],
    ] as const) {
      const found = await interleave(stores, {
        before: async (tx) => void (await flightsOf(tx).get(3)),
        other: (tx) => tx.upsert("flights", Flight.toBatch([flight(other, 5)]), { keyColumn: "id" }),
        after: (tx) => tx.upsert("flights", Flight.toBatch([flight(1, 8)]), { keyColumn: "id" }),
      });
      assert.equal(found, runs, `row ${other}`);
    }
  },

  "a savepoint undoes changes of rows, and a retry waits for the row that was read": async (stores) => {
    await fill(stores);
    const waiting = stores.first.transact(async (tx) => {
      const row = await tx.table("flights", Flight).get(4);
      return row?.delay ?? tx.retry();
    });
    const undone = stores.second.transact(async (tx) => {
      const flights = tx.table("flights", Flight);
      flights.upsert(flight(4, 1));
      tx.savepoint("one");
      flights.upsert(flight(4, 2));
      await flights.delete(1);
      tx.rollbackTo("one");
      return [(await flights.get(4))?.delay, (await flights.get(1))?.delay];
    });
    assert.deepEqual(await stores.settle(undone), [1, 0]);
    assert.equal(await stores.settle(waiting), 1);
  },

  "rows that do not fit are rejected, and nothing changes": async (stores) => {
    await fill(stores);
    const change = (body: (flights: ReturnType<typeof flightsOf>) => unknown) =>
      stores.settle(stores.first.transact(async (tx) => void (await body(flightsOf(tx)))));
    await rejectsWith(
      change((flights) => flights.upsert({ ...flight(1), delay: "late" as unknown as number })),
      "KHONSU_INVALID_BATCH",
    );
    await rejectsWith(
      change((flights) => flights.get("one" as unknown as number)),
      "KHONSU_INVALID_BATCH",
    );
    const Other = rowType({ id: new Int32(), seats: new Int32() }, { key: "id" });
    const mixed = stores.first.transact((tx) => tx.table("flights", Other).upsert({ id: 1, seats: 2 }));
    await rejectsWith(stores.settle(mixed), "KHONSU_SCHEMA_MISMATCH");
    const read = stores.first.transact(async (tx) => void (await tx.table("flights", Other).get(1)));
    await rejectsWith(stores.settle(read), "KHONSU_SCHEMA_MISMATCH");
    assert.equal(
      await stores.settle(stores.first.transact(async (tx) => (await flightsOf(tx).get(1))?.delay)),
      0,
    );
  },
};

const flightsOf = (tx: TransactionContext) => tx.table("flights", Flight);

/** Adds the flights 1 to 3. */
async function fill(stores: SuiteStores): Promise<void> {
  await stores.settle(
    stores.first.transact((tx) => {
      for (const id of [1, 2, 3]) flightsOf(tx).upsert(flight(id));
    }),
  );
}

/** Rows whose keys count up are found without the hash index, and all others through it (TB-11). */
import { Float64, Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { Random } from "../../testkit/src/values/random.ts";
import { Khonsu, rowType } from "../src/index.ts";

const Plain = rowType({ id: new Float64(), value: new Int32() }, { key: "id" });

test.each([0, 1, -5, 2 ** 53 - 20])("each row is found by its key if the keys start at %d", async (start) => {
  const random = new Random(11);
  for (let run = 0; run < 40; run++) {
    await using db = await Khonsu.open();
    const model = new Map<number, number>();
    let next = 0;
    const anyKey = () => start + random.below(next + 3) - 1 + (random.below(8) === 0 ? 0.5 : 0);
    const newKey = () => (random.below(12) === 0 ? anyKey() : start + next++);
    await db.transact((tx) => tx.defineTable("t", Plain));
    for (let value = 0; value < 30; value++) {
      const step = random.below(10);
      await db.transact((tx) => {
        if (step === 0) {
          // These two build or copy the index over rows whose ids have gaps.
          tx.defineTable("t", { key: "id", indexes: { [`by${value}`]: { on: ["value"] } } });
        } else if (step === 1) {
          tx.write("t", Plain.toBatch([...model].map(([id, value]) => ({ id, value }))));
        } else if (step < 4) {
          const id = anyKey();
          tx.table("t", Plain).delete(id);
          model.delete(id);
        } else {
          const id = newKey();
          tx.table("t", Plain).upsert({ id, value });
          model.set(id, value);
        }
      });
      const keys = [...model.keys(), 1e-20, ...Array.from({ length: next + 4 }, (_, i) => start + i - 2)];
      const found = await db.transact((tx) => keys.map((id) => tx.table("t", Plain).get(id)?.value));
      expect(found).toEqual(keys.map((id) => model.get(id)));
    }
  }
});

test("a key among the consecutive ones is refused a second time, also in a load", async () => {
  await using db = await Khonsu.open();
  const rows = (...ids: number[]) => Plain.toBatch(ids.map((id) => ({ id, value: 0 })));
  await db.transact((tx) => tx.defineTable("t", Plain));
  const duplicate = { code: "KHONSU_CONSTRAINT_VIOLATED" };
  await expect(db.transact((tx) => tx.write("t", rows(1, 2, 3, 2)))).rejects.toMatchObject(duplicate);
  await db.transact((tx) => tx.write("t", rows(1, 2, 3)));
  const inserting = db.transact((tx) => tx.table("t", Plain).insert({ id: 2, value: 1 }));
  await expect(inserting).rejects.toMatchObject(duplicate);
});

/** TB-20, TB-23: concurrent writers at every isolation level leave no orphan, and get no key twice. */
import { Khonsu } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { expect, test } from "vitest";
import { Families, LEVELS } from "../../testkit/src/transaction-suite/tables/families.ts";
import { SharedKhonsu } from "../src/index.ts";

async function embedded() {
  return [await Khonsu.open()];
}

async function twoReplicas() {
  const owner = await SharedKhonsu.open();
  return [await SharedKhonsu.join(owner.handle), owner];
}

test.each(
  [embedded, twoReplicas].flatMap((open) => LEVELS.map((level) => [open.name, level, open] as const)),
)("%s, %s", async (_, isolation, open) => {
  const stores = (await open()) as Pick<Khonsu, "transact" | "close">[];
  const families = new Families(1);
  await stores[0]!.transact(Families.define);
  async function writer(number: number): Promise<void> {
    const store = stores[number % stores.length]!;
    for (let i = 0; i < howMany(40, 400); i++) {
      await families.step((body) => store.transact(body, { isolation }));
      await store.transact(Families.audit, { readOnly: true });
    }
  }
  await Promise.all(Array.from({ length: 6 }, (_, number) => writer(number)));
  expect(families.keys.size).toBeGreaterThan(10);
  for (const store of stores) await store.close();
});

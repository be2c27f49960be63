import { Khonsu } from "@khonsu/core";
import { expect, test } from "vitest";
import { countOrdersSince, migrate, ordersOf, placeOrder, register } from "../src/service.ts";
import { migrateToVersion2, orderOfParcel, ship } from "../src/version-2.ts";

const EMAIL = "ada@example.com";

test("of concurrent registrations with one address, one succeeds", async () => {
  await using db = await Khonsu.open();
  await migrate(db);
  const ids = await Promise.all(
    [EMAIL, EMAIL.toUpperCase(), EMAIL].map((email) => register(db, email, "Ada")),
  );
  expect(ids.filter((id) => id !== undefined)).toHaveLength(1);
});

test("pages return each order once, newest first, while new ones arrive", async () => {
  await using db = await Khonsu.open();
  await migrate(db);
  const ada = (await register(db, EMAIL, "Ada"))!;
  await Promise.all([1, 2, 3].map(() => placeOrder(db, EMAIL, ["pen"], "1.50")));
  const first = await ordersOf(db, ada, 2);
  await placeOrder(db, EMAIL, ["ink"], "3.00");
  const second = await ordersOf(db, ada, 2, first.cursor);
  expect([...first.rows, ...second.rows].map(({ number }) => number)).toEqual([3, 2, 1]);
  expect(second.cursor).toBeUndefined();
  expect(await countOrdersSince(db, new Date(0))).toBe(4);
});

test("both versions of the service use one table", async () => {
  await using db = await Khonsu.open();
  await migrate(db);
  const ada = (await register(db, EMAIL, "Ada"))!;
  await placeOrder(db, EMAIL, ["pen"], "1.50");
  await migrateToVersion2(db);
  expect(await ship(db, ada, 1, "P-1")).toBe(true);
  await migrate(db);
  expect(await placeOrder(db, EMAIL, ["ink"], "3.00")).toBe(2);
  expect(await orderOfParcel(db, "P-1")).toMatchObject({ number: 1, items: ["pen"], total: "1.50" });
  await expect(ship(db, ada, 2, "P-1")).rejects.toMatchObject({ index: "byParcel" });
});

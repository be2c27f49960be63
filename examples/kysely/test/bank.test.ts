import { Khonsu } from "@khonsu/core";
import { sqlRows } from "@khonsu/sql";
import { type CompiledQuery, Kysely } from "kysely";
import { afterAll, expect, test } from "vitest";
import { createTables, paymentsOf, register, type Tables, transfer } from "../src/bank.ts";
import { khonsuDialect } from "../src/dialect.ts";

const store = await Khonsu.open();
afterAll(() => store.close());
const sent: CompiledQuery[] = [];
const db = new Kysely<Tables>({ dialect: khonsuDialect(store), log: ({ query }) => void sent.push(query) });
await createTables(db);

let accounts = 0;
const open = (name: string) => register(db, `${accounts++}@example.com`, name);
const balanceOf = async (id: number) =>
  (await db.selectFrom("accounts").select("balance").where("id", "=", id).executeTakeFirstOrThrow()).balance;

test("an address has one account", async () => {
  const id = await register(db, "ada@example.com", "Ada");
  expect(await register(db, "ada@example.com", "Ada L.")).toBe(id);
  expect(
    await db.selectFrom("accounts").selectAll().where("email", "=", "ada@example.com").execute(),
  ).toEqual([{ id, email: "ada@example.com", name: "Ada L.", balance: "100.00" }]);
});

test("concurrent transfers never overdraw an account, and pages list each once", async () => {
  const [ada, ben] = [await open("Ada"), await open("Ben")];
  const results = await Promise.all(Array.from({ length: 20 }, () => transfer(db, ada, ben, "7.50")));
  expect(results.filter(Boolean)).toHaveLength(13);
  expect([await balanceOf(ada), await balanceOf(ben)]).toEqual(["2.50", "197.50"]);
  const first = await paymentsOf(db, ada);
  const ids = [...first, ...(await paymentsOf(db, ada, first.at(-1)!.id))].map(({ id }) => id);
  expect(first[0]).toEqual({ id: Math.max(...ids), amount: "7.50", at: expect.any(Date), payee: "Ben" });
  expect([first.length, new Set(ids).size]).toEqual([10, 13]);
});

test("a transfer to a missing account changes nothing", async () => {
  const ada = await open("Ada");
  await expect(transfer(db, ada, -1, "1.00")).rejects.toMatchObject({ rule: "transfers_payee_fkey" });
  expect(await balanceOf(ada)).toBe("100.00");
});

test("a transaction has savepoints, and FOR UPDATE only if it is serializable", async () => {
  const ada = await open("Ada");
  const tx = await db.startTransaction().execute();
  await tx.selectFrom("accounts").select("id").where("id", "=", ada).forUpdate().executeTakeFirstOrThrow();
  await tx.updateTable("accounts").set({ balance: "1.00" }).where("id", "=", ada).execute();
  const inner = await tx.savepoint("before").execute();
  await inner.deleteFrom("accounts").where("id", "=", ada).execute();
  await inner.rollbackToSavepoint("before").execute();
  await tx.commit().execute();
  expect(await balanceOf(ada)).toBe("1.00");
  const weaker = db.transaction().setIsolationLevel("read committed");
  await expect(
    weaker.execute((tx) => tx.selectFrom("accounts").selectAll().forUpdate().execute()),
  ).rejects.toMatchObject({
    code: "KHONSU_SQL_UNSUPPORTED",
  });
});

test("no statement of the service needs DuckDB", async () => {
  sent.length = 0;
  const [ada, ben] = [await open("Ada"), await open("Ben")];
  await transfer(db, ada, ben, "1.00");
  await paymentsOf(db, ada, 1000);
  expect(sent).toHaveLength(6);
  for (const { sql } of sent)
    expect(await sqlRows(store, `explain ${sql}`), sql).toMatchObject([
      { explain_value: expect.stringContaining("without DuckDB") },
    ]);
});

test("DuckDB runs the other queries", async () => {
  const [cy, dee] = [await open("Cy"), await open("Dee")];
  for (const amount of ["1.25", "2.50"]) await transfer(db, cy, dee, amount);
  const totals = db
    .selectFrom("transfers")
    .select(({ fn }) => ["payee", fn.sum("amount").as("total"), fn.countAll().as("payments")])
    .where("payer", "in", db.selectFrom("accounts").select("id").where("name", "like", "Cy%"))
    .groupBy("payee");
  expect(await totals.execute()).toEqual([{ payee: dee, total: "3.75", payments: 2n }]);
});

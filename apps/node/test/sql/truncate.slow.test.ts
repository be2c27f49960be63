/** RESTRICT and CASCADE of TRUNCATE mean what they do in PostgreSQL, in every kind of store. */
import { beforeEach, describe, expect, test } from "vitest";
import { oneNode, sharedStore } from "../model/subjects.ts";
import { withSql } from "./stores.ts";

const STORES = [withSql("threads", await sharedStore()), withSql("a node", await oneNode(false))];
const TABLES = ["shops", "orders", "lines", "notes"];

describe.for(STORES)("$name", ({ store, run }) => {
  const counts = async () => {
    const [row] = (await run(
      `select ${TABLES.map((name) => `(select count(*)::int from ${name}) as ${name}`)}`,
    )) as object[];
    return Object.values(row!);
  };

  describe.for(["", "partition by hash (id) partitions 2"])("tables %s", (partitions) => {
    beforeEach(async () => {
      await run(`drop table if exists ${TABLES}`);
      await run(`create table shops (id int primary key, owner int references shops) ${partitions}`);
      await run(
        `create table orders (id int primary key, shop int references shops on delete cascade) ${partitions}`,
      );
      await run(`create table lines (id int primary key, of int references orders) ${partitions}`);
      await run("create table notes (of int references orders on delete set null, check (of is not null))");
      await run("insert into shops values (1, null), (2, 1)");
      await run("insert into orders values (1, 1), (2, 2), (3, null)");
      await run("insert into lines values (1, 1), (2, null)");
      await run("insert into notes values (1)");
    });

    test("RESTRICT refuses while another table refers to one of them, even without rows", async () => {
      const refusal = { code: "KHONSU_CONSTRAINT_VIOLATED", table: "orders", rule: "orders_shop_fkey" };
      await expect(run("truncate shops restrict")).rejects.toMatchObject(refusal);
      await expect(run("truncate shops, orders, lines")).rejects.toMatchObject({ table: "notes" });
      expect(await counts()).toEqual([2, 3, 2, 1]);
      expect(await run("truncate table only orders, notes, lines continue identity restrict")).toBe(6);
      await expect(run("truncate shops restrict")).rejects.toMatchObject(refusal);
      expect(await counts()).toEqual([2, 0, 0, 0]);
    });

    test("CASCADE empties all tables that refer to it, and keeps their rules", async () => {
      await run("truncate orders cascade");
      expect(await counts()).toEqual([2, 0, 0, 0]);
      await expect(run("insert into lines values (1, 1)")).rejects.toMatchObject({ rule: "lines_of_fkey" });
    });

    test("a cycle of references is emptied, and can be filled again in the transaction", async () => {
      await run("alter table shops add best int references lines on delete set null");
      await run("update shops set best = 1");
      await run("alter table shops add check (best is not null or id > 2)");
      await store.transact(async (tx) => {
        await run("truncate shops cascade", { tx });
        await run("insert into shops values (3, 3, null)", { tx });
      }, {});
      expect(await counts()).toEqual([1, 0, 0, 0]);
    });

    test("without an option it is RESTRICT", async () => {
      expect(await run("truncate lines")).toBe(2);
      await expect(run("truncate shops")).rejects.toMatchObject({ rule: "orders_shop_fkey" });
      expect(await counts()).toEqual([2, 3, 0, 1]);
    });
  });

  test("a prefix stands for all its keys", async () => {
    await run('create or replace table "eu/a" as select 1 as id');
    await run('create or replace table "eu/b" as select 2 as id');
    expect(await run('truncate "eu/*"')).toBe(2);
    expect(await run('from "eu/*"')).toEqual([]);
  });
});

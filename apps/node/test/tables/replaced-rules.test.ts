/** A load keeps the rules of the table that it replaces, and asks before it changes other tables. */
import { internalsOf } from "@khonsu/core/tables";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { file } from "../../../../packages/files/test/folder.ts";
import type { StoreClient } from "../../src/client/store-client.ts";
import { runImport } from "../../src/client/transfer/run-import.ts";
import { inEachStore, QUIET, refusalOf } from "./loading-stores.ts";

const EFFECTS = '2 rows of "orders" and 3 rows of "lines", and set the reference to null in 1 row of "notes"';
const WITHOUT_FIRST = "id,name\n2,b\n3,c";

afterEach(() => {
  vi.restoreAllMocks();
});

inEachStore((it) => {
  beforeEach(() =>
    it.sql(
      "create table shops (id serial primary key, name text)",
      `create table orders (id int primary key, shop int references shops on delete cascade,
        n int default 1 check (n > 0))`,
      `create table lines (id int primary key, "order" int references orders on delete cascade,
        shop int references shops on delete set null)`,
      "create table notes (id int primary key, shop int references shops on delete set null)",
      "insert into shops values (1, 'a'), (2, 'b')",
      "insert into orders (id, shop) values (1, 1), (2, 1), (3, 2)",
      "insert into lines values (1, 1, 1), (2, 1, 1), (3, 2, 1), (4, 3, 2)",
      "insert into notes values (1, 1), (2, 2)",
    ),
  );
  const all = () => Promise.all(["shops", "orders", "lines", "notes"].map((name) => it.rows(name)));
  const definitions = async () =>
    (await it.store.transact((tx) => internalsOf(tx).listTables())).flatMap(({ key, definition }) =>
      key.startsWith("khonsu.") ? [] : definition,
    );
  const byPrefix = (cascade: boolean) => {
    const options = { prefix: "", by: "name", rows: 10, exists: "replace", cascade } as const;
    return runImport(
      it.store,
      file("in.csv", "id,name\n2,shops\n3,shops"),
      { ...options, schema: "id: int32, name: utf8" },
      QUIET,
    );
  };

  test("a load with a primary key drops no unique index", async () => {
    await it.sql("create table people (id int primary key, name text unique)");
    const load = (flags: object) => it.put("people", WITHOUT_FIRST, { primaryKey: ["id"], ...flags });
    await expect(load({})).rejects.toThrow(/would lose the unique index .* Add --unique name/);
    await load({ unique: [{ name: "name", on: ["name"] }] });
    expect(await it.rows("people")).toHaveLength(2);
  });

  test.each<[string, (cascade: boolean) => Promise<unknown>]>([
    ["put", (cascade) => it.put("shops", WITHOUT_FIRST, { cascade })],
    ["put --primary-key", (cascade) => it.put("shops", WITHOUT_FIRST, { cascade, primaryKey: ["id"] })],
    ["a script", (cascade) => it.txn(`put shops @${file("in.csv", WITHOUT_FIRST)}`, cascade)],
    ["import --prefix", byPrefix],
  ])("%s counts the rows of all levels, and needs --cascade", async (_, load) => {
    const before = await all();
    expect(await refusalOf(load(false))).toContain(`would delete ${EFFECTS}. Pass --cascade`);
    expect(await all()).toEqual(before);
    const printed = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    await load(true);
    expect(printed).toHaveBeenCalledWith(`--cascade deleted ${EFFECTS}\n`);
    expect((await all()).slice(1)).toEqual([["3,2,1"], ["4,3,2"], ["1,", "2,2"]]);
  });

  test("a file that keeps all parents needs no flag", async () => {
    const [, ...children] = await all();
    await it.put("shops", "ID,name\n2,y\n1,x\n3,z");
    expect(await all()).toEqual([["1,x", "2,y", "3,z"], ...children]);
  });

  test("a file without ids gives no child to another parent", async () => {
    expect(await refusalOf(it.put("shops", "name\nb\na"))).toMatch(/3 rows of "orders".*no column "id"/);
    vi.spyOn(process.stderr, "write").mockReturnValue(true);
    await it.put("shops", "name\nb\na", { cascade: true });
    expect((await all()).slice(1)).toEqual([[], [], ["1,", "2,"]]);
  });

  test.each(["cascade", "restrict"])("nor does it with a key of two columns and %s", async (action) => {
    await it.sql(
      "create table users (shop int, id serial, name text, primary key (shop, id))",
      `create table carts (n int primary key, shop int, id int,
        foreign key (shop, id) references users on delete ${action})`,
      "insert into users values (1, 1, 'ann'), (1, 2, 'bob')",
      "insert into carts values (1, 1, 1)",
      "select setval('users_id_seq', 1, false)",
    );
    const refusal = await refusalOf(it.put("users", "shop,name\n1,bob\n1,ann"));
    expect(refusal).toContain('"carts"');
    expect(refusal.includes("--cascade")).toBe(action === "cascade");
    expect(await it.rows("users")).toEqual(["1,1,ann", "1,2,bob"]);
  });

  test("rows of the file that a cascade would delete count too", async () => {
    await it.sql(
      "create table tree (id int primary key, up int references tree on delete cascade)",
      "insert into tree values (1, null), (2, 1)",
    );
    expect(await refusalOf(it.put("tree", "id,up\n2,1\n3,"))).toContain('delete 1 row of "tree"');
  });

  test("--primary-key keeps the rules and indexes, or is refused", async () => {
    const before = await definitions();
    const put = (csv: string, how = {}) => refusalOf(it.put("orders", csv, { primaryKey: ["id"], ...how }));
    const rows = "id,shop,n\n1,1,5\n2,1,5\n3,2,5";
    expect(await put(rows, { index: [{ name: "shop", on: ["shop"] }] })).toBe("accepted");
    expect(await put(`${rows}\n4,9,5`)).toContain("breaks the reference");
    expect(await put(`${rows}\n4,1,0`)).toContain("fails the check");
    expect(await put(rows, { primaryKey: ["id", "n"] })).toContain("another primary key");
    expect(await put(rows, { unique: [{ name: "shop", on: ["shop"] }] })).toContain('the index "shop"');
    expect(await put(rows, { partitionBy: ["id"] })).toContain("other partitions");
    expect(await definitions()).toEqual(before);
    expect(await it.rows("orders")).toEqual(["1,1,5", "2,1,5", "3,2,5"]);
  });

  test("--primary-key keeps a constant default of SQL", async () => {
    await it.sql("create table flags (id int primary key, state text default 'new')");
    await it.put("flags", "id,state\n1,old", { primaryKey: ["id"] });
    await it.sql("insert into flags (id) values (2)");
    expect(await it.rows("flags")).toEqual(["1,old", "2,new"]);
  });

  /** The store, with a statement between the first lookup and the write. */
  function interruptedBy(statement: string): StoreClient {
    let calls = 0;
    return {
      ...it.store,
      async transact(body, options) {
        if (++calls === 2) await it.sql(statement);
        return it.store.transact(body, options);
      },
    };
  }

  test("a child or a rule that is added during the load is not lost", async () => {
    await it.sql("insert into shops values (3, 'c')", "create table plain (id int primary key)");
    const withChild = interruptedBy("insert into notes values (3, 3)");
    const shops = it.load("shops", [file("in.csv", "id,name\n1,a\n2,b")], {}, withChild);
    expect(await refusalOf(shops)).toContain('1 row of "notes"');
    const withRule = interruptedBy("alter table plain add check (id > 0)");
    const plain = it.load("plain", [file("in.csv", "id\n1")], { primaryKey: ["id"] }, withRule);
    expect(await refusalOf(plain)).toContain("which a new definition would drop");
  });
});

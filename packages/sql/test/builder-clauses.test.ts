/** The clauses of PostgreSQL that query builders write, and that the engine does not know. */
import { beforeEach, describe, expect, test } from "vitest";
import { fixture } from "./fixture.ts";

const { db, sql, ask } = await fixture();
const UNSUPPORTED = { code: "KHONSU_SQL_UNSUPPORTED" };

beforeEach(async () => {
  await ask(
    "CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, share INT, name TEXT CONSTRAINT one_name UNIQUE)",
  );
  await ask("INSERT INTO t VALUES (1, 2, 'abc')");
});

describe.for([
  ["directly", "5"],
  ["in the engine", "abs(5)"],
] as const)("%s", ([, five]) => {
  test("ON CONSTRAINT names the primary key or a unique constraint", async () => {
    const upsert = (name: string, id: number) =>
      ask(
        `INSERT INTO t VALUES (?, 0, 'abc') ON CONFLICT ON CONSTRAINT ${name} DO UPDATE SET share = t.share + ${five} RETURNING id, share`,
        [id],
      );
    expect(await upsert("t_pkey", 1)).toBe("1,7");
    expect(await upsert('"one_name"', 2)).toBe("1,12");
    await expect(upsert("t_pkey", 2)).rejects.toMatchObject({ index: "one_name" });
    await ask("ALTER TABLE t RENAME CONSTRAINT t_pkey TO own");
    await expect(upsert("t_pkey", 1)).rejects.toThrow('no primary key or unique constraint "t_pkey"');
    expect(await upsert("own", 1)).toBe("1,17");
  });

  test("an upsert may assign the key its own value, or another one", async () => {
    const upsert = (target: string, id: number, value: string) =>
      ask(
        `INSERT INTO t VALUES ($1, 0, 'abc') ON CONFLICT (${target}) DO UPDATE SET id = ${value}, share = ${five}`,
        [id],
      );
    for (const value of ["excluded.id", "$1", "t.id"]) expect(await upsert("id", 1, value)).toBe("1");
    expect(await upsert("name", 2, "t.id")).toBe("1");
    expect(await upsert("name", 2, "excluded.id")).toBe("1");
    expect(await upsert("id", 2, "3")).toBe("1");
    expect(await ask("FROM t")).toBe("3,5,abc");
    await ask("UPDATE t SET name = NULL");
    expect(await upsert("id", 2, "excluded.id")).toBe("1");
  });
});

test.for([
  "SELECT share FROM t WHERE id = 1 FOR UPDATE",
  "SELECT share FROM t FOR NO KEY UPDATE OF t NOWAIT LIMIT 1;",
  "SELECT sum(share) FROM (SELECT share FROM t FOR SHARE SKIP LOCKED) FOR KEY SHARE",
  "UPDATE t SET name = 'x' WHERE id IN (SELECT id FROM t LIMIT 1 FOR UPDATE) RETURNING share",
])("%s needs a serializable transaction (SQ-25)", async (text) => {
  expect(await ask(text)).toBe("2");
  expect(await db.transact((tx) => ask(text, [], { tx }))).toBe("2");
  for (const isolation of ["repeatable-read", "read-committed"] as const)
    await expect(db.transact((tx) => ask(text, [], { tx }), { isolation })).rejects.toMatchObject(
      UNSUPPORTED,
    );
  const alone = sql.openSession({ isolation: "read-committed" }).execute(text);
  if (text.startsWith("UPDATE")) await expect(alone).rejects.toMatchObject(UNSUPPORTED);
  else await (await alone).rows!.close();
});

test("FOR keeps its other meanings", async () => {
  expect(await ask("SELECT substring(name FROM 1 FOR share), [share + 1 FOR share IN [1]][1] FROM t")).toBe(
    "ab,2",
  );
});

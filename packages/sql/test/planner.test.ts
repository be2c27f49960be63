/** The routes that the planner chooses, and what they read (SQ-4, SQ-8, SQ-24). */
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { LookupBinder } from "../src/direct/lookup-binder.ts";
import { Engine } from "../src/engine/engine.ts";
import { otherMember } from "../src/planner/tree-members.ts";
import { fixture, rows } from "./fixture.ts";

const { db, session, ask, run } = await fixture();

beforeEach(async () => {
  await ask("DROP TABLE IF EXISTS orders, users");
  await ask("CREATE TABLE users (id INT PRIMARY KEY, email TEXT UNIQUE, visits INT, seen TIMESTAMPTZ)");
  await ask("CREATE TABLE orders (id BIGINT PRIMARY KEY, user_id INT REFERENCES users, cents INT)");
  await ask("INSERT INTO users SELECT range, 'u' || range, range % 3, NULL FROM range(10)");
  await ask("INSERT INTO orders SELECT range, nullif(range % 10, 9), range FROM range(50)");
});

/** The kinds of the requests that the engine gets from now on. */
function engineCalls(): () => string[] {
  const call = vi.spyOn(Engine.prototype, "call");
  onTestFinished(() => call.mockRestore());
  return () => call.mock.calls.splice(0).map(([kind]) => kind);
}

async function explain(text: string): Promise<string> {
  const all = (await run(`EXPLAIN ${text}`)) as { explain_key: string; explain_value: string }[];
  return all.find(({ explain_key: key }) => key === "khonsu")!.explain_value;
}

test.for([
  ['SELECT visits FROM "main"."users" WHERE ((4 = "main"."users"."id")) LIMIT 1', "1"],
  ["SELECT id FROM users WHERE NOT (email <> 'u2' OR seen IS NOT NULL)", "2"],
  ["SELECT id FROM users WHERE id = 1 OR email = 'u1' OR email = 'u7' ORDER BY 1", "1; 7"],
  ["SELECT id FROM users WHERE id = ANY([3, 3, 5, 99]) AND visits NOT IN (2) ORDER BY id", "3"],
  ["SELECT id FROM users WHERE id < 3 AND visits NOT IN (2, NULL)", ""],
  ["SELECT id FROM users WHERE id > 2 AND id > 6 AND NOT id >= 9 ORDER BY id DESC", "8; 7"],
  ["SELECT id FROM orders WHERE user_id = 3 ORDER BY id DESC LIMIT 2 OFFSET 1", "33; 23"],
  ["SELECT id FROM orders WHERE user_id IN (1, 2) ORDER BY id DESC LIMIT 3", "42; 41; 32"],
  ["SELECT id FROM orders WHERE cents - 40 > 0 ORDER BY id LIMIT 2", "41; 42"],
  [
    "SELECT id FROM orders WHERE user_id IN (1, 2) AND (cents > 30 OR user_id = 2) ORDER BY user_id, id LIMIT 1",
    "31",
  ],
  ["SELECT id FROM orders ORDER BY user_id DESC, id DESC LIMIT 2", "48; 38"],
  ["SELECT id FROM orders ORDER BY user_id NULLS FIRST, id LIMIT 2", "9; 19"],
  ["SELECT id FROM orders ORDER BY user_id, id DESC LIMIT 2", undefined],
  ["SELECT id AS cents FROM orders WHERE user_id IS NULL ORDER BY cents DESC LIMIT 1", "49"],
  ["SELECT count(*) FROM orders WHERE user_id > 7", "5"],
  ["SELECT count(*), count(user_id) FROM orders WHERE id >= 45", "5,4"],
  ["SELECT count(*) FROM orders", "50"],
  ["SELECT id FROM users WHERE 2 > id AND NOT id < 1", "1"],
  ["SELECT visits AS id FROM users WHERE id IN (2, 3) ORDER BY id", "0; 2"],
  ["SELECT id FROM users WHERE id = 1 OR visits = 2", undefined],
  ["SELECT email FROM orders o JOIN users u ON u.id = o.user_id WHERE o.id = 12", "u2"],
  ["SELECT count(*) FROM orders o, users u WHERE u.id = o.user_id AND email = 'u2'", "5"],
  [
    "SELECT u.id, o.id FROM users u LEFT JOIN orders o ON o.user_id = u.id AND u.visits = 2 AND o.id < 9 WHERE u.id IN (1, 2) ORDER BY 1",
    "1,null; 2,2",
  ],
  ["SELECT u.id FROM users u LEFT JOIN orders o ON o.user_id = u.id WHERE u.id > 7 AND o.id IS NULL", "9"],
  [
    "UPDATE users SET seen = now(), visits = visits + 1 WHERE (id = 1 AND seen IS NULL) RETURNING visits",
    "2",
  ],
  ["UPDATE users SET id = id + 100 WHERE id = 9 RETURNING id", "109"],
  ["DELETE FROM orders WHERE user_id = 1 AND cents > 30", "2"],
  ["INSERT INTO users (id) VALUES (1), (11), (11) ON CONFLICT DO NOTHING RETURNING id", "11"],
  [
    "INSERT INTO users (id, visits) VALUES (2, 5) ON CONFLICT (id) DO UPDATE SET visits = visits + excluded.visits RETURNING email, visits",
    "u2,7",
  ],
  ["SELECT id FROM users WHERE id = 1 USING SAMPLE 100 PERCENT (bernoulli)", undefined],
  ["SELECT DISTINCT visits FROM users WHERE id < 5", undefined],
  ["SELECT count(*) FILTER (visits = 1) FROM users WHERE id < 5", undefined],
  ["SELECT * EXCLUDE (seen) FROM users WHERE id = 1", undefined],
  ["SELECT id FROM users u(visits, e, id) WHERE id = 1", undefined],
  ["SELECT id FROM users WHERE id = 1 AND email = 1::text::int", undefined],
] as const)("%s", async ([text, expected]) => {
  const calls = engineCalls();
  if (expected === undefined) return void expect(await explain(text)).toMatch(/^Runs in DuckDB, because/);
  expect(await ask(text)).toBe(expected);
  expect(calls()).not.toContain("run");
});

test("EXPLAIN says which route a statement takes, and why", async () => {
  expect(
    await explain(
      "SELECT * FROM orders o JOIN users u ON u.id = user_id WHERE user_id = ? ORDER BY o.id DESC LIMIT 5",
    ),
  ).toBe(
    "Runs directly, without DuckDB.\nReads of orders: the last rows in a range of the index orders_user_id_fkey (user_id).\n" +
      "Reads of users: single rows by the primary key (id).",
  );
  expect(await explain("UPDATE users SET email = upper(email) WHERE id = 1")).toBe(
    "Runs in DuckDB, because it has the function upper.\nReads of users: single rows by the primary key (id).",
  );
  expect(await explain("DELETE FROM users WHERE visits = 1")).toBe(
    "Runs in DuckDB, because it has no condition on a key or an index of users.\nReads of users: the whole table.",
  );
  expect(await ask("EXPLAIN SELECT sum(cents) FROM orders")).toMatch(
    /^physical_plan,.*; khonsu,Runs in DuckDB/s,
  );
  expect(await ask("SELECT count(*), max(email) FROM users")).toBe("10,u9");
});

test.for([
  "UPDATE users SET visits = users.visits - 1 WHERE (users.id = $1 AND users.visits >= 0)",
  "UPDATE users SET visits = abs(visits) WHERE NOT (id <> $1) AND upper(email) LIKE 'U%'",
  "UPDATE orders SET cents = u.visits FROM users u WHERE u.id = user_id AND u.id = $1",
  "UPDATE users SET visits = (SELECT count(*) FROM range(3)) WHERE id = $1",
  "INSERT INTO orders SELECT id + 100, id, length(email) FROM users WHERE id = $1",
])("does not conflict for different rows: %s", async (text) => {
  const [first, second] = [db.begin(), db.begin()];
  for (const [i, tx] of [first, second].entries()) {
    const total = "SELECT sum(cents) FROM orders o JOIN users u ON u.id = user_id WHERE email = ?";
    expect(await ask(total, [`u${i + 1}`], { tx })).toBe(String(105 + 5 * i));
    expect(await ask(text, [i + 1], { tx })).not.toBe("0");
    await ask("UPDATE users SET visits = 9 WHERE id = ?", [i + 1], { tx });
  }
  await first.commit();
  await second.commit();
});

test("a page conflicts with a new row in it, and not with one after it", async () => {
  for (const [id, conflicts] of [
    [-1, true],
    [60, false],
  ] as const) {
    const tx = db.begin();
    await ask("SELECT id FROM orders WHERE user_id = 1 ORDER BY id LIMIT 2", [], { tx });
    await ask("UPDATE users SET visits = 7 WHERE id = 5", [], { tx });
    await db.transact(async (other) => {
      await ask("SELECT visits FROM users WHERE id = 5", [], { tx: other });
      await ask("INSERT INTO orders VALUES (?, 1, 0)", [id], { tx: other });
    });
    expect(
      await tx.commit().then(
        () => false,
        (error) => error.retryable,
      ),
    ).toBe(conflicts);
  }
});

test("a query gets one table by key, and scans another with its transaction's writes", async () => {
  const text = "SELECT count(*) FROM users u JOIN orders o ON o.cents > u.visits WHERE u.id = 1";
  expect(await ask(text)).toBe("48");
  await db.transact(async (tx) => {
    await ask("DELETE FROM orders WHERE id = 7", [], { tx });
    expect(await ask(text, [], { tx })).toBe("47");
  });
});

test("a table that a subquery reads too is read whole", async () => {
  expect(await ask("SELECT (SELECT count(*) FROM users), upper(email) FROM users WHERE id = 1")).toBe(
    "10,U1",
  );
  expect(await ask("SELECT (SELECT count(*) FROM query_table('users')) FROM users WHERE id = 1")).toBe("10");
  expect(
    await ask("SELECT count(*), max(b.id) FROM users a JOIN users b USING (visits) WHERE a.id = 1"),
  ).toBe("3,7");
});

test("statements share a plan only if their literals are mere values", async () => {
  const between = (low: string, high: string) =>
    ask(`SELECT id FROM users WHERE id - 1 < ${high} AND id > -${low} AND id >= 0 ORDER BY id`);
  expect(await between("0", "2")).toBe("1; 2");
  expect(await between("1", "1")).toBe("0; 1");
  const calls = engineCalls();
  expect(await between("5", "2")).toBe("0; 1; 2");
  expect(calls()).toEqual([]);
  const ordered = (position: number) =>
    ask(`SELECT id, visits FROM users WHERE id IN (2, 3) ORDER BY ${position}`);
  expect([await ordered(1), await ordered(2)]).toEqual(["2,2; 3,0", "3,0; 2,2"]);
  for (const value of [1, 2])
    expect(await run(`SELECT ${value} FROM users WHERE id = 1`)).toEqual([{ [value]: value }]);
});

test("one operand of BETWEEN decides how all are compared", async () => {
  await ask("UPDATE users SET email = 'U3' WHERE id = 3");
  expect(await ask("SELECT count(*) FROM users WHERE email BETWEEN 'u2' AND 'u4' COLLATE NOCASE")).toBe("3");
  await ask("INSERT INTO orders VALUES (9007199254740992, 1, 1)");
  expect(await ask("SELECT count(*) FROM orders WHERE id BETWEEN 9007199254740993 AND pow(10, 18)")).toBe(
    "1",
  );
});

test("an alias hides the time of its name", async () => {
  await ask("UPDATE users SET seen = '2000-01-01' WHERE id = 1");
  expect(
    await ask("SELECT id, seen AS current_date FROM users WHERE id = 1 AND seen = current_date"),
  ).toMatch(/^1,/);
});

test("all times of a statement are the same, also those of defaults", async () => {
  await ask("ALTER TABLE users ADD made TIMESTAMPTZ DEFAULT now()");
  const statement = await session.prepare("INSERT INTO users (id, seen) VALUES (20, now()), (21, now())");
  let now = Date.now();
  using _ = vi.spyOn(Date, "now").mockImplementation(() => now++);
  await statement.change(undefined);
  expect(await ask("SELECT count(*) FROM users WHERE id >= 20 AND seen = made")).toBe("2");
});

test("a join stops listing keys once they are too many", async () => {
  await ask("CREATE OR REPLACE TABLE pairs (a BIGINT, b INT, PRIMARY KEY (a, b))");
  const points = vi.spyOn(LookupBinder.prototype, "points");
  onTestFinished(() => points.mockRestore());
  const text = "SELECT count(*) FROM orders JOIN pairs ON a = id WHERE id >= 0 AND b = ANY(?)";
  expect(await ask(text, [Array.from({ length: 2000 }, (_, i) => i)])).toBe("0");
  expect(points.mock.calls.length).toBeLessThan(10);
});

test("long lists and large numbers are exact", async () => {
  await ask("INSERT INTO orders VALUES (9007199254740992, 1, 1), (9007199254740993, 1, 2)");
  const calls = engineCalls();
  const ids = Array.from({ length: 1500 }, (_, i) => (i === 1200 ? 7 : 100 + i));
  expect(await ask(`SELECT cents FROM orders WHERE id IN (${ids}, 9007199254740993) ORDER BY id`)).toBe(
    "7; 2",
  );
  expect(await ask("SELECT cents FROM orders WHERE id = ANY(?)", [[9007199254740992n]])).toBe("1");
  expect(calls()).not.toContain("run");
});

test("a parameter without a type keeps neither the direct path nor a fault from showing", async () => {
  const calls = engineCalls();
  expect(
    await ask("SELECT id FROM users WHERE id = 1 AND ($1 IS NULL OR visits = $1) LIMIT $2", [null, 1]),
  ).toBe("1");
  expect(calls()).not.toContain("run");
  const twice = "UPDATE users SET visits = 1, visits = 2 WHERE id = ANY(?)";
  await expect(ask(twice, [[1]])).rejects.toMatchObject({ code: "KHONSU_SQL_INVALID" });
});

test("the engine takes over for many rows, and for a value that a column would round", async () => {
  await ask("INSERT INTO orders SELECT range, 1, range FROM range(100, 5000)");
  const calls = engineCalls();
  expect(await ask("SELECT id FROM orders WHERE cents > 4990 ORDER BY id LIMIT 1")).toBe("4991");
  expect(calls()).toContain("run");
  expect(await ask("UPDATE orders SET cents = 0 WHERE user_id = 1")).toBe("4905");
  expect(await ask("SELECT count(*) FROM users WHERE id < ?", [2.5])).toBe("3");
  await expect(ask("UPDATE users SET visits = visits + 2147483647 WHERE id = 1")).rejects.toThrow(
    /overflow/i,
  );
  expect(await ask("SELECT count(*) FROM users WHERE abs(id) = ANY(?)", [[]])).toBe("0");
});

test("rows may exchange their unique values within a statement", async () => {
  await ask("UPDATE users SET visits = id WHERE id >= 0");
  await ask("CREATE UNIQUE INDEX by_visits ON users (visits)");
  expect(await ask("UPDATE users SET visits = visits + 1 WHERE id >= 0")).toBe("10");
  await expect(ask("INSERT INTO users (id, visits) VALUES (20, 20), (21, 1)")).rejects.toMatchObject({
    index: "by_visits",
  });
  expect(await ask("SELECT count(*) FROM users")).toBe("10");
});

test("a plan follows the definitions of its tables", async () => {
  const text = "SELECT id FROM users WHERE visits = 2 ORDER BY id LIMIT 2";
  const statement = await session.prepare("UPDATE users SET visits = visits + 1 WHERE email = ?");
  const calls = engineCalls();
  for (const change of [
    "CREATE INDEX by_visits ON users (visits)",
    "DROP INDEX by_visits",
    "ALTER TABLE users DROP seen",
    "ALTER TABLE users ALTER visits TYPE SMALLINT",
  ]) {
    await ask(change);
    calls();
    expect(await ask(text)).toBe("2; 5");
    expect(await statement.change(rows("email: utf8", { email: "u1" }, { email: "u1" }))).toBe(2);
    expect(calls()).not.toContain("run");
  }
  await ask("ALTER TABLE users ALTER visits SET DEFAULT 4");
  const insert = (id: number) => ask("INSERT INTO users (id) VALUES (?) RETURNING visits", [id]);
  expect(await insert(20)).toBe("4");
  await ask("ALTER TABLE users ALTER visits SET DEFAULT 5");
  expect(await insert(21)).toBe("5");
});

test("a member of the tree that the planner does not know counts, unless it is off (SQ-24)", () => {
  const node = { type: "JOIN", left: {}, newer: false };
  expect(otherMember(node, "left")).toBeUndefined();
  expect(otherMember({ ...node, newer: true } as typeof node, "left")).toBe("newer");
});

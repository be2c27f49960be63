/** After a change of a few rows, a query neither loads nor copies the table again (SQ-7, SQ-15). */
import { afterAll, beforeEach, expect, test, vi } from "vitest";
import { Engine } from "../src/engine/engine.ts";
import type { SqlCall } from "../src/index.ts";
import { fixture } from "./fixture.ts";

const { db, run, session } = await fixture();
const calls = vi.spyOn(Engine.prototype, "call");
afterAll(() => calls.mockRestore());

/** The number of tables that the engine has filled since the last call. */
const copies = () =>
  calls.mock.calls.splice(0).filter(([, request]) => "sql" in request && request.sql.startsWith("CREATE"))
    .length;

async function column(name: string, call?: SqlCall): Promise<string> {
  const found = (await run(`select ${name}::varchar as x from t`, undefined, call)) as { x: string }[];
  return found.map(({ x }) => x).join(" ");
}

beforeEach(async () => {
  await run("create or replace table t (id int primary key, v int, e real[2])");
  await run("insert into t select range, range, [range, 0] from range(4)");
  await run("from t");
  copies();
});

test("a transaction's own changes are seen only by its queries", async () => {
  await using tx = db.begin();
  for (const text of ["update t set v = 9 where id = 1", "delete from t where id = 2"])
    await run(text, undefined, { tx });
  await run("insert into t values (7, 7, [7, 7])", undefined, { tx });
  const [own, other] = await Promise.all([column("v", { tx }), column("v")]);
  expect([own, other, await column("e[1]::int", { tx })]).toEqual(["0 9 3 7", "0 1 2 3", "0 1 3 7"]);
  expect([await column("v"), copies()]).toEqual(["0 1 2 3", 0]);
});

test("a query of an earlier snapshot uses the newer copy", async () => {
  await using tx = db.begin({ isolation: "repeatable-read" });
  await run("update t set v = 8 where id = 0", undefined, { tx });
  await run("update t set v = 9 where id = 1");
  await run("insert into t values (7, 7, [7, 7])");
  expect([await column("v"), await column("v", { tx }), copies()]).toEqual(["0 9 2 3 7", "8 1 2 3", 0]);
});

test("a change waits for the queries that read the copy", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  try {
    const step = async (id: number) => {
      await session.execute("update t set v = 9 where id = ?", [id]);
      return (await column("v")).split(" ")[id];
    };
    expect([await Promise.all([0, 1, 2, 3].map(step)), copies()]).toEqual([["9", "9", "9", "9"], 0]);
  } finally {
    vi.useRealTimers();
  }
});

test("a result that stays open keeps its rows, and holds no later query back", async () => {
  const { rows } = await session.execute("select v from t, range(100000)");
  await run("update t set v = 9 where id = 3");
  expect(await column("v")).toBe("0 1 2 9");
  let highest = 0;
  for await (const batch of rows!) for (const v of batch.getChildAt(0)!) highest = Math.max(highest, v);
  expect(highest).toBe(3);
});

test("a vector is loaded again only if it has changed, even to -0", async () => {
  await run("update t set v = 9 where id = 1");
  expect([await column("v"), await column("e[2]"), copies()]).toEqual(["0 9 2 3", "0.0 0.0 0.0 0.0", 0]);
  await run("update t set v = 8, e = [1, '-0'::real] where id = 1");
  expect([await column("v"), copies()]).toEqual(["0 8 2 3", 0]);
  expect(await column("e[2]")).toBe("0.0 -0.0 0.0 0.0");
});

test("own rows appear once although a query has two names for their table", async () => {
  await run("create or replace table eu.t (id int primary key)");
  await run("insert into eu.t values (1)");
  await run("from eu.t");
  await using tx = db.begin();
  await run("insert into eu.t values (2)", undefined, { tx });
  const text = 'select id from eu.t union all select id from "eu/t"';
  expect(await run(text, undefined, { tx })).toHaveLength(4);
});

test("an own write counts although a later commit has stored the same value", async () => {
  await run("create or replace table t (id int primary key, s struct(x double))");
  await run("insert into t select range, {x: 1} from range(4)");
  await column("s.x");
  await using tx = db.begin({ isolation: "repeatable-read" });
  await run("update t set s = {x: 0} where id = 0", undefined, { tx });
  await run("update t set s = {x: 0} where id = 0");
  expect([await column("s.x"), await column("s.x", { tx })]).toEqual(Array(2).fill("0.0 1.0 1.0 1.0"));
});

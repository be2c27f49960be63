/** The engine's copy of a table follows changes by row (SQ-7). */
import { batchOf, parseSchema, rowsOf } from "@khonsu/files/values";
import { expect, test, vi } from "vitest";
import { Engine } from "../src/engine/engine.ts";
import { Random } from "./duckdb/random.ts";
import { fixture } from "./fixture.ts";

const { db, run } = await fixture();
const ROWS = 60_000;

test("a scan after a change hands over only the changed chunks, and gives the rows of the store", async () => {
  const ids = Array.from({ length: ROWS }, (_, id) => id);
  const columns = [
    ids,
    ids.map((id) => (id % 7 === 0 ? null : id)),
    ids.map((id) => `n${id}`),
    ids.map((id) => id % 3 === 0),
  ];
  await db.transact((tx) => {
    tx.write("t", batchOf(parseSchema("id: int32 not null, v: float64, s: utf8, b: bool"), columns));
    tx.defineTable("t", { key: "id" });
  });
  const scan = async () => {
    const all = (await db.transact((tx) => tx.readTable("t")))!.batches.flatMap((batch) => [
      ...rowsOf(batch),
    ]);
    const expected = all.filter(({ id }) => (id as number) % 500 === 0);
    expect(await run("select * from t where id % 500 = 0")).toEqual(expected);
  };
  const ask = vi.spyOn(Engine.prototype, "ask");
  const loadedBytes = () =>
    ask.mock.calls
      .splice(0)
      .reduce((sum, [, request]) => sum + ("rows" in request ? request.rows.length : 0), 0);
  await scan();
  const whole = loadedBytes();
  const random = new Random(Number(process.env.KHONSU_SEED));
  const id = () => random.below(ROWS / 500) * 500;
  await run(`update t set v = -1 where id = ${id()}`);
  await scan();
  expect(loadedBytes()).toBeLessThan(whole / 4);
  for (const change of [
    `update t set v = -2 where id = ${id()}`,
    `delete from t where id = ${id()}`,
    `insert into t values (${ROWS}, null, 'new', true)`,
    `update t set v = null, s = 'x', b = not b where id + 0 = ${id()}`,
    `update t set v = -3 where id = ${id()}`,
  ]) {
    await run(change);
    await scan();
  }
});

/**
 * What a parameter stores depends on its value and its column, and on nothing else in the statement (SQ-26).
 * Every kind of JavaScript value goes into every kind of column, from every position.
 */
import { inspect } from "node:util";
import { codeOf } from "@khonsu/core/errors";
import { expect, test } from "vitest";
import type { Parameter } from "../src/index.ts";
import { ANY_VALUES } from "./any-values.ts";
import { fixture } from "./fixture.ts";

const { db, ask } = await fixture();

/** `$1` is the value, and `$2` a list with the key 1. The first statement runs directly where it can. */
const POSITIONS = [
  "update t set v = $1 where id = 1",
  "update t set v = $1 where id = ANY($2)",
  "update t set v = coalesce($1, v) where abs(id) = ANY($2)",
  "update t set v = case when id = ANY($2) then $1 end",
  "update t set v = s.v from (values (1, $1)) s(id, v) where t.id = s.id",
  "insert or replace into t values (1, $1)",
  "insert into t select 1, $1 where 1 = ANY($2) on conflict (id) do update set v = excluded.v",
  "insert into t (id) values (1) on conflict (id) do update set v = $1 where abs(t.id) = 1",
];

const TYPES = ["int", "numeric(9, 2)", "numeric", "double", "text", "jsonb", "timestamptz", "bytea", "int[]"];

test.for(TYPES)("a column of %s gets the same from every position", async (type) => {
  await ask(`create or replace table t (id int primary key, v ${type})`);
  await ask("insert into t (id) values (1)");
  const outcomeOf = async (text: string, value: unknown) => {
    using tx = db.begin();
    try {
      await ask(text, (text.includes("$2") ? [value, [1]] : [value]) as Parameter[], { tx });
    } catch (error) {
      expect(codeOf(error), `${text}: ${inspect(value)}: ${error}`).toBe("KHONSU_SQL_INVALID");
      return undefined;
    }
    return await ask("select v::text from t", [], { tx });
  };
  const differences: string[] = [];
  for (const value of ANY_VALUES) {
    const expected = await outcomeOf(POSITIONS[0]!, value);
    for (const text of POSITIONS.slice(1)) {
      const found = await outcomeOf(text, value);
      // A choice needs one type for its operands, so it may refuse a value that an assignment casts.
      const mayRefuse = found === undefined && text.includes("coalesce");
      if (found !== expected && !mayRefuse)
        differences.push(`${text}, ${inspect(value)}: ${found} for ${expected}`);
    }
  }
  expect(differences).toEqual([]);
});

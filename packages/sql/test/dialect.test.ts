/** The manual's differences from PostgreSQL give the results that it states. */
import { readFileSync } from "node:fs";
import { beforeEach, expect, test } from "vitest";
import { fixture } from "./fixture.ts";

const { ask } = await fixture();

const manual = readFileSync(new URL("../../../docs/sql.md", import.meta.url), "utf8");
const section = /^## Differences from PostgreSQL$(.*?)^## /ms.exec(manual)![1]!;
const examples = section
  .slice(section.indexOf("| Expression"))
  .split("\n")
  .filter((line) => line.startsWith("| `"))
  .map((line) => {
    const cells = line.split(/(?<!\\)\|/).slice(1, -1);
    return cells.map((cell) => cell.trim().replaceAll("`", "").replaceAll("\\|", "|"));
  });

function resultOf(example: string): Promise<string> {
  const isStatement = /^(SELECT|FROM) /.test(example);
  return ask(isStatement ? example : `SELECT (${example})::text`);
}

async function resetTable(): Promise<void> {
  await ask("create or replace table t as from (values (1, 7), (2, null)) v(id, n)");
}

beforeEach(resetTable);

test("the section has examples", () => {
  expect(examples.length).toBeGreaterThan(20);
});

test.for(examples)("%s", async ([example, inPostgres, inKhonsu, instead]) => {
  expect(await resultOf(example!)).toBe(inKhonsu);
  if (instead === "") return;
  await resetTable();
  if (inPostgres === "an error") await expect(resultOf(instead!)).rejects.toThrow(/by zero/);
  else expect(await resultOf(instead!)).toBe(inPostgres);
});

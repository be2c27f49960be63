/**
 * Generated changes give the rows and column names of plain DuckDB, however they are spelled: with column
 * lists, comments, parameters and RETURNING, on columns whose SQL type is stored as another Arrow type.
 */

import { howMany } from "@khonsu/properties/how-many";
import type { RecordBatch } from "apache-arrow";
import { expect, test } from "vitest";
import { linesOf } from "./duckdb/lines.ts";
import { type Bound, PlainDuckDb } from "./duckdb/plain-duckdb.ts";
import { Random } from "./duckdb/random.ts";
import { fixture } from "./fixture.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED);
const SEEDS = howMany(3, 30);
const STATEMENTS = 30;

const { session } = await fixture();
const plain = await PlainDuckDb.open();

interface Kind {
  readonly type: string;
  readonly literals: readonly string[];
  /** Parameters that are stored without rounding, or refused. */
  readonly bound: readonly Bound[];
  /** Parameters that a column would round. */
  readonly compared?: readonly Bound[];
}

const UUIDS = ["0a", "7f", "80", "fe"].map((byte) => `${byte}1b2c3d-0000-4000-8000-00000000abcd`);
const SPELLED = [...UUIDS, ...UUIDS.map((each) => each.toUpperCase()), `{${UUIDS[0]}}`, "no uuid"];
const quoted = (text: string) => `'${text}'`;

const UUID: Kind = { type: "UUID", literals: SPELLED.map(quoted), bound: SPELLED };
const INT: Kind = {
  type: "INT",
  literals: ["1", "2", "3"],
  bound: [1, 2, "3"],
  compared: [2.5, 2 ** 53 - 1],
};
const COLUMNS: Readonly<Record<string, Kind>> = {
  n: { ...INT, type: "INT NOT NULL DEFAULT 3 + 4" },
  u: UUID,
  j: { type: "JSON", literals: ["{'a': 'b'}", "[1, 2]", "'1'", "'{'"], bound: ['{"a": 1}', "text", 5] },
  b: { type: "BLOB", literals: ["'test'", "'\\xFF'"], bound: ["test", "\\xFF", Uint8Array.of(1, 255)] },
  h: { type: "HUGEINT", literals: ["7", "10000000000000000000001"], bound: [7, 9], compared: [7.5] },
  m: { type: "DECIMAL(5, 2)", literals: ["0.3", "1"], bound: [0.3, 1], compared: [0.1 + 0.2, 1e9] },
  d: {
    type: "DATE",
    literals: ["'2026-02-01'", "'2026-02-02'"],
    bound: ["2026-02-01"],
    compared: [new Date("2026-02-01T10:30:00Z")],
  },
  i: { type: "INTERVAL DEFAULT INTERVAL 1 DAY", literals: ["INTERVAL 2 HOUR"], bound: ["3 days"] },
  l: { type: "STRUCT(p UUID, q JSON)[]", literals: [`[{p: '${SPELLED[5]}', q: [1]}]`], bound: [null] },
};

const GAPS = [" -- where\r", " -- it's;\n", "--\r\n", " /* a /* returning */ b */ ", "/**/", "\t\f"];
const RETURNING = [
  "*",
  "n, k",
  "n, n",
  "t",
  "#2",
  "concat_ws('-', *COLUMNS(*)) AS line",
  "COLUMNS('[kr]$|row')",
  "* EXCLUDE (l) REPLACE (h // 2 AS h)",
  "j->>'a' AS a, typeof(u) AS type",
];

function generate(random: Random, key: Kind): { readonly text: string; readonly values: readonly Bound[] } {
  const columns: Readonly<Record<string, Kind>> = { k: key, ...COLUMNS };
  const names = Object.keys(columns);
  const values: Bound[] = [];
  const value = (name: string, isCompared = false) => {
    const { literals, bound, compared = [] } = columns[name]!;
    if (random.oneIn(2)) return random.pick(literals);
    values.push(random.pick(isCompared ? [...bound, ...compared] : bound));
    return "?";
  };
  const where = () => {
    const name = random.pick(["k", "k", "k", "n", "u", "b", "h", "m", "d"]);
    return ["WHERE", `${name} ${random.pick(["=", "<", ">="])} ${value(name, true)}`];
  };
  const insert = () => {
    const listed = random.oneIn(6) ? names : [...Object.keys(COLUMNS).filter(() => random.oneIn(4)), "k"];
    const source = random.either(
      () => [`(${listed.join(", ")})`, "VALUES", `(${listed.map((name) => value(name)).join(", ")})`],
      () => ["BY NAME", "SELECT", listed.map((name) => `${value(name)} AS ${name}`).join(", ")],
    );
    return ["INSERT", random.pick(["", "OR IGNORE", "OR REPLACE", "OR REPLACE"]), "INTO", "t", ...source];
  };
  const update = () => {
    const name = random.pick(Object.keys(COLUMNS));
    // The engine cannot infer the type of a factor, and then reports no types at all.
    return [
      "UPDATE",
      "t",
      "SET",
      random.oneIn(4) ? `n = n * ${value("h")} % 5` : `${name} = ${value(name)}`,
      ...where(),
    ];
  };
  const parts = random.either(insert, insert, insert, update, update, () => [
    "DELETE",
    "FROM",
    "t",
    ...where(),
  ]);
  if (!random.oneIn(3)) {
    parts.push("RETURNING", random.pick(RETURNING));
    if (random.oneIn(4)) parts.push(`, n + ${value("h")} AS total`);
  }
  const gap = (part: string) =>
    / \d$/.test(part) && random.oneIn(3) ? "" : random.oneIn(4) ? random.pick(GAPS) : " ";
  // A comment that is not closed makes the statement invalid.
  if (random.oneIn(30)) parts.splice(-2, 0, "/* ");
  return { text: parts.map((part) => part + gap(part)).join(""), values };
}

function described(batches: readonly RecordBatch[]): object {
  return { names: batches[0]?.schema.names, rows: linesOf(batches) };
}

/** Without the types of the parameters, Khonsu names a whole row in RETURNING after its table. */
function withRowNames(result: object, text: string): object {
  if (!/^UPDATE.*n \* \?/s.test(text)) return result;
  const { names } = result as { names?: readonly string[] };
  return { ...result, names: names?.map((name) => (name.startsWith("struct_pack(k, ") ? "t" : name)) };
}

async function ours(text: string, values: readonly Bound[]): Promise<object> {
  const { rows, changed } = await session.execute(text, values);
  if (rows === undefined) return { names: ["Count"], rows: [`[${changed}]`] };
  const batches: RecordBatch[] = [];
  for await (const batch of rows) if (batch.numRows > 0) batches.push(batch);
  return described(batches);
}

test.for(Array.from({ length: SEEDS }, (_, i) => FIRST_SEED + i))(
  "changes in any spelling give the results of plain DuckDB with seed %i",
  { timeout: 120_000 },
  async (seed) => {
    const random = new Random(seed);
    const key = seed % 2 === 0 ? UUID : INT;
    const columns = Object.entries(COLUMNS).map(([name, { type }]) => `${name} ${type}`);
    const history = [`CREATE OR REPLACE TABLE t (k ${key.type} PRIMARY KEY, ${columns.join(", ")})`];
    await plain.exec(history[0]!);
    await session.execute(history[0]!);
    let accepted = 0;
    const compare = async (text: string, values: readonly Bound[] = []) => {
      const expected = await plain.run(text, values).then(described, () => undefined);
      const actual = await ours(text, values).catch((error: Error) => error);
      const label = history.join("\n");
      if (expected === undefined)
        expect(actual, label).toMatchObject({ code: expect.stringMatching(/^KHONSU_(?!SQL_ENGINE)/) });
      else expect(withRowNames(actual, text), label).toEqual(withRowNames(expected, text));
      return expected !== undefined;
    };
    for (let count = 0; count < STATEMENTS; count++) {
      const { text, values } = generate(random, key);
      history.push(JSON.stringify([text, values]));
      if (await compare(text, values)) accepted++;
      await compare("SELECT *, h // 2 AS half, j->>'a' AS a FROM t");
    }
    expect(accepted).toBeGreaterThan(STATEMENTS / 3);
  },
);

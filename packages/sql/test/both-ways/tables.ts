/** Two generated tables with indexes, rules and partitions, for the statements of `statements.ts`. */
import { parseSchema } from "@khonsu/files/values";
import { type DataType, Field, FixedSizeBinary, Schema, Table, Utf8View } from "apache-arrow";
import { KINDS, type Kind, kind } from "../duckdb/literal-kinds.ts";
import type { Random } from "../duckdb/random.ts";

const UUIDS = [
  "'00000000-0000-0000-0000-000000000001' | '7fffffff-0000-0000-0000-00000000000a' | " +
    "'80000000-0000-0000-0000-000000000000' | 'ffffffff-0000-0000-0000-000000000000'::uuid",
  "'7FFFFFFF-0000-0000-0000-00000000000A' | '7fffffff00000000000000000000000a' | 'x' | 1",
] as const;
const withOdd = (base: Kind, odd: string): Kind => ({ ...base, odd: [...base.odd, ...odd.split(" | ")] });
const named = (sql: string) => KINDS.find((each) => each.sql === sql)!;

const ORDERED: readonly Kind[] = [
  ...KINDS,
  named("INTEGER"),
  named("BIGINT"),
  named("VARCHAR"),
  withOdd(named("DOUBLE"), "'nan' | 'nan' | '-0' | '-0' | 'inf' | '-inf'"),
  withOdd(named("INTEGER"), "'7'::int | 1::bigint | '1'::text | 2147483648"),
  { ...named("TIMESTAMP"), sql: "TIMESTAMP_MS", arrow: "timestamp[ms]" },
  { ...named("TIMESTAMPTZ"), arrow: "timestamp[ms, Europe/Berlin]" },
  kind("UUID", "uuid as text", ...UUIDS),
  kind("UUID", "uuid as bytes", ...UUIDS),
];

/** No index takes some of these, and the direct path compares none. */
const OTHERS: readonly Kind[] = [
  kind("JSON", "json", `'{"a": 1}' | '[1,2]' | '"ä"' | '1e999'`, `'{' | 'NaN' | '"\\ud800"' | 1 | '[1,]'`),
  kind("INTEGER[]", "list<int32>", "[1, 2] | []::int[] | [NULL, 3]", "'[4]' | 1"),
  kind("TIME", "time[us]", "'10:00:00' | '23:59:59.5'", "'25:00' | 1"),
];

export interface GeneratedTable {
  readonly name: string;
  readonly columns: Readonly<Record<string, Kind>>;
  readonly key: readonly string[];
  /** The columns of each index, starting with the key. */
  readonly indexes: readonly (readonly string[])[];
  readonly unique: readonly (readonly string[])[];
}

export interface Schemata {
  readonly parent: GeneratedTable;
  readonly child: GeneratedTable;
  /** They turn the tables without rows into declared ones. */
  readonly definitions: readonly string[];
}

const SMALL = kind("INTEGER", "int32", "0 | 1 | 2 | 3", "7 | '2' | 1.0 | 2.5 | 2147483647");

export function generateTables(random: Random): Schemata {
  const isPartitionable = ({ arrow }: Kind) => /^(u?int\d+|utf8)$/.test(arrow);
  const isPartitioned = random.oneIn(3);
  const k = random.pick(isPartitioned ? ORDERED.filter(isPartitionable) : ORDERED);
  const a = random.pick(ORDERED);
  const b = random.either(
    () => a,
    () => random.pick(ORDERED),
    () => random.pick([...ORDERED, ...OTHERS, ...OTHERS]),
  );
  const hasUnique = !isPartitioned && random.oneIn(2);
  const childKey = random.pick([
    ["k", "id"],
    ["id", "k"],
  ]);
  const childIndex = random.pick([["a"], ["n", "a"], ["k", "a"], ["n", "k"]]);
  const definitions = [
    "ALTER TABLE p ADD PRIMARY KEY (k)",
    `ALTER TABLE c ADD PRIMARY KEY (${childKey})`,
    `CREATE ${hasUnique ? "UNIQUE " : ""}INDEX p_a ON p (a)`,
    `CREATE INDEX c_index ON c (${childIndex})`,
  ];
  const sometimes = (...texts: string[]) => random.oneIn(2) && definitions.push(random.pick(texts));
  sometimes("ALTER TABLE p ADD CHECK (n <> 3)", "ALTER TABLE c ADD CHECK (n < 3 OR id > 1)");
  sometimes(
    "ALTER TABLE p ALTER n SET DEFAULT 2",
    "ALTER TABLE p ALTER n SET DEFAULT 1, ALTER n SET NOT NULL",
  );
  sometimes(`ALTER TABLE c ALTER a SET DEFAULT ${a.exact[1]}`, "ALTER TABLE c ALTER n SET NOT NULL");
  if (isPartitioned) {
    definitions.push(`ALTER TABLE p PARTITION BY ${random.pick(["HASH (k)", "COPY"])} PARTITIONS 2`);
    definitions.push(`ALTER TABLE c PARTITION BY HASH (${random.pick(["k", "id", "k, id"])}) PARTITIONS 4`);
  }
  const reference = "ALTER TABLE c ADD FOREIGN KEY (k) REFERENCES p";
  sometimes(reference, `${reference} ON DELETE CASCADE`, `${reference} ON DELETE CASCADE ON UPDATE CASCADE`);
  return {
    parent: {
      name: "p",
      columns: { k, a, b, n: SMALL },
      key: ["k"],
      indexes: [["k"], ["a"]],
      unique: hasUnique ? [["k"], ["a"]] : [["k"]],
    },
    child: {
      name: "c",
      columns: { k, id: SMALL, a, n: SMALL },
      key: childKey,
      indexes: [childKey, childIndex],
      unique: [childKey],
    },
    definitions,
  };
}

export function withoutRows({ columns }: GeneratedTable): Table {
  return new Table(new Schema(Object.entries(columns).map(([name, { arrow }]) => fieldOf(name, arrow))));
}

function fieldOf(name: string, arrow: string): Field {
  const field = (type: DataType, key?: string, value?: string) =>
    new Field(name, type, true, new Map(key ? [[key, value!]] : []));
  const text = parseSchema("x: utf8").fields[0]!.type;
  if (arrow === "utf8_view") return field(new Utf8View());
  if (arrow === "json") return field(text, "khonsu:type", "JSON");
  if (arrow === "uuid as text") return field(text, "khonsu:type", "UUID");
  if (arrow === "uuid as bytes") return field(new FixedSizeBinary(16), "ARROW:extension:name", "arrow.uuid");
  return parseSchema(`${name}: ${arrow}`).fields[0]!;
}

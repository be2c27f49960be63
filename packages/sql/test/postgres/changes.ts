/** Generates changes that PostgreSQL and Khonsu both parse, with values on which their dialects differ. */
import type { Random } from "../duckdb/random.ts";

export const CREATE_TABLE = `create table t (id int primary key, n int default 6, d numeric(12, 4),
  f float, r real, s varchar(5) default 'new', b bytea)`;

export type Value = number | string | Uint8Array | null;

export interface Change {
  readonly text: string;
  /** For `$1`, `$2` and so on. */
  readonly values: readonly Value[];
  readonly returnsRows: boolean;
}

const COLUMNS = ["n", "d", "f", "r", "s", "b"] as const;
type Column = (typeof COLUMNS)[number];

const KEYS = 12;
const INTEGERS = [0, 1, 2, 3, 6, 7, 12, -7, -12, 360];
const FRACTIONS = [0, 0.5, 1.25, 2, -2.5, 0.1, 47.3768866, 1000.001];
const TEXTS = ["", "a", "a_b", "axb", "a%", "a\\b", "a\\xb", "é😀ßüö", "abcde"];
const LONG_TEXTS = ["abcdef", "é😀ßüöä", "abcde  "];
const PATTERNS = ["a%", "a_b", "%", "a\\_b", "a\\%", "a\\\\b", "a\\b", "a\\\\%", "%b"];
const BYTES = ["'\\x00'", "'\\xde'", "'\\xdead'", "'\\xdead'::bytea", "'\\x'", "'ab'", "'\\x4142'"];

export function literalOf(value: Value): string {
  if (value instanceof Uint8Array) return `'\\x${Buffer.from(value).toString("hex")}'`;
  return typeof value === "string" ? `'${value}'` : String(value);
}

export class ChangeGenerator {
  readonly #random: Random;
  #values: Value[] = [];
  #hasParameters = false;

  constructor(random: Random) {
    this.#random = random;
  }

  next(): Change {
    const random = this.#random;
    this.#values = [];
    this.#hasParameters = random.oneIn(2);
    const kind = random.below(40);
    const returnsRows = kind < 18 && random.oneIn(2);
    let text = "truncate t";
    if (kind < 18) text = this.#insert() + (returnsRows ? " returning id" : "");
    else if (kind < 34) text = this.#update();
    else if (kind < 39) text = `delete from t where ${this.#condition()}`;
    return { text, values: this.#values, returnsRows };
  }

  #insert(): string {
    const random = this.#random;
    const columns = COLUMNS.filter(() => !random.oneIn(3));
    const column = random.pick(COLUMNS);
    const conflict = random.either(
      () => "",
      () => "on conflict do nothing",
      () => "on conflict (id) do nothing",
      () => `on conflict (id) do update set ${column} = excluded.${column}`,
      () => `on conflict (id) do update set ${column} = ${this.#onConflict(column)}`,
      () => `on conflict (id) do update set n = excluded.n where ${this.#condition()}`,
    );
    // Only PostgreSQL checks the length of a text in a row that the conflict clause discards.
    const value = (each: Column) =>
      each === "s" && conflict !== "" ? this.#given(random.pick(TEXTS)) : this.#value(each, false);
    const row = () => [this.#given(random.below(KEYS)), ...columns.map(value)];
    const rows = Array.from({ length: 1 + random.below(3) }, () => `(${row().join(", ")})`);
    return `insert into t (${["id", ...columns].join(", ")}) values ${rows.join(", ")} ${conflict}`;
  }

  /** It fails only for a stored row. PostgreSQL refuses a bad constant even if no row conflicts. */
  #onConflict(column: Column): string {
    const random = this.#random;
    if (column === "b") return this.#value(column, true);
    if (column === "s") return `t.s || ${this.#given(random.pick(TEXTS))}`;
    return `t.${column} / ${this.#given(random.pick(INTEGERS))}`;
  }

  #update(): string {
    const column = this.#random.pick(COLUMNS);
    return `update t set ${column} = ${this.#value(column, true)} where ${this.#condition()}`;
  }

  #condition(): string {
    const random = this.#random;
    return random.either(
      () => `t.id = ${this.#given(random.below(KEYS))}`,
      () => `t.id > ${this.#given(random.below(KEYS))}`,
      () => `t.n / ${random.pick([1, 2, 3, 0])} = ${random.pick(INTEGERS)}`,
      () => {
        const like = `t.s ${random.pick(["like", "not like", "ilike"])} ${this.#given(random.pick(PATTERNS))}`;
        return like + random.pick(["", "", " escape '\\'", " escape ''"]);
      },
    );
  }

  /** @param readsRow whether the expression may use the stored row */
  #value(column: Column, readsRow: boolean): string {
    const random = this.#random;
    if (random.oneIn(12)) return random.oneIn(2) ? "default" : this.#given(null);
    if (column === "b")
      return random.oneIn(4) ? random.pick(BYTES) : this.#parameter(Uint8Array.of(random.below(256), 92));
    if (column === "s") {
      const text = random.pick(random.oneIn(10) ? LONG_TEXTS : TEXTS);
      if (random.oneIn(10)) return `${literalOf(text)}::varchar(3)`;
      return readsRow && random.oneIn(3) ? `t.s || ${this.#given(text)}` : this.#given(text);
    }
    const numbers = column === "n" ? INTEGERS : FRACTIONS;
    if (readsRow && random.oneIn(2))
      return `t.${random.pick([column, "n"])} / ${random.either(
        () => this.#given(random.pick(INTEGERS)),
        () => String(random.pick(numbers)),
      )}`;
    if (random.oneIn(12)) return `${random.pick(numbers)} / ${random.pick(numbers)}`;
    if (column === "f" && random.oneIn(6)) return `${random.pick(numbers)}::float`;
    return this.#given(random.pick(numbers));
  }

  /** A literal or a parameter. */
  #given(value: Value): string {
    return this.#hasParameters && !this.#random.oneIn(4) ? this.#parameter(value) : literalOf(value);
  }

  #parameter(value: Value): string {
    return `$${this.#values.push(value)}`;
  }
}

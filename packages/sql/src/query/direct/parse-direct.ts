/**
 * Recognizes the statements that can run without the engine: those on plain columns of one table, with
 * constants, comparisons and simple arithmetic. Every token must be accounted for (SQ-8).
 */
import type { Column } from "../../tables/columns.ts";
import { isName, isSameName, withoutEnd } from "../../text/clauses.ts";
import { type Constant, ConstantReader } from "../../text/constants.ts";
import { isSymbol, isWord, type Token } from "../../text/tokens.ts";

export type Expression =
  | Constant
  | { readonly column: number }
  | { readonly operator: "+" | "-" | "*"; readonly left: Expression; readonly right: Expression };

/** True if comparing the column with one of the constants gives one of the signs. */
export interface Comparison {
  readonly column: number;
  /** -1 for less, 0 for equal, 1 for greater. */
  readonly signs: readonly number[];
  readonly constants: readonly Constant[];
}

/** New values by the positions of their columns. */
export type Assignments = ReadonlyMap<number, Expression>;

export interface DirectStatement {
  readonly where: readonly Comparison[];
  /** The rows of INSERT without their defaults, or the one list of UPDATE. */
  readonly assignments: readonly Assignments[];
  /** The columns of SELECT or RETURNING. */
  readonly output: readonly number[];
}

const SIGNS: ReadonlyMap<string, readonly number[]> = new Map([
  ["=", [0]],
  ["==", [0]],
  ["<", [-1]],
  ["<=", [-1, 0]],
  [">", [1]],
  [">=", [0, 1]],
  ["<>", [-1, 1]],
  ["!=", [-1, 1]],
]);

/** Words that are values even if a column has their name. */
const VALUE_WORDS = /^(current_|localtime|(session_user|user|null|true|false|default|all|distinct)$)/i;
const AFTER_TABLE = ["where", "set", "values"];
/** Longer chains are left to the engine, which limits their depth. */
const OPERATORS_MAX = 16;

/** @param columns those of the only table. The engine must have accepted the statement's form. */
export function parseDirect(
  text: string,
  tokens: readonly Token[],
  columns: readonly Column[],
): DirectStatement | undefined {
  try {
    return new Parser(text, withoutEnd(tokens), columns).statement();
  } catch (error) {
    if (error === NOT_DIRECT) return undefined;
    throw error;
  }
}

const NOT_DIRECT = new Error("The statement needs the engine");

class Parser {
  readonly #tokens: readonly Token[];
  readonly #columns: readonly Column[];
  readonly #constants: ConstantReader;
  #at = 0;
  #table = "";
  #operators = 0;

  constructor(text: string, tokens: readonly Token[], columns: readonly Column[]) {
    this.#tokens = tokens;
    this.#columns = columns;
    this.#constants = new ConstantReader(text, tokens);
  }

  statement(): DirectStatement {
    const statement = this.#take("select") ? this.#select() : this.#change();
    if (this.#at < this.#tokens.length) throw NOT_DIRECT;
    return statement;
  }

  #select(): DirectStatement {
    // The list may use the alias of the table.
    this.#at = this.#tokens.findIndex((token) => isWord(token, "from"));
    this.#expect("from");
    this.#readTable();
    const end = this.#at;
    this.#at = 1;
    const output = this.#output();
    this.#expect("from");
    this.#at = end;
    return { output, where: this.#where(), assignments: [] };
  }

  #change(): DirectStatement {
    let assignments: readonly Assignments[] = [];
    const isInsert = this.#take("insert");
    if (isInsert) assignments = this.#insert();
    else if (this.#take("update")) {
      this.#readTable();
      this.#expect("set");
      assignments = [new Map(this.#list(",", () => this.#assignment()))];
    } else {
      this.#expect("delete", "from");
      this.#readTable();
    }
    const where = isInsert ? [] : this.#where();
    return { assignments, where, output: this.#take("returning") ? this.#output() : [] };
  }

  #insert(): readonly Assignments[] {
    const replaces = this.#take("or");
    if (replaces) this.#expect("replace");
    this.#expect("into");
    this.#readTable();
    const hasNames = isSymbol(this.#tokens[this.#at], "(");
    const positions = hasNames ? this.#tuple(() => this.#column()) : [...this.#columns.keys()];
    // The other columns keep their stored values.
    if (replaces && positions.length < this.#columns.length) throw NOT_DIRECT;
    this.#expect("values");
    return this.#list(",", () => {
      const values = this.#tuple(() => (this.#take("default") ? undefined : this.#constant()));
      if (values.length !== positions.length) throw NOT_DIRECT;
      return new Map(values.flatMap((value, i) => (value === undefined ? [] : [[positions[i]!, value]])));
    });
  }

  #assignment(): readonly [number, Expression] {
    const column = this.#column();
    this.#expect("=");
    this.#operators = 0;
    return [column, this.#chain(["+", "-"], () => this.#chain(["*"], () => this.#operand()))];
  }

  #chain(operators: readonly ("+" | "-" | "*")[], operand: () => Expression): Expression {
    let left = operand();
    for (;;) {
      const operator = operators.find((each) => this.#take(each));
      if (operator === undefined) return left;
      if (++this.#operators > OPERATORS_MAX) throw NOT_DIRECT;
      left = { operator, left, right: operand() };
    }
  }

  #operand(): Expression {
    return this.#constants.at(this.#tokens, this.#at) ? this.#constant() : { column: this.#column() };
  }

  #where(): readonly Comparison[] {
    this.#expect("where");
    return this.#list("and", (): readonly Comparison[] => {
      const column = this.#column();
      const compared = (operator: string, constants = [this.#constant()]) => {
        const signs = SIGNS.get(operator);
        if (signs === undefined) throw NOT_DIRECT;
        return { column, signs, constants };
      };
      if (this.#take("in"))
        return [
          compared(
            "=",
            this.#tuple(() => this.#constant()),
          ),
        ];
      if (this.#take("between")) {
        const low = compared(">=");
        this.#expect("and");
        return [low, compared("<=")];
      }
      let operator = "";
      while (["<", ">", "=", "!"].some((each) => this.#take(each)))
        operator += this.#tokens[this.#at - 1]!.text;
      return [compared(operator)];
    }).flat();
  }

  #output(): readonly number[] {
    return this.#list(",", () => {
      if (this.#take("*")) return [...this.#columns.keys()];
      const column = this.#column();
      if (this.#take("as")) this.#name();
      return [column];
    }).flat();
  }

  #readTable(): void {
    this.#table = this.#list(".", () => this.#name()).at(-1)!.text;
    const next = this.#tokens[this.#at];
    if (this.#take("as") || (isName(next) && !isWord(next, ...AFTER_TABLE))) this.#table = this.#name().text;
  }

  #column(): number {
    let name = this.#name();
    if (this.#take(".")) {
      if (!isSameName(name.text, this.#table)) throw NOT_DIRECT;
      name = this.#name();
    }
    const position = this.#columns.findIndex((column) => isSameName(column.name, name.text));
    if (position < 0 || this.#columns[position]!.isText) throw NOT_DIRECT;
    return position;
  }

  #name(): Token {
    const token = this.#tokens[this.#at++];
    if (!isName(token) || (token.kind === "word" && VALUE_WORDS.test(token.text))) throw NOT_DIRECT;
    return token;
  }

  #constant(): Constant {
    const found = this.#constants.at(this.#tokens, this.#at);
    if (found === undefined) throw NOT_DIRECT;
    this.#at = found.next;
    return found.constant;
  }

  #tuple<T>(item: () => T): T[] {
    this.#expect("(");
    const items = this.#list(",", item);
    this.#expect(")");
    return items;
  }

  #list<T>(separator: string, item: () => T): T[] {
    const items = [item()];
    while (this.#take(separator)) items.push(item());
    return items;
  }

  /** Skips this word or symbol if it is next. */
  #take(text: string): boolean {
    const token = this.#tokens[this.#at];
    const isNext = isSymbol(token, text) || isWord(token, text);
    if (isNext) this.#at++;
    return isNext;
  }

  #expect(...texts: readonly string[]): void {
    if (!texts.every((text) => this.#take(text))) throw NOT_DIRECT;
  }
}

/** Determines the type of a JSON column, or of a part of one, from all its values. */
import {
  Bool,
  type DataType,
  Field,
  Float64,
  Int64,
  List,
  Struct,
  Uint64,
  Utf8,
} from "@khonsu/core/apache-arrow";
import { type Cells, JSON_NESTED, JSON_NUMBER, JSON_WORD, MISSING } from "../text/cells.ts";
import { longNumber, quickNumber, quickWhole } from "../text/quick-values.ts";
import { RowFault } from "../text/row-fault.ts";
import { keepsDigits, numberParts, toDouble } from "../values/number-text.ts";
import { type Json, parseJson } from "./parse-json.ts";

/** The digits of a number, or a word for a float that JSON cannot represent. */
class Digits {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

const INT64 = 1;
const UINT64 = 2;
const FLOAT = 4;
/** `get` writes integers beyond 2^53 as text, and also the floats that JSON cannot represent. */
const OWN_LARGE = /^-?\d{16,19}$/;
const OWN_SPECIAL = /^(?:NaN|-?Infinity)$/;

export class JsonTypes {
  /** The types that can hold all numbers so far, including text that stands for a number in Khonsu's JSON. */
  #numbers = INT64 | UINT64 | FLOAT;
  #hasNumber = false;
  #hasBool = false;
  /** Whether there was text, and whether there was text other than Khonsu's form of numbers. */
  #hasText = false;
  #hasOtherText = false;
  #items: JsonTypes | undefined;
  #fields: Map<string, JsonTypes> | undefined;

  add(cells: Cells, column: number): void {
    const { first, rows, kind, start, end, bytes } = cells;
    for (let row = 0; row < rows; row++) {
      const at = first[row]! + column;
      if (at >= first[row + 1]! || kind[at] === MISSING) continue;
      const from = start[at]!;
      const to = end[at]!;
      if (kind[at] === JSON_NUMBER) {
        this.#hasNumber = true;
        if (!Number.isNaN(quickWhole(bytes, from, to))) this.#numbers &= bytes[from] === 45 ? ~UINT64 : -1;
        else if (
          !Number.isNaN(quickNumber(bytes, from, to)) ||
          !Number.isNaN(longNumber(bytes, from, to, false))
        )
          this.#numbers &= FLOAT;
        else this.#numbers &= typesOfNumber(cells.textAt(at));
      } else if (kind[at] === JSON_NESTED) this.#addValue(nestedAt(cells, at, row));
      else if (kind[at] === JSON_WORD && to - from > 2) this.#addWord(cells.textAt(at));
      else if (!this.#hasOtherText) this.#addText(cells.textAt(at));
    }
  }

  /** Merges the observations for the same column of another file. */
  merge(other: JsonTypes): void {
    this.#numbers &= other.#numbers;
    this.#hasNumber ||= other.#hasNumber;
    this.#hasBool ||= other.#hasBool;
    this.#hasText ||= other.#hasText;
    this.#hasOtherText ||= other.#hasOtherText;
    if (other.#items !== undefined) {
      this.#items ??= new JsonTypes();
      this.#items.merge(other.#items);
    }
    if (other.#fields === undefined) return;
    this.#fields ??= new Map();
    for (const [name, part] of other.#fields) {
      if (!this.#fields.has(name)) this.#fields.set(name, new JsonTypes());
      this.#fields.get(name)!.merge(part);
    }
  }

  get isEmpty(): boolean {
    return !(this.#hasNumber || this.#hasBool || this.#hasText || this.#items || this.#fields);
  }

  get type(): DataType {
    const { items, fields } = { items: this.#items, fields: this.#fields };
    const isNumber = this.#hasNumber && !this.#hasOtherText;
    const kinds = [this.#hasBool, this.#hasText && !isNumber, this.#hasNumber, items, fields].filter(Boolean);
    if (kinds.length !== 1) return new Utf8();
    if (this.#hasBool) return new Bool();
    if (isNumber) return this.#numberType();
    if (items !== undefined) return new List(new Field("item", items.type, true));
    // Arrow allows structs without fields, but other programs cannot read them.
    if (fields !== undefined && fields.size > 0)
      return new Struct([...fields].map(([name, types]) => new Field(name, types.type, true)));
    return new Utf8();
  }

  #numberType(): DataType {
    if (this.#numbers & INT64) return new Int64();
    if (this.#numbers & UINT64) return new Uint64();
    return this.#numbers & FLOAT ? new Float64() : new Utf8();
  }

  #addWord(text: string): void {
    if (text === "true" || text === "false") this.#hasBool = true;
    else {
      this.#hasNumber = true;
      this.#numbers &= FLOAT;
    }
  }

  #addText(text: string): void {
    this.#hasText = true;
    if (OWN_LARGE.test(text) && !Number.isSafeInteger(Number(text))) this.#numbers &= typesOfNumber(text);
    else if (OWN_SPECIAL.test(text)) this.#numbers &= FLOAT;
    else this.#hasOtherText = true;
  }

  #addValue(value: Json<Digits>): void {
    if (value === null) return;
    if (typeof value === "boolean") this.#hasBool = true;
    else if (typeof value === "string") this.#addText(value);
    else if (value instanceof Digits) {
      this.#hasNumber = true;
      this.#numbers &= OWN_SPECIAL.test(value.text) ? FLOAT : typesOfNumber(value.text);
    } else if (Array.isArray(value)) {
      this.#items ??= new JsonTypes();
      for (const item of value as readonly Json<Digits>[]) this.#items.#addValue(item);
    } else {
      this.#fields ??= new Map();
      for (const [name, part] of Object.entries(value as { readonly [name: string]: Json<Digits> })) {
        const types = this.#fields.get(name) ?? new JsonTypes();
        this.#fields.set(name, types);
        types.#addValue(part);
      }
    }
  }
}

/** @throws RowFault, since the scanner only counts the brackets of a nested value */
function nestedAt(cells: Cells, at: number, row: number): Json<Digits> {
  try {
    return parseJson(cells.textAt(at), (text) => new Digits(text));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new RowFault(cells.lineOf(row), `it is not JSON: ${error.message}`);
  }
}

/**
 * The types that can hold all digits of a number. A number with a point or an exponent is a float, since 4.0
 * may be followed by 4.5.
 */
function typesOfNumber(text: string): number {
  const parts = numberParts(text);
  // No type has an exponent of more than six digits.
  if (parts === undefined) return 0;
  const float = keepsDigits(parts, toDouble(parts)) ? FLOAT : 0;
  if (!/^-?\d+$/.test(text) || text === "-0") return float;
  const value = BigInt(text);
  const isInt64 = BigInt.asIntN(64, value) === value;
  const isUint64 = BigInt.asUintN(64, value) === value;
  return float | (isInt64 ? INT64 : 0) | (isUint64 ? UINT64 : 0);
}

/** Converts lists and structs between their values and their cells, without building an Arrow column. */
import { DataType, type Field, Precision } from "apache-arrow";
import type { Cell } from "../cells/cell.ts";
import { cellTypeOf, isNumeric } from "../cells/cell-types.ts";

/** Both functions return undefined for a value that needs the codec. Cells are not null. */
export interface Direct {
  readonly toCell: (value: unknown) => Cell | undefined;
  readonly toValue: (cell: Cell) => unknown;
}

/** Whether the values and the cells are the elements of the type's array. */
export function isNumber(type: DataType): boolean {
  return DataType.isInt(type)
    ? type.bitWidth < 64
    : DataType.isFloat(type) && type.precision !== Precision.HALF;
}

/** Undefined for any other type. A nested null is written by the codec, which knows where it is allowed. */
export function directNested(type: DataType, directOf: (type: DataType) => Direct): Direct | undefined {
  const children: Field[] = type.children ?? [];
  const directs = children.map(({ type }) => directOf(DataType.isDictionary(type) ? type.dictionary : type));
  if (DataType.isStruct(type)) return structs(children, directs);
  const size = DataType.isFixedSizeList(type) ? type.listSize : undefined;
  return DataType.isList(type) || size !== undefined
    ? lists(children[0]!.type, directs[0]!, size)
    : undefined;
}

/** The codec gives a NaN its bits. */
function innerCell({ toCell }: Direct, value: unknown): Cell | undefined {
  const cell = toCell(value);
  return Number.isNaN(cell) ? undefined : cell;
}

function structs(fields: readonly Field[], directs: readonly Direct[]): Direct {
  const names = fields.map(({ name }) => name);
  const blank = Object.fromEntries(names.map((name) => [name, null]));
  return {
    toCell: (value) => {
      if (typeof value !== "object" || value === null || Array.isArray(value)) return undefined;
      for (const name in value) if (!names.includes(name)) return undefined;
      const cells = directs.map((direct, i) =>
        innerCell(direct, (value as Record<string, unknown>)[names[i]!]),
      );
      return cells.includes(undefined) ? undefined : (cells as Cell[]);
    },
    toValue: (cell) => {
      const struct: Record<string, unknown> = { ...blank };
      for (let i = 0; i < names.length; i++) {
        const inner = (cell as readonly Cell[])[i]!;
        const value = inner === null ? null : directs[i]!.toValue(inner);
        if (value === undefined) return undefined;
        struct[names[i]!] = value;
      }
      return struct;
    },
  };
}

function lists(item: DataType, direct: Direct, size: number | undefined): Direct {
  const Numbers: Float32ArrayConstructor | undefined = isNumber(item) ? item.ArrayType : undefined;
  const takesBytes = !DataType.isBool(item) && isNumeric(cellTypeOf(item));
  const bytesOf = (numbers: ArrayLike<number>) => new Uint8Array(new Numbers!(numbers).buffer);
  return {
    toCell: (value) => {
      if (Numbers !== undefined && value instanceof Numbers)
        return value.length > 0 && value.length === size ? bytesOf(value) : undefined;
      if (!Array.isArray(value) || value.length !== (size ?? value.length)) return undefined;
      if (takesBytes && Numbers === undefined) return undefined;
      const cells = new Array<Cell>(value.length);
      for (let i = 0; i < cells.length; i++) {
        const cell = innerCell(direct, value[i]);
        if (cell === undefined) return undefined;
        cells[i] = cell;
      }
      return takesBytes && cells.length > 0 ? bytesOf(cells as number[]) : cells;
    },
    toValue: (cell) => {
      if (cell instanceof Uint8Array) return Numbers && numbersIn(cell, Numbers);
      const values: unknown[] = (cell as readonly Cell[]).slice();
      for (let i = 0; i < values.length; i++) {
        if (values[i] !== null) values[i] = direct.toValue(values[i] as Cell);
        if (values[i] === undefined) return undefined;
      }
      return values;
    },
  };
}

/** A borrowed cell may begin at any byte, which a typed array may not. */
const aligned = new Uint8Array(2 ** 14);

function numbersIn(cell: Uint8Array, Numbers: Float32ArrayConstructor): number[] {
  const bytes = cell.length <= aligned.length ? aligned : new Uint8Array(cell.length);
  bytes.set(cell);
  const numbers = new Numbers(bytes.buffer, 0, cell.length / Numbers.BYTES_PER_ELEMENT);
  // `Array.from` takes several times as long.
  const list = new Array<number>(numbers.length);
  for (let i = 0; i < list.length; i++) list[i] = numbers[i]!;
  return list;
}

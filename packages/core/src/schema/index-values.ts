/** The TypeScript types of the values that select rows through the key or an index of a row type. */

/**
 * The default of type arguments that describe those values. Unlike `unknown` it is assignable in both
 * directions, so an annotation without such an argument fits every table.
 */
// biome-ignore lint/suspicious/noExplicitAny: see above.
export type Unchecked = any;

export interface IndexValues {
  /** The argument of `get`. */
  readonly value: unknown;
  /** The type of `prefix`, `from` and `to`. */
  readonly bound: readonly unknown[];
}

export interface TableValues {
  readonly key: IndexValues;
  readonly indexes: Readonly<Record<string, IndexValues>>;
  /** The names of the columns that have a default. */
  readonly defaulted?: string;
}

/** The names of the columns that a new row may omit because they have a default. */
export type Defaulted<X extends TableValues> = 0 extends 1 & X
  ? never
  : X extends { readonly defaulted: infer D extends string }
    ? D
    : never;

/**
 * `T` if that is `unknown`, or an array with such an item. A method infers `T` from its argument. So it
 * accepts a value that only the store can check, such as one from a request, and refuses one of a wrong type.
 */
export type IfUnknown<T> = unknown extends T
  ? T
  : T extends readonly (infer Item)[]
    ? unknown extends Item
      ? T
      : never
    : never;

/** @typeParam T as for `IfUnknown`, for the values of a bound */
export type BoundOf<V extends IndexValues, T = never> = 0 extends 1 & V
  ? readonly unknown[]
  : V["bound"] | UnknownValues<T>;

export type UnknownValues<T> = unknown extends T ? readonly T[] : never;

/** A date may be given in milliseconds. */
export type Selector<T> = T extends Date ? T | number : T;

export type Names = readonly string[];

/**
 * @typeParam On the columns of each index, by its name
 * @typeParam D the names of the columns that have a default
 */
export interface TableValuesOf<
  R,
  Key extends Names,
  On extends Readonly<Record<string, Names>>,
  D extends string = never,
> {
  readonly defaulted: D;
  readonly key: IndexValuesOf<R, Key, never>;
  readonly indexes: {
    readonly [N in keyof On]: IndexValuesOf<R, On[N], Exclude<Key[number], On[N][number]>>;
  };
}

/** @typeParam Ties the other key columns, which order equal entries and may follow in a bound */
export type IndexValuesOf<R, On extends Names, Ties> = number extends On["length"]
  ? IndexValues
  : Selecting<ValuesOf<R, On>, Selector<R[Ties & keyof R]>>;

export type ValuesOf<R, On extends Names> = { readonly [P in keyof On]: Selector<R[On[P] & keyof R]> };

export interface Selecting<Values extends readonly unknown[], Tie> {
  readonly value: Values | AnyLength<Values[number]> | (Values["length"] extends 1 ? Values[0] : never);
  readonly bound: readonly [...Partial<Values>, ...Tie[]] | AnyLength<Values[number] | Tie>;
}

/** An array that is not a tuple, as TypeScript infers for a variable. The order of its values is unknown. */
export type AnyLength<T> = readonly T[] & { readonly 0?: never };

/** Copies the arguments of a row operation, which the caller may change while the operation waits. */

type Row = Record<string, unknown>;

export function copyOf(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOf);
  if (value instanceof Date) return structuredClone(value);
  if (value instanceof Map) return new Map(copyOf([...value]) as [unknown, unknown][]);
  // `Buffer.prototype.slice` does not copy.
  if (ArrayBuffer.isView(value)) return "length" in value ? Uint8Array.prototype.slice.call(value) : value;
  // Other classes, such as the vectors and rows of apache-arrow, may have private state.
  if (!isPlain(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, copyOf(each)]));
}

/**
 * A row for `copyOf`. An instance of a class, which that leaves alone, is copied here. Its getters may supply
 * columns. They stay hidden from loops, so that one without a column is no error.
 *
 * @param columns undefined if they are not known yet
 */
export function copyableRow(row: object, columns: readonly string[] | undefined): Row {
  if (typeof row !== "object" || row === null || isPlain(row)) return { ...row };
  const hidden = {};
  for (const name of columns ?? gettersOf(row))
    Object.defineProperty(hidden, name, { value: copyOf((row as Row)[name]), writable: true });
  const copy: Row = Object.create(hidden);
  for (const name in row) copy[name] = copyOf((row as Row)[name]);
  return copy;
}

function isPlain(value: object): boolean {
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

function gettersOf(value: object | null): string[] {
  if (value === null || value === Object.prototype) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(value)).filter(
    ([, { get }]) => get !== undefined,
  );
  return [...own.map(([name]) => name), ...gettersOf(Object.getPrototypeOf(value))];
}

/** Decides which schema metadata remains valid when rows are combined or reordered. */

type Metadata = ReadonlyMap<string, string>;

/** pandas stores its types and its index under this key, as JSON. */
const PANDAS = "pandas";

/**
 * The entries that are valid for the rows of both sources.
 *
 * @returns `a` itself if all its entries are
 * @internal
 */
export function commonMetadata(a: Metadata, b: Metadata): Metadata {
  const differs = (x: Metadata, y: Metadata): boolean => [...x].some(([key, value]) => y.get(key) !== value);
  if (!differs(a, b)) return a;
  const [left, right] = [withoutRowNumbers(a), withoutRowNumbers(b)];
  return differs(left, right) ? new Map([...left].filter(([key, value]) => right.get(key) === value)) : left;
}

/**
 * Removes a `RangeIndex` of pandas, which labels rows by their position. It is wrong for rows in another
 * order.
 *
 * @returns `metadata` itself if it has none
 * @internal
 */
export function withoutRowNumbers(metadata: Metadata): Metadata {
  try {
    const pandas = JSON.parse(metadata.get(PANDAS) ?? "{}") as {
      readonly index_columns?: readonly unknown[];
    };
    const stored = pandas.index_columns?.filter((index) => typeof index === "string");
    if (stored?.length === pandas.index_columns?.length) return metadata;
    return new Map(metadata).set(PANDAS, JSON.stringify({ ...pandas, index_columns: stored }));
  } catch {
    // pandas did not write this entry.
    return metadata;
  }
}

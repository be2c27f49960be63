/** Caches what is derived from an immutable object, for as long as that object lives. */

/** @param derive never returns undefined @internal */
export function memoize<K extends object, V>(derive: (key: K) => V): (key: K) => V {
  const known = new WeakMap<K, V>();
  return (key) => known.get(key) ?? known.set(key, derive(key)).get(key)!;
}

/**
 * Structural sharing: the parts of a new result that equal parts of the last one are replaced by those, so
 * that `memo` and dependency lists see no change. Array items are matched by content, so a row keeps its
 * identity when it moves. Instances of classes, such as Arrow batches, are compared by identity.
 */

/** Deeper values are left unchanged. This also ends the descent into a cycle. */
const DEPTH_MAX = 32;

type PlainObject = Record<PropertyKey, unknown>;

/** A value that equals `next`. Neither argument is changed. */
export function shareStructure<R>(previous: unknown, next: R): R {
  return share(previous, next, []) as R;
}

/** @param path the values that contain `next` */
function share(previous: unknown, next: unknown, path: object[]): unknown {
  if (previous === next || !isObject(previous) || !isObject(next)) return next;
  if (Object.getPrototypeOf(previous) !== Object.getPrototypeOf(next)) return next;
  if (path.length === DEPTH_MAX || path.includes(next)) return next;
  path.push(next);
  const shared = shareSameKind(previous, next, path);
  path.pop();
  return shared;
}

function shareSameKind(previous: object, next: object, path: object[]): object {
  const prototype: unknown = Object.getPrototypeOf(next);
  if (prototype === Array.prototype) return shareArray(previous as unknown[], next as unknown[], path);
  if (isPlain(next)) return shareObject(previous as PlainObject, next, path);
  if (prototype === Map.prototype) {
    const entries = [...(previous as Map<unknown, unknown>)];
    const shared = shareArray(entries, [...(next as Map<unknown, unknown>)], path);
    return shared === entries ? previous : new Map(shared as typeof entries);
  }
  if (prototype === Set.prototype) {
    const items = [...(previous as Set<unknown>)];
    const shared = shareArray(items, [...(next as Set<unknown>)], path);
    return shared === items ? previous : new Set(shared);
  }
  if (next instanceof Date) return Object.is(+previous, +next) ? previous : next;
  return ArrayBuffer.isView(next) && haveSameBytes(previous as ArrayBufferView, next) ? previous : next;
}

function shareObject(previous: PlainObject, next: PlainObject, path: object[]): PlainObject {
  const [names, before] = [Reflect.ownKeys(next), Reflect.ownKeys(previous)];
  let isEqual = names.length === before.length;
  let copy: PlainObject | undefined;
  for (const [i, name] of names.entries()) {
    const old = Object.hasOwn(previous, name) ? previous[name] : undefined;
    const value = share(old, next[name], path);
    isEqual &&= before[i] === name && Object.is(value, old);
    if (Object.is(value, next[name])) continue;
    copy ??= Object.setPrototypeOf({ ...next }, Object.getPrototypeOf(next)) as PlainObject;
    copy[name] = value;
  }
  return isEqual ? previous : (copy ?? next);
}

function shareArray(previous: unknown[], next: unknown[], path: object[]): unknown[] {
  let byContent: Map<string, unknown[]> | undefined;
  const shared = next.map((item, i) => {
    const atSameIndex = share(previous[i], item, path);
    if (atSameIndex === previous[i] || !isObject(item)) return atSameIndex;
    byContent ??= groupByFingerprint(previous);
    const moved = byContent.get(fingerprintOf(item, 0))?.find((old) => share(old, item, path) === old);
    return moved ?? atSameIndex;
  });
  const isEqual =
    shared.length === previous.length && shared.every((item, i) => Object.is(item, previous[i]));
  return isEqual ? previous : shared;
}

/** A group is searched item by item, so its size is limited. */
const GROUP_MAX = 8;

function groupByFingerprint(items: readonly unknown[]): Map<string, unknown[]> {
  const groups = new Map<string, unknown[]>();
  for (const item of items.filter(isObject)) {
    const fingerprint = fingerprintOf(item, 0);
    const group = groups.get(fingerprint) ?? [];
    if (group.length < GROUP_MAX) groups.set(fingerprint, [...group, item]);
  }
  return groups;
}

const FINGERPRINT_DEPTH_MAX = 3;
const FINGERPRINT_VALUES_MAX = 32;

/** A string that is equal for equal values, and differs for most others. */
function fingerprintOf(value: unknown, depth: number): string {
  if (!isObject(value)) return String(value);
  if (value instanceof Date) return String(+value);
  const isList = Array.isArray(value) || ArrayBuffer.isView(value);
  if (depth === FINGERPRINT_DEPTH_MAX || !(isList || isPlain(value))) return "";
  const values: unknown[] = Array.prototype.slice.call(
    isList ? value : Object.values(value),
    0,
    FINGERPRINT_VALUES_MAX,
  );
  return values.map((each) => fingerprintOf(each, depth + 1)).join();
}

function haveSameBytes(a: ArrayBufferView, b: ArrayBufferView): boolean {
  if (a.byteLength !== b.byteLength) return false;
  const other = new Uint8Array(b.buffer, b.byteOffset, b.byteLength);
  return new Uint8Array(a.buffer, a.byteOffset, a.byteLength).every((byte, i) => byte === other[i]);
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

function isPlain(value: object): value is PlainObject {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

/** The calls of a user share one object, so no call may change it for the next. */
import type { User } from "./definition.ts";

/** A copy that is frozen at every depth. @internal */
export function frozenUser(user: User): User {
  return frozenCopy(user) as User;
}

function frozenCopy(value: unknown): unknown {
  if (Array.isArray(value)) return Object.freeze(value.map(frozenCopy));
  if (typeof value !== "object" || value === null || Object.getPrototypeOf(value) !== Object.prototype)
    return value;
  return Object.freeze(
    Object.fromEntries(Object.entries(value).map(([name, each]) => [name, frozenCopy(each)])),
  );
}

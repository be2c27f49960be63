/**
 * A route may take parts from the arguments, as in `shop-{shop}/orders`. It is text rather than code, so that
 * a node can evaluate the route of another version of the app (AP-15), and needs no validator to forward.
 */

const PLACEHOLDER = /\{(\w+)\}/g;
const VALUE_LENGTH_MAX = 128;
/** Leaves room in a key for the name of the outcomes' table. */
export const ROUTE_LENGTH_MAX = 512;

export function hasPlaceholders(route: string): boolean {
  return route.search(PLACEHOLDER) >= 0;
}

/**
 * Any arguments have a route. A value that cannot be part of a key leaves its placeholder as it is.
 * @param text the arguments as JSON
 */
export function routeFor(route: string, text: string | undefined): string {
  if (text === undefined || !route.includes("{")) return route;
  const args = parsed(text);
  const filled = route.replace(PLACEHOLDER, (placeholder, name) => {
    const value = args?.[name];
    const isText = typeof value === "string" && value !== "" && value.length <= VALUE_LENGTH_MAX;
    return isText || typeof value === "number" ? String(value) : placeholder;
  });
  return filled.length <= ROUTE_LENGTH_MAX && !/\p{Surrogate}/u.test(filled) ? filled : route;
}

function parsed(text: string): Record<string, unknown> | null {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

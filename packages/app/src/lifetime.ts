/** AP-32: the signal of a version of an app. It is aborted when the last node or `startApp` releases it. */

/** Keeps the version's signal from being aborted, until the returned function is called. */
export type Hold = () => () => void;

/**
 * A node sets this property of `globalThis`, which all copies of the package share. It thus learns of an app
 * whose module fails, or never finishes, after it has called `app`.
 */
export const ON_APP: unique symbol = Symbol.for("khonsu.app.onApp");

export interface AppObserver {
  [ON_APP]?: (hold: Hold) => void;
}

export function beginLifetime(): { readonly signal: AbortSignal; readonly hold: Hold } {
  const controller = new AbortController();
  const holders = new Set<object>();
  const hold: Hold = () => {
    const release = (): void => {
      if (holders.delete(release) && holders.size === 0) controller.abort();
    };
    holders.add(release);
    return release;
  };
  (globalThis as AppObserver)[ON_APP]?.(hold);
  return { signal: controller.signal, hold };
}

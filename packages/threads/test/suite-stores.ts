import type { SharedKhonsu } from "../src/index.ts";

/** The suite's cases share closures between their two clients, so these are two replicas in this thread. */
export function storesOf(first: SharedKhonsu, second: SharedKhonsu, closeOpener?: () => Promise<void>) {
  const close = async () => void (await Promise.all([first.close(), second.close(), closeOpener?.()]));
  return { first, second, settle: <T>(promise: Promise<T>) => promise, close };
}

/** Finds the correct name for a misspelt one. */
import { editDistance } from "@khonsu/files/internal/values";

/** Up to this many changed letters count as a typing error. With more, it is another name. */
const EDITS_MAX = 2;

/**
 * The candidate that `name` most likely means. It differs by a typing error, or has all words of `name`, in
 * any order and possibly with others, as `LISTEN_PORT` does for `PORT`.
 */
export function nearest(name: string, candidates: Iterable<string>): string | undefined {
  const words = wordsOf(name);
  let best: { readonly candidate: string; readonly cost: number } | undefined;
  for (const candidate of candidates) {
    const edits = editDistance(name.toLowerCase(), candidate.toLowerCase());
    const others = wordsOf(candidate);
    const isPart = words.every((word) => others.includes(word));
    const isTypo = edits <= Math.min(EDITS_MAX, Math.floor(name.length / 3));
    const cost = isTypo
      ? edits
      : isPart
        ? EDITS_MAX + others.length - words.length + 1
        : Number.POSITIVE_INFINITY;
    if (cost < (best?.cost ?? Number.POSITIVE_INFINITY)) best = { candidate, cost };
  }
  return best?.candidate;
}

/** The words of a name such as `listen.port`, `snapshotMs` or `LISTEN_PORT`. */
function wordsOf(name: string): string[] {
  return name
    .replace(/([a-z])([A-Z])/g, "$1 $2")
    .toLowerCase()
    .split(/[\s._-]+/)
    .filter((word) => word !== "");
}

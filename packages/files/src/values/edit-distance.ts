import distance from "damerau-levenshtein";

/** The number of characters that are added, removed, changed or swapped between two names. @internal */
export function editDistance(a: string, b: string): number {
  return distance(a, b).steps;
}

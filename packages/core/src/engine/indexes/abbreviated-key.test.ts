import { expect, test } from "vitest";
import { type Prefixes, setPrefixes } from "./abbreviated-key.ts";

const STEM = "customer-";
/** Sorted. Without their stem, some would sort before the texts that lack it, and some after. */
const TEXTS = ["", "a", "customer", STEM, `${STEM}1`, `${STEM}b`, `${STEM}z`, "customer.", "d", "y"];

test.each([
  ["first", (text: string) => [text, 0]],
  ["second", (text: string) => [0, text]],
])("TB-10: the prefixes of a %s value sort like texts with and without the stem", (_, entryOf) => {
  const prefixes = TEXTS.map((text) => {
    const target: Prefixes = { first: 0, second: 0 };
    setPrefixes(target, entryOf(text), true, [STEM, STEM]);
    return target;
  });
  expect(prefixes.toSorted((a, b) => a.first - b.first || a.second - b.second)).toEqual(prefixes);
});

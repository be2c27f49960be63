/** Decides from a cell's number format what its number means (ECMA-376 part 1, 18.8.30 and 18.8.31). */
import type { ArchivedFile } from "../source/archive.ts";
import { parseXml } from "./xml.ts";

/** A "time" format shows only the time of day. A "duration" format counts beyond 24 hours. */
export type FormatKind = "number" | "date" | "time" | "duration";

/** The ranges of built-in ids. Those from 27 to 36 and from 50 on belong to East Asian locales and Thai. */
const BUILT_IN: readonly (readonly [first: number, last: number, kind: FormatKind])[] = [
  [14, 17, "date"],
  [18, 21, "time"],
  [22, 22, "date"],
  [27, 31, "date"],
  [32, 33, "time"],
  [34, 36, "date"],
  [45, 45, "time"],
  [46, 46, "duration"],
  [47, 47, "time"],
  [50, 58, "date"],
  [71, 74, "date"],
  [75, 76, "time"],
  [77, 77, "date"],
  [78, 78, "time"],
  [79, 79, "duration"],
  [80, 80, "time"],
  [81, 81, "date"],
];

/** Quoted and escaped text, padding, fill, and brackets with a colour, condition or locale. */
const LITERALS = /"[^"]*"|[\\_*].|\[(?!(?:h+|m+|s+)\])[^\]]*\]|general|g\/\p{L}+|standard/giu;

/** The kind of each cell style, by the index that cells refer to. */
export async function readFormatKinds(styles: ArchivedFile): Promise<readonly FormatKind[]> {
  const defined = new Map<number, FormatKind>();
  const ids: number[] = [];
  await parseXml(styles, {
    open(name, { numFmtId = "0", formatCode = "" }, parent) {
      // Conditional formats and named styles have the same elements under other parents.
      if (name === "numFmt" && parent === "numFmts") defined.set(Number(numFmtId), kindOfCode(formatCode));
      if (name === "xf" && parent === "cellXfs") ids.push(Number(numFmtId));
    },
  });
  return ids.map(
    (id) => defined.get(id) ?? BUILT_IN.find(([first, last]) => id >= first && id <= last)?.[2] ?? "number",
  );
}

/** The first section that shows the value decides. Others may only show a text, for example for zero. */
function kindOfCode(code: string): FormatKind {
  for (const section of code.replace(LITERALS, "").toLowerCase().split(";")) {
    if (/\[[hms]+\]/.test(section)) return "duration";
    const symbols = section.replace(/s[.,]0+/, "s").replace(/am\/pm|a\/p/, "h");
    if (/[0#?]/.test(symbols)) return "number";
    // An m means minutes next to hours or seconds, and otherwise the month. An e is the year of an era.
    if (/[yde]|mmm/.test(symbols)) return "date";
    if (/[hs]/.test(symbols)) return "time";
    if (symbols.includes("m")) return "date";
  }
  return "number";
}

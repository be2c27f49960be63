/**
 * Finds links of Markdown pages that lead to no file, or to no heading of it. Links to other sites are not
 * followed.
 */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** @returns `page: target` for each broken link */
export function brokenLinks(root: string, pages: readonly string[]): string[] {
  return pages.flatMap((page) =>
    linksOf(readFileSync(join(root, page), "utf8"))
      .filter((target) => !leadsSomewhere(join(root, page), target))
      .map((target) => `${page}: ${target}`),
  );
}

function linksOf(text: string): string[] {
  const prose = text.replace(/^```[\s\S]*?^```/gm, "").replace(/`[^`\n]*`/g, "");
  return [...prose.matchAll(/\]\(([^)\s]+)\)/g)]
    .map(([, target = ""]) => target)
    .filter((target) => !/^[a-z]+:/.test(target));
}

function leadsSomewhere(page: string, target: string): boolean {
  const [path = "", heading] = target.split("#");
  const file = path === "" ? page : join(dirname(page), decodeURI(path));
  if (!existsSync(file)) return false;
  return (
    heading === undefined || !file.endsWith(".md") || headingsOf(readFileSync(file, "utf8")).has(heading)
  );
}

/** The anchors that repository hosts generate for headings. */
function headingsOf(text: string): Set<string> {
  const prose = text.replace(/^```[\s\S]*?^```/gm, "");
  const names = new Set<string>();
  for (const [, heading = ""] of prose.matchAll(/^#{1,6} +(.+)$/gm)) {
    const plain = heading.replace(/\[([^\]]*)\]\([^)]*\)/g, "$1").toLowerCase();
    const name = plain
      .replace(/[^\p{L}\p{N}\p{M}_ -]/gu, "")
      .trim()
      .replaceAll(" ", "-");
    let free = name;
    for (let repeat = 1; names.has(free); repeat++) free = `${name}-${repeat}`;
    names.add(free);
  }
  return names;
}

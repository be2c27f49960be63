/**
 * Finds import cycles among the files of a folder. Type imports count as well, because a reader follows them
 * too.
 */
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";

/** Matches a relative specifier after `from` or `import`, in every form of import. */
const IMPORTED = /\b(?:from|import)\s*\(?\s*"(\.{1,2}\/[^"]+)"/g;

/**
 * The groups of files below `folder` that import each other in a cycle, each sorted, as paths relative to it.
 */
export function importCycles(folder: string): string[][] {
  return cyclesOf(importsIn(folder))
    .map((cycle) => cycle.map((file) => relative(folder, file)).sort())
    .sort((a, b) => (a[0]! < b[0]! ? -1 : 1));
}

/**
 * The imports from a subfolder of `folder` into a later one of `layers`, as "file > file". A subfolder that
 * is not listed may be imported by none. Tests, and the files directly in `folder`, are exempt.
 */
export function upwardImports(folder: string, layers: readonly string[]): string[] {
  const layerOf = (file: string) => {
    const [first, ...rest] = relative(folder, file).split(sep);
    if (rest.length === 0 || first === "..") return Number.NaN;
    return layers.includes(first!) ? layers.indexOf(first!) : layers.length;
  };
  return [...importsIn(folder)]
    .filter(([file]) => !file.endsWith(".test.ts"))
    .flatMap(([file, imported]) =>
      imported
        .filter((other) => layerOf(other) > layerOf(file))
        .map((other) => `${relative(folder, file)} > ${relative(folder, other)}`),
    );
}

/**
 * The groups of subfolders and files directly in `folder` that import each other in a cycle, each sorted.
 * Tests are exempt.
 */
export function cyclesOfParts(folder: string): string[][] {
  const partOf = (file: string) => relative(folder, file).split(sep)[0]!;
  const edges = new Map<string, string[]>();
  for (const [file, imported] of importsIn(folder)) {
    const part = partOf(file);
    if (file.endsWith(".test.ts")) continue;
    edges.set(part, [...(edges.get(part) ?? []), ...imported.map(partOf).filter((other) => other !== part)]);
  }
  return cyclesOf(edges).map((cycle) => cycle.sort());
}

function importsIn(folder: string): Map<string, string[]> {
  const imports = new Map<string, string[]>();
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile() || !/\.[cm]?tsx?$/.test(entry.name)) continue;
    const file = join(entry.parentPath, entry.name);
    const text = readFileSync(file, "utf8").replace(/^\s*(\*|\/\/).*$/gm, "");
    imports.set(
      file,
      [...text.matchAll(IMPORTED)].map(([, path]) => join(dirname(file), path!)),
    );
  }
  return imports;
}

/** The strongly connected components with more than one node, or with an edge to itself (Tarjan 1972). */
function cyclesOf(edges: ReadonlyMap<string, readonly string[]>): string[][] {
  const cycles: string[][] = [];
  const order = new Map<string, number>();
  const stack: string[] = [];

  /** Returns the lowest index on the stack that is reachable from `node` (its low-link). */
  const visit = (node: string): number => {
    const own = order.size;
    let least = own;
    order.set(node, own);
    stack.push(node);
    const next = edges.get(node) ?? [];
    for (const other of next) {
      if (!order.has(other)) least = Math.min(least, visit(other));
      else if (stack.includes(other)) least = Math.min(least, order.get(other)!);
    }
    if (least === own) {
      const members = stack.splice(stack.lastIndexOf(node));
      if (members.length > 1 || next.includes(node)) cycles.push(members);
    }
    return least;
  };

  for (const node of edges.keys()) if (!order.has(node)) visit(node);
  return cycles;
}

/**
 * Finds declarations whose names contain a retired word. Uses of a name are not reported, so that a package
 * can call another one that still has old names.
 */
import ts from "typescript";

/** Each pattern matches whole words of a name, in lower case and separated by spaces. */
const RETIRED: readonly (readonly [words: string, term: string])[] = [
  ["places|(?<!in )place(?! (shards|virtual nodes|order))", "row id, or position"],
  ["ask(s|ed|er|ing)?", "call"],
  ["questions?", "request"],
  ["(un)?answer(s|ed|er|ing)?", "response"],
  ["shifts?", "migration"],
  ["giver", "source"],
  ["taker", "target"],
  ["floors?", "threshold"],
  ["birth", "start timestamp"],
  [
    "(shard|merge|log|latest|common) rules|rules version",
    "feature version; a table's rules are its defaults, references and checks",
  ],
  ["editions?", "epoch"],
  ["standings?", "ownership, or state"],
  ["coming", "incoming"],
  ["news", "recent changes"],
  ["patience", "timeout"],
  ["images?", "checkpoint data"],
  ["(?<!(next|end of) )turns?", "advisory lock; a turn of the event loop is `nextTurn` or `endOfTurn`"],
  ["(table|own|with) head", "table metadata"],
  ["room options|within room", "resource guard"],
  ["insist", "extend wait"],
  ["outwait", "wait for release"],
  ["come to", "advance to"],
  ["load of", "size bound"],
  ["kept rows?", "stored row"],
  ["knows tables", "supports tables"],
  ["about rows", "wrap row errors"],
  ["commits here", "one-phase commit"],
  ["workplaces?", "pooled connection"],
  ["outlooks?", "planned action"],
  ["tenure", "threshold keeper"],
  ["reception", "inbound handshake"],
  ["enrol(led|ment)?", "registration"],
  ["leader board", "leader hints"],
  ["credible date", "bounded clock"],
  ["fair cut", "split point"],
  ["let go", "release"],
  ["by hand", "manual"],
  ["under way", "in flight"],
  ["going on", "running"],
  ["persistently", "retry"],
  ["courtesy", "dial delay"],
  ["behind", "after, or lagging"],
  ["rest ms", "cooldown"],
  ["(peer|client) authority", "CA"],
  ["everybody", "public"],
];

const PATTERNS = RETIRED.map(([words, term]) => [new RegExp(`\\b(${words})\\b`), term] as const);
/** Most names have no retired word, and one search shows that. */
const ANY = new RegExp(`\\b(${RETIRED.map(([words]) => words).join("|")})\\b`);

const PARSING = { languageVersion: ts.ScriptTarget.Latest, jsDocParsingMode: ts.JSDocParsingMode.ParseNone };

export interface RetiredName {
  readonly name: string;
  /** What to write instead of the retired word. */
  readonly term: string;
  /** Whether it names a field or method. Only those are part of a stored format or an interface. */
  readonly isMember: boolean;
}

/** The term for the first retired word in an identifier or a file name. */
export function termFor(name: string): string | undefined {
  const words = wordsOf(name);
  return ANY.test(words) ? PATTERNS.find(([pattern]) => pattern.test(words))?.[1] : undefined;
}

function wordsOf(name: string): string {
  return name
    .replaceAll(/([a-z\d])([A-Z])/g, "$1 $2")
    .replaceAll(/[-_]/g, " ")
    .toLowerCase();
}

/** The retired names that a source file declares, apart from those in a deprecated declaration. */
export function retiredNames(source: string): RetiredName[] {
  const found: RetiredName[] = [];
  if (!mentionsRetiredName(source)) return found;
  const visit = (node: ts.Node): void => {
    const name = declaredName(node);
    if ((name !== undefined || ts.isVariableStatement(node)) && isDeprecated(node, source)) return;
    const term = name === undefined ? undefined : termFor(name);
    if (term !== undefined) {
      found.push({ name: name!, term, isMember: ts.isClassElement(node) || ts.isTypeElement(node) });
    }
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile("source.ts", source, PARSING, true));
  return found;
}

/** Parsing takes much longer than this search, and few files have such a word even in a comment. */
function mentionsRetiredName(source: string): boolean {
  return ANY.test(wordsOf([...new Set(source.match(/[\w$]+/g))].join("\n")));
}

function declaredName(node: ts.Node): string | undefined {
  // `const { a } = b` uses a name, whereas `const { a: c } = b` declares one.
  const isAlias =
    (ts.isBindingElement(node) || ts.isImportSpecifier(node)) && node.propertyName !== undefined;
  const declares =
    isAlias ||
    (ts.isBindingElement(node) && ts.isArrayBindingPattern(node.parent)) ||
    ts.isVariableDeclaration(node) ||
    ts.isParameter(node) ||
    ts.isFunctionDeclaration(node) ||
    ts.isClassDeclaration(node) ||
    ts.isInterfaceDeclaration(node) ||
    ts.isTypeAliasDeclaration(node) ||
    ts.isClassElement(node) ||
    ts.isTypeElement(node);
  const name = declares ? (node as ts.NamedDeclaration).name : undefined;
  return name !== undefined && ts.isMemberName(name) ? name.text : undefined;
}

function isDeprecated(node: ts.Node, source: string): boolean {
  const comments = ts.getLeadingCommentRanges(source, node.pos) ?? [];
  return comments.some(({ pos, end }) => source.slice(pos, end).includes("@deprecated"));
}

/** Reports from the engine's parse tree what a statement changes and reads, and where it uses some names. */
import duckdb, { type Connection } from "@duckdb/node-bindings";
import { isSameName } from "../../text/clauses.ts";
import { QUERY_FUNCTIONS } from "../../text/target-use.ts";
import { asQuery, BEFORE_STATEMENT, statementIn, type TreeNode } from "../parse-tree.ts";
import type { NameUse, Outline, OutlineRequest, Source } from "../protocol.ts";
import { outlineText } from "./outline-text.ts";
import { readText } from "./read-text.ts";

/** Where an expression stands. */
type Scope = Pick<NameUse, "sources" | "aliases" | "isReturned"> & { readonly isInQuery: boolean };

/** The JSON that `statementIn` reads. */
export async function treeOf(connection: Connection, text: string): Promise<string> {
  const options = "skip_null := true, skip_empty := true";
  const prepared = await duckdb.prepare(
    connection,
    `SELECT json_serialize_sql(?::VARCHAR, ${options})::VARCHAR`,
  );
  duckdb.bind_varchar(prepared, 1, asQuery(text));
  const [json] = await readText(await duckdb.execute_prepared(prepared), 0);
  return json!;
}

/** @returns undefined if the engine has no tree for this kind of statement */
export async function outlineOf(
  connection: Connection,
  { text, names }: OutlineRequest,
): Promise<Outline | undefined> {
  const reduced = outlineText(text, names);
  const root = statementIn(await treeOf(connection, reduced));
  if (root === undefined) return undefined;
  const bytes = Buffer.from(asQuery(reduced));
  const reader = new TreeReader(
    root,
    names,
    (at) => bytes.subarray(BEFORE_STATEMENT.length, at).toString().length,
  );
  reader.visit(root, { sources: [], aliases: [], isReturned: false, isInQuery: false });
  return reader.outline;
}

class TreeReader {
  readonly outline = {
    hasInnerChange: false as boolean,
    hasQueryText: false as boolean,
    highestPosition: 0,
    tables: [] as string[],
    commonTables: [] as string[],
    defined: [] as string[],
    uses: [] as NameUse[],
  } satisfies Outline;
  readonly #root: TreeNode;
  readonly #names: readonly string[];
  readonly #offsetOf: (location: number) => number;

  constructor(root: TreeNode, names: readonly string[], offsetOf: (location: number) => number) {
    this.#root = root;
    this.#names = names;
    this.#offsetOf = offsetOf;
  }

  visit(value: unknown, scope: Scope): void {
    if (typeof value !== "object" || value === null) return;
    const node: TreeNode = value;
    const inner = node.class === undefined ? this.#clause(node, scope) : this.#expression(node, scope);
    for (const [member, child] of Object.entries(value)) {
      // The target of a change is not among the tables that it reads.
      if (node === this.#root && (member === "table" || member === "table_ref")) continue;
      if (member === "returning_list")
        this.visit(child, { ...inner, sources: inner.sources.slice(0, 1), isReturned: true });
      // What a part of FROM or WITH can see is left to the binder.
      else if (["from_table", "using_clauses", "cte_map"].includes(member))
        this.visit(child, { ...inner, sources: [], aliases: [] });
      else this.visit(child, inner);
    }
  }

  /** @returns the scope of its members */
  #clause(node: TreeNode, scope: Scope): Scope {
    const { outline } = this;
    const path = (node.function ?? node).qualified_name?.path ?? [];
    if (node.type === "BASE_TABLE") outline.tables.push(path.at(-1)!);
    if (node.type === "TABLE_FUNCTION") {
      const name = path.at(-1)?.toLowerCase() ?? "";
      const isIndirect = QUERY_FUNCTIONS.includes(name);
      if (isIndirect) outline.tables.push("");
      outline.hasQueryText ||= isIndirect && name !== "query_table";
    }
    if (node.alias !== undefined) outline.defined.push(node.alias);
    outline.defined.push(...(node.column_name_alias ?? []));
    if (node.cte_map === undefined) return scope;

    for (const { key, value } of node.cte_map.map ?? []) {
      outline.commonTables.push(key);
      outline.defined.push(key, ...(value.aliases ?? []));
    }
    const isChange = node.type?.endsWith("_QUERY_NODE") === true;
    outline.hasInnerChange ||= isChange && node !== this.#root;
    const aliases = (node.select_list ?? []).flatMap(({ alias }) => alias ?? []);
    outline.defined.push(...aliases);
    const target = typeof node.table === "object" ? node.table : node.table_ref;
    const sources = [
      ...sourcesIn(target).map((source) => ({ ...source, isTarget: true })),
      ...[node.from_table, ...(node.using_clauses ?? [])].flatMap(sourcesIn),
    ];
    return { sources, aliases, isReturned: scope.isReturned, isInQuery: !isChange };
  }

  /** @returns the scope of its operands */
  #expression(node: TreeNode, scope: Scope): Scope {
    const { outline } = this;
    if (node.class === "COLUMN_REF") this.#use("value", node.column_names!, node, scope);
    // In `a.f()`, the first part is a schema or a value.
    if (node.class === "FUNCTION")
      this.#use("value", node.qualified_name?.path?.slice(0, -1) ?? [], node, scope);
    if (node.class === "STAR" && node.relation_name) this.#use("star", [node.relation_name], node, scope);
    if (node.class === "POSITIONAL_REFERENCE" && !scope.isInQuery)
      outline.highestPosition = Math.max(outline.highestPosition, node.index!);
    if (node.class !== "LAMBDA") return scope;
    const parameters = namesIn(node.lhs);
    outline.defined.push(...parameters);
    return { ...scope, aliases: [...scope.aliases, ...parameters] };
  }

  #use(kind: NameUse["kind"], parts: readonly string[], node: TreeNode, scope: Scope): void {
    if (!parts.some((part) => this.#names.some((name) => isSameName(name, part)))) return;
    const { sources, aliases, isReturned } = scope;
    const at = node.query_location;
    const position = at !== undefined && Number.isSafeInteger(at) ? this.#offsetOf(at) : undefined;
    this.outline.uses.push({ kind, parts, position, sources, aliases, isReturned });
  }
}

function sourcesIn(node: TreeNode | undefined): readonly Source[] {
  if (node === undefined || node.type === "EMPTY") return [];
  if (node.type === "JOIN") return [node.left, node.right].flatMap(sourcesIn);
  const path = node.type === "BASE_TABLE" ? node.qualified_name?.path : undefined;
  const table = node.column_name_alias === undefined ? path : undefined;
  return [{ name: node.alias ?? path?.at(-1) ?? "", table, isTarget: false }];
}

function namesIn(value: unknown): readonly string[] {
  if (typeof value !== "object" || value === null) return [];
  return (value as TreeNode).column_names ?? Object.values(value).flatMap(namesIn);
}

/** Which columns of which tables a statement needs, according to the engine's plan. */
import duckdb, { type Connection } from "@duckdb/node-bindings";
import { explainedIndex } from "../../text/check-statement.ts";
import { nameAt, tokensOf } from "../../text/tokens.ts";
import type { Scan } from "../protocol.ts";
import type { PooledConnection } from "./connection-pool.ts";
import { EngineFault, faultOf } from "./fault.ts";
import { readText } from "./read-text.ts";

interface PlanNode {
  readonly name: string;
  readonly children: readonly PlanNode[];
  readonly extra_info: {
    readonly Table?: string | readonly string[];
    readonly Projections?: string | readonly string[];
  };
}

/**
 * @param parameters their number. Each is null here, so the scans can lack columns used beside one.
 * @returns undefined if the statement cannot be bound before the types of its parameters are known
 */
export async function scansOf(
  { connection, catalog }: PooledConnection,
  text: string,
  parameters: number,
): Promise<readonly Scan[] | undefined> {
  const plans = await explain(connection, text, parameters);
  if (plans === undefined) return undefined;
  const scans: Scan[] = [];
  const visit = ({ children, extra_info: { Table: table, Projections: columns } }: PlanNode) => {
    const [database, schema, name] = nameAt(tokensOf(listOf(table).join("\n")), 0).parts;
    if (database === catalog) scans.push({ schema: schema!, name: name!, columns: listOf(columns) });
    for (const child of children) visit(child);
  };
  for (const plan of plans) for (const node of JSON.parse(plan) as readonly PlanNode[]) visit(node);
  return scans;
}

/** The engine stops binding at a parameter whose type is unknown, so some faults only show here. */
async function explain(
  connection: Connection,
  text: string,
  parameters: number,
): Promise<readonly string[] | undefined> {
  const query = `EXPLAIN (FORMAT json) ${explained(text)}`;
  try {
    const prepared = await duckdb.prepare(connection, query);
    for (let i = 1; i <= parameters; i++) duckdb.bind_null(prepared, i);
    return await readText(await duckdb.execute_prepared(prepared), 1);
  } catch (error) {
    const fault = faultOf(error, query);
    // Null fits several overloads, as in `? - INTERVAL 1 DAY`.
    if (parameters > 0 && /^Could not choose a best candidate.*"NULL"/.test(fault.message)) return undefined;
    if (fault.position === undefined) throw error;
    // Both texts have the same end.
    const before = text.slice(0, Math.max(0, fault.position - query.length + text.length));
    throw new EngineFault({ ...fault, position: Buffer.byteLength(before) });
  }
}

/** The statement after EXPLAIN. Any other statement is returned unchanged. */
function explained(text: string): string {
  const tokens = tokensOf(text);
  const at = explainedIndex(tokens);
  return at === 0 ? text : text.slice(tokens[at]?.start ?? text.length);
}

/** One column is a string, several are a list. A name with line breaks is a list of its lines. */
function listOf(columns: string | readonly string[] | undefined): readonly string[] {
  if (typeof columns === "string") return columns === "" ? [] : [columns];
  return columns ?? [];
}

/** The invariants of the help desk. Each counter is read before it is written, so a lost update shows. */
import { assertEqual } from "../workloads/workload.ts";
import type { Kind } from "./requests.ts";
import type { Rows, TableName } from "./schema.ts";

/** The columns that the audit reads. */
export const AUDITED = {
  agents: ["id", "open_tickets"],
  customers: ["id", "tickets"],
  tickets: ["id", "customer", "agent", "status", "comments", "revision"],
  comments: ["ticket"],
} as const;

export type Contents = {
  readonly [N in TableName]: readonly Pick<Rows[N], (typeof AUDITED)[N][number] & keyof Rows[N]>[];
};

/** The transactions of each kind that a store has acknowledged. */
export type Counts = Record<Kind, number>;

/** @throws Error that names the first violation */
export function audit(contents: Contents, loaded: Contents, acknowledged: Counts): void {
  const { agents, customers, tickets, comments } = contents;
  const open = tickets.filter(({ status }) => status === "open").map(({ agent }) => agent);
  const [owners, commented] = [tickets.map(({ customer }) => customer), comments.map(({ ticket }) => ticket)];
  auditCounters("the open tickets", agents, "open_tickets", open);
  auditCounters("the tickets", customers, "tickets", owners);
  auditCounters("the comments", tickets, "comments", commented);
  const added = (table: TableName) => contents[table].length - loaded[table].length;
  const revisions = tickets.reduce((sum, { revision }) => sum + revision, 0);
  assertEqual("the new tickets, against those acknowledged", added("tickets"), acknowledged.openTicket);
  assertEqual("the new comments, against those acknowledged", added("comments"), acknowledged.reply);
  assertEqual("the revisions, against those acknowledged", revisions, acknowledged.triage);
}

/** @param references the id of a parent for each of its children */
function auditCounters<C extends string>(
  what: string,
  parents: readonly ({ readonly id: string } & Record<NoInfer<C>, number>)[],
  counter: C,
  references: readonly string[],
): void {
  const children = new Map<string, number>();
  for (const id of references) children.set(id, (children.get(id) ?? 0) + 1);
  for (const parent of parents) {
    assertEqual(`${what} of ${parent.id}`, parent[counter], children.get(parent.id) ?? 0);
    children.delete(parent.id);
  }
  assertEqual(`the missing parents of ${what}`, children.size, 0);
}

/** The help desk on node:sqlite in memory, with prepared statements. It stores a list as JSON. */
import type { DatabaseSync, SQLInputValue, SQLOutputValue } from "node:sqlite";
import { openTunedSqlite, transactionsOn } from "../../peers/sqlite-application.ts";
import { AUDITED, type Contents } from "../audit.ts";
import type { Database } from "../desk.ts";
import { mailIdOf, populationOf, ticketId } from "../population.ts";
import { CONTACT, changesOfOpenTickets, type DeskRequest, type Inputs, type Kind } from "../requests.ts";
import { TABLE_NAMES } from "../schema.ts";
import { PAGES, sqlSchema } from "./schema.ts";

const DIALECT = {
  list: "text",
  created: "integer default (cast(unixepoch('subsec') * 1000 as integer))",
  options: "",
};

export function sqliteDatabase(): Database {
  const db = openTunedSqlite();
  db.exec(`pragma foreign_keys = on; ${sqlSchema(DIALECT)}`);
  const [transact, bodies] = [transactionsOn(db), bodiesOn(db)];
  const read = (table: keyof Contents) => [table, db.prepare(`select ${AUDITED[table]} from ${table}`).all()];
  return {
    load: async (customers) => transact(() => load(db, customers)),
    call: async <K extends Kind>({ kind, input }: DeskRequest<K>) => transact(() => bodies[kind](input)),
    contents: async () => Object.fromEntries(TABLE_NAMES.map(read)),
    close: async () => db.close(),
  };
}

function load(db: DatabaseSync, customers: number): void {
  const stored = (value: unknown) =>
    (Array.isArray(value) ? JSON.stringify(value) : (value?.valueOf() ?? null)) as SQLInputValue;
  for (const [table, rows] of Object.entries(populationOf(customers))) {
    const columns = Object.keys(rows[0]!);
    const insert = db.prepare(`insert into ${table} (${columns}) values (${columns.map(() => "?")})`);
    for (const row of rows) insert.run(...Object.values(row).map(stored));
  }
  db.exec("analyze");
}

function bodiesOn(db: DatabaseSync): { readonly [K in Kind]: (input: Inputs[K]) => unknown } {
  const ticketOf = db.prepare("select * from tickets where id = ?");
  const contactOf = db.prepare(`select ${CONTACT} from customers where id = ?`);
  const nameOf = db.prepare("select name from agents where id = ?");
  const openOf = db.prepare("select open_tickets from agents where id = ?");
  const byEmail = db.prepare("select * from customers where email = ?");
  const assignmentOf = db.prepare("select agent, status, revision from tickets where id = ?");
  const commentsOf = db.prepare(PAGES.comments("?"));
  const inboxOf = db.prepare(PAGES.inbox("?"));
  const ticketsOf = db.prepare(PAGES.tickets("?"));
  const countComment = db.prepare(
    "update tickets set comments = comments + 1 where id = ? returning comments",
  );
  const countTicket = db.prepare("update customers set tickets = tickets + 1 where id = ? returning tickets");
  const countOpen = db.prepare("update agents set open_tickets = open_tickets + ? where id = ?");
  const assign = db.prepare("update tickets set agent = ?, status = ?, tags = ?, revision = ? where id = ?");
  const addComment = db.prepare("insert into comments (ticket, number, author, body) values (?, ?, ?, ?)");
  const addTicket = db.prepare(
    `insert into tickets (id, customer, agent, subject, description, priority, mail_id, channel, product, tags)
    values (?, ?, ?, ?, ?, ?, ?, 'web', 'unknown', '["new"]')`,
  );
  return {
    viewTicket({ ticket: id }) {
      const ticket = ticketOf.get(id)!;
      const [customer, agent] = [contactOf.get(ticket.customer!), nameOf.get(ticket.agent!)!.name];
      return {
        ticket: withDate(withTags(ticket)),
        customer,
        agent,
        comments: commentsOf.all(id).map(withDate),
      };
    },
    inbox: ({ agent }) => ({
      open: openOf.get(agent)!.open_tickets,
      tickets: inboxOf.all(agent).map(withTags),
    }),
    findCustomer({ email }) {
      const customer = byEmail.get(email)!;
      customer.products = JSON.parse(customer.products as string);
      return { customer, tickets: ticketsOf.all(customer.id!).map(withTags) };
    },
    reply({ ticket, author, body }) {
      const number = countComment.get(ticket)!.comments!;
      addComment.run(ticket, number, author, body);
      return number;
    },
    openTicket({ customer, agent, subject, description, priority }) {
      const id = ticketId(customer, countTicket.get(customer)!.tickets as number);
      addTicket.run(id, customer, agent, subject, description, priority, mailIdOf(id));
      countOpen.run(1, agent);
      return id;
    },
    triage({ ticket, agent, status, tag }) {
      const old = assignmentOf.get(ticket) as { agent: string; status: string; revision: number };
      assign.run(agent, status, JSON.stringify(["triaged", tag]), old.revision + 1, ticket);
      for (const [id, change] of changesOfOpenTickets(old, { agent, status })) countOpen.run(change, id);
      return old.revision + 1;
    },
  };
}

function withTags(row: Record<string, SQLOutputValue>): Record<string, unknown> {
  row.tags = JSON.parse(row.tags as string);
  return row;
}

function withDate(row: Record<string, unknown>): Record<string, unknown> {
  row.created = new Date(row.created as number);
  return row;
}

/** The tables of the help desk. `peers/schema.ts` declares the same rules and indexes in SQL. */
import { createdAt, list, optional, type RowOf, rowType, withDefault } from "@khonsu/core";
import { Dictionary, Int16, Int32, Utf8 } from "apache-arrow";

export const STATUSES = ["open", "waiting", "solved"] as const;

const [int, text] = [new Int32(), new Utf8()];
const choice = () => new Dictionary(text, new Int16());

const agents = rowType(
  { id: text, name: text, team: choice(), languages: list(text), signature: text, open_tickets: int },
  { key: "id", checks: { counted: ["open_tickets", ">=", 0] } },
);

const customers = rowType(
  {
    id: text,
    email: text,
    name: text,
    company: text,
    phone: optional(text),
    street: text,
    city: text,
    country: choice(),
    plan: choice(),
    products: list(text),
    notes: text,
    tickets: int,
  },
  { key: "id", indexes: { by_email: { on: ["email"], unique: true } } },
);

const tickets = rowType(
  {
    id: text,
    customer: text,
    agent: text,
    subject: text,
    description: text,
    status: withDefault(choice(), "open"),
    priority: int,
    channel: choice(),
    product: text,
    tags: list(text),
    mail_id: text,
    comments: withDefault(int, 0),
    revision: withDefault(int, 0),
    created: createdAt(),
  },
  {
    key: "id",
    indexes: {
      by_customer: { on: ["customer"] },
      by_agent: { on: ["agent", "status", "priority"] },
      by_mail: { on: ["mail_id"], unique: true },
    },
    references: {
      of_customer: { on: ["customer"], table: "customers" },
      of_agent: { on: ["agent"], table: "agents" },
    },
    checks: {
      known_status: ["status", "in", [...STATUSES]],
      known_priority: {
        and: [
          ["priority", ">=", 1],
          ["priority", "<=", 4],
        ],
      },
    },
  },
);

const comments = rowType(
  { ticket: text, number: int, author: text, body: text, created: createdAt() },
  {
    key: ["ticket", "number"],
    references: { of_ticket: { on: ["ticket"], table: "tickets" } },
    checks: { not_empty: ["body", "<>", ""] },
  },
);

/** Each parent precedes its children. */
export const TABLES = { agents, customers, tickets, comments };

export type TableName = keyof typeof TABLES;
export type Rows = { [N in TableName]: RowOf<(typeof TABLES)[N]> };
export const TABLE_NAMES = Object.keys(TABLES) as TableName[];
